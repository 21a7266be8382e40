/** Applies changes to a cluster's role as primary or standby, with their effects on users, leases and revisions. */

import { REVISION_GAP } from '../../../formats/revision-clock.ts';
import { certificatesNeedRoot, withoutRootRequirement } from '../../cluster/auth/token-key.ts';
import { etcdClusterId } from '../../cluster/etcd-ids.ts';
import { transition } from '../../cluster/replication/transitions.ts';
import type { AuthState } from '../../commands/auth-state.ts';
import { failed } from '../../commands/errors.ts';
import { acceptsWrites, sourceOf } from '../../commands/replication-state.ts';
import type { Failed, Follow, FollowResult, Replicate } from '../../commands/types.ts';
import { stagedKey, stagedTable } from '../../engine/layout/row-keys.ts';
import type { WriteBatch } from '../batch/write-batch.ts';

const EMPTY = Buffer.alloc(0);

export function executeReplicate(batch: WriteBatch, { change, wallMs }: Replicate): FollowResult | Failed {
  const before = batch.meta.replication;
  const { revision } = batch;
  const { auth, cluster } = batch.meta;
  const after = transition(before, change, {
    clusterId: etcdClusterId(cluster),
    revision,
    authRevision: auth.revision,
    wallMs,
  });
  if ('kind' in after) return after;
  if (change.kind === 'SetUsers') {
    if (auth.revision === change.previous) {
      // Each copy of the users has a new key for signing tokens, which logs out every client. Skip an unchanged copy.
      if (!hasSameUsers(auth, change.auth)) batch.update({ auth: keepingCertificatePolicy(auth, change.auth) });
    } else if (auth.revision !== change.auth.revision) {
      return failed('revision_mismatch', `the auth revision is ${auth.revision}, not ${change.previous}`);
    }
  }
  if (change.kind === 'StageDeletes' && change.revision > revision) {
    for (const key of change.keys) {
      batch.rows.push({ kind: 'Put', key: stagedKey(change.revision, Buffer.from(key, 'base64')), value: EMPTY });
    }
  }
  if (after.follower.epoch !== before.follower.epoch) batch.rows.push({ kind: 'DeleteRange', ...stagedTable() });
  batch.update({ replication: after });
  if (!acceptsWrites(before) && acceptsWrites(after)) {
    resumeWrites(batch, change.kind === 'FailOver' && change.source !== null);
  }
  return { kind: 'Follow', revision: batch.revision };
}

/**
 * Executes `Follow`, the replication command of data format 5. It records only the source, so the resulting state is
 * either `Unverified` or `Primary`.
 */
export function executeFollow(batch: WriteBatch, { source, revision, mayLack, auth }: Follow): FollowResult | Failed {
  const before = batch.meta.replication;
  // A retried promotion must succeed. After a refusal, the caller would assume that the promotion did not happen and
  // make the source writable again.
  if (source === null && acceptsWrites(before)) return { kind: 'Follow', revision: batch.revision };
  if (revision !== null && revision !== batch.revision) {
    return failed('revision_mismatch', `the store is at revision ${batch.revision}, not at ${revision}`);
  }
  const isSameSource = source !== null && sourceOf(before) === source;
  // A delayed request to copy the source's users must not turn a promoted cluster into a standby again.
  if (source !== null && auth !== null && revision === null && !isSameSource) {
    return failed('follower', `this cluster does not follow cluster ${source}, and takes no users of it`);
  }
  if (!isSameSource) {
    const role =
      source === null ? ({ state: 'Primary' } as const) : ({ state: 'Unverified', source, synced: null } as const);
    batch.update({ replication: { ...before, role, follower: { ...before.follower, problem: null } } });
  }
  if (auth !== null) batch.update({ auth });
  if (source === null) resumeWrites(batch, mayLack);
  return { kind: 'Follow', revision: batch.revision };
}

function hasSameUsers(a: AuthState, b: AuthState): boolean {
  const contentOf = ({ isEnabled, revision, users, roles }: AuthState): string =>
    JSON.stringify([
      isEnabled,
      revision,
      users.map((user) => [user.name, user.passwordHash, user.roles]),
      roles.map(({ name, permissions }) => [
        name,
        permissions.map(({ right, key, rangeEnd }) => [right, key, rangeEnd]),
      ]),
    ]);
  return contentOf(a) === contentOf(b);
}

/**
 * Returns the source's auth state, but keeps this standby's rule for client certificates. If the standby enabled
 * authentication under an earlier release, every certificate has administrative access (cluster/auth/token-key.ts). The
 * `quorate follow` process may depend on that access.
 */
function keepingCertificatePolicy(current: AuthState, copied: AuthState): AuthState {
  if (!current.isEnabled || certificatesNeedRoot(current)) return copied;
  return { ...copied, tokenKey: withoutRootRequirement(copied.tokenKey) };
}

/** @param mayLackRevisions whether the source may have assigned revisions that this store does not have */
function resumeWrites(batch: WriteBatch, mayLackRevisions: boolean): void {
  // Leases did not count down while this cluster was read-only, and their holders need time to reconnect.
  batch.leases.renewAll();
  if (!mayLackRevisions) return;
  batch.revision += REVISION_GAP;
  batch.compactedRevision = batch.revision;
}
