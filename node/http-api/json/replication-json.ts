/** Pure functions that convert between the store's replication types and their JSON in the HTTP API. */

import type { ApiFollowed, ApiReplication, ApiReplicationChange } from '../../../client/api/replication.ts';
import { hashAuth, successorOf } from '../../store/cluster/index.ts';
import { isIncomplete, NO_AUTH, type Replication, sourceOf } from '../../store/commands/index.ts';
import type { Store } from '../../store/store.ts';
import type { Replicate } from '../../store/types.ts';

export function replicateCommand(body: ApiReplicationChange, wallMs: number): Replicate {
  if (body.kind !== 'Synced') return { kind: 'Replicate', change: body, wallMs };
  // `quorate follow` sends an age instead of a timestamp, so that clock skew does not matter.
  const { age_ms: ageMs, ...change } = body;
  return { kind: 'Replicate', change, wallMs: Math.max(0, wallMs - ageMs) };
}

export function followedToJson(
  store: Pick<Store, 'revision' | 'compactedRevision' | 'auth' | 'replication'>,
): ApiFollowed {
  return {
    source: sourceOf(store.replication),
    revision: store.revision,
    compacted_revision: store.compactedRevision,
    auth_revision: store.auth.revision,
    ...(store.auth.revision === NO_AUTH.revision ? {} : { auth_hash: hashAuth(store.auth) }),
    ...(store.auth.isEnabled ? { auth_enabled: true } : {}),
    ...replicationField(store.replication, successorOf(store) !== null),
  };
}

/**
 * The `replication` field of the status, which needs no login. Keys are removed here and not where the messages are
 * written, because the messages are replicated state, and may come from an earlier release.
 */
export function anonymousReplicationField(
  stored: Replication,
  isReplaced: boolean,
): { readonly replication?: ApiReplication } {
  const { replication } = replicationField(stored, isReplaced);
  if (replication === undefined) return {};
  for (const field of ['reason', 'problem'] as const) {
    const message = replication[field];
    if (message !== undefined) replication[field] = message.replace(QUOTED_TEXT, '(redacted)');
  }
  return { replication };
}

/**
 * Messages quote every key, so all quoted text counts as one, except for a user's name. Truncation may have left a JSON
 * string open. Single quotes are not escaped, so they hide the rest of the message.
 */
const QUOTED_TEXT = /"(?:\\.|[^"])*"?|(?<!\w|\buser )'.*/gs;

/**
 * Returns the `replication` field of a response. Omits it for the simple states that already existed in data format 5.
 */
function replicationField(replication: Replication, isReplaced: boolean): { readonly replication?: ApiReplication } {
  const { role, follower } = replication;
  const { epoch, activeMs, problem, sourceProcess, mayRecopy } = follower;
  if ((role.state === 'Primary' || role.state === 'Unverified') && epoch === 0 && problem === null && !mayRecopy)
    return {};
  const json: ApiReplication = { state: role.state, complete: !isIncomplete(replication), epoch };
  if (role.state === 'Fenced') json.attempt = role.attempt;
  if (isReplaced) json.replaced = true;
  if (activeMs !== null) json.active_at = new Date(activeMs).toISOString();
  if (problem !== null) json.problem = problem;
  if (sourceProcess !== undefined) json.source_process = sourceProcess;
  if (mayRecopy) json.may_recopy = true;
  // The time 0 marks a complete copy of a source that was already outdated.
  if ('synced' in role && role.synced !== null && role.synced.wallMs > 0) {
    json.synced = { revision: role.synced.revision, time: new Date(role.synced.wallMs).toISOString() };
  }
  if (role.state === 'Diverged') json.reason = role.reason;
  if ('promotion' in role && role.promotion !== null) {
    const { source, lastRevision, authRevision, isForced } = role.promotion;
    json.promotion = {
      source,
      last_revision: lastRevision,
      auth_revision: authRevision,
      forced: isForced,
      epoch: role.promotion.epoch,
    };
  }
  return { replication: json };
}
