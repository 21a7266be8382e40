/**
 * Pure functions that define which changes are valid in each state of replication between clusters. Here, "follower"
 * means the `quorate follow` process, and a "fenced" cluster is a former primary that refuses writes. See state.ts.
 */

import { failed } from '../../commands/errors.ts';
import { REFUSAL_PHRASES } from '../../commands/refusal-phrases.ts';
import {
  acceptsWrites,
  type FollowerStatus,
  isIncomplete,
  type Replication,
  type ReplicationChange,
  type Role,
  type SessionChange,
  sourceOf,
} from '../../commands/replication-state.ts';
import type { Failed } from '../../commands/types.ts';

export type StoreFacts = {
  readonly clusterId: string;
  readonly revision: number;
  readonly authRevision: number;
  readonly wallMs: number;
};

type Change<K extends ReplicationChange['kind']> = Extract<ReplicationChange, { kind: K }>;

/** The revision of a store in which no key was ever written. */
const EMPTY_REVISION = 1;

export function transition(current: Replication, change: ReplicationChange, store: StoreFacts): Replication | Failed {
  switch (change.kind) {
    case 'Attach':
      return attach(current, change, store);
    case 'Report':
      if (acceptsWrites(current)) return current;
      return { ...current, follower: { ...current.follower, problem: change.problem } };
    case 'AllowRecopy':
      return allowRecopy(current);
    case 'FailOver':
      return failOver(current, change, store);
    case 'Fence':
      return withAttempt(fence(current, change, store), change);
    case 'Unfence':
      return withAttempt(unfence(current, change), change);
    default:
      return inSession(current, change, store);
  }
}

/** Refuses a request unless it comes from the current session of `quorate follow`. */
export function refuseSession(current: Replication, epoch: number): Failed | null {
  if (sourceOf(current) === null) return notAStandby();
  if (epoch === current.follower.epoch) return null;
  return failed('revision_mismatch', `follower session ${epoch} was replaced by session ${current.follower.epoch}`);
}

/**
 * The state after the source is found to have a different history. It also ends the session, so that a delayed request
 * from that session cannot make the standby resume.
 */
export function diverged(current: Replication, reason: string): Replication {
  const { role, follower } = current;
  const ended = { ...follower, epoch: follower.epoch + 1 };
  if (role.state !== 'Copying' && role.state !== 'Following' && role.state !== 'Unverified')
    return { ...current, role, follower: ended };
  const { source, synced } = role;
  return {
    ...current,
    role: { state: 'Diverged', source, synced, reason, isComplete: role.state !== 'Copying' },
    follower: ended,
  };
}

function attach(current: Replication, { source, epoch }: Change<'Attach'>, store: StoreFacts): Replication | Failed {
  if (epoch !== current.follower.epoch + 1) {
    return failed('revision_mismatch', `follower session ${epoch} cannot succeed session ${current.follower.epoch}`);
  }
  const follower = { ...current.follower, epoch, activeMs: store.wallMs };
  if (sourceOf(current) === source) return { ...current, role: current.role, follower };
  const { state } = current.role;
  if (store.revision === EMPTY_REVISION && (state === 'Primary' || state === 'AwaitingSource' || state === 'Copying')) {
    return { ...current, role: { state: 'Copying', source, synced: null }, follower };
  }
  return failed('follower', `this cluster is not empty and does not follow cluster ${source}`);
}

function inSession(current: Replication, change: SessionChange, store: StoreFacts): Replication | Failed {
  const { role } = current;
  // A retried promotion must succeed. After a refusal, the caller would assume that the promotion did not happen and
  // make the source writable again.
  if (change.kind === 'Promote' && role.state === 'Promoted' && role.promotion.epoch === change.epoch) return current;
  const refusal = refuseSession(current, change.epoch);
  if (refusal !== null || !('source' in role)) return refusal ?? notAStandby();
  const { source } = role;
  const follower = { ...current.follower, activeMs: store.wallMs };
  const isReplicating = role.state !== 'Diverged' && role.state !== 'Fenced';
  switch (change.kind) {
    case 'Heartbeat':
      return { ...current, role, follower };
    case 'TrustProcess':
      return { ...current, role, follower: { ...follower, sourceProcess: change.process } };
    case 'Diverge':
      return diverged(current, change.reason);
    case 'Resume':
      // Ignore a delayed duplicate that arrives after the same session has started a new copy. It would mark that
      // incomplete copy as `Following`.
      if (role.state === 'Copying') return current;
      return {
        ...current,
        role: { state: 'Following', source, synced: 'synced' in role ? role.synced : null },
        follower,
      };
    case 'SetUsers':
    case 'StageDeletes':
      return isReplicating ? current : wrongState(role);
    case 'Synced': {
      if (!isReplicating) return wrongState(role);
      if (change.revision > store.revision) return wrongRevision(store, change.revision);
      const synced = { revision: change.revision, wallMs: store.wallMs };
      return { ...current, role: { state: 'Following', source, synced }, follower: settled(follower) };
    }
    case 'Promote': {
      if (role.state !== 'Following') return wrongState(role);
      if (change.revision !== store.revision) return wrongRevision(store, change.revision);
      const { revision: lastRevision, authRevision } = store;
      const promotion = { source, lastRevision, authRevision, isForced: false, epoch: change.epoch };
      return { ...current, role: { state: 'Promoted', promotion }, follower: settled(follower) };
    }
  }
}

/** Clears the last error and the permission to copy again. Both are obsolete once the standby matches its source. */
function settled({ mayRecopy: _, ...follower }: FollowerStatus): FollowerStatus {
  return { ...follower, problem: null };
}

function allowRecopy(current: Replication): Replication | Failed {
  const { role, follower } = current;
  if (role.state !== 'Following' && role.state !== 'Copying' && role.state !== 'Unverified') return wrongState(role);
  return { ...current, follower: { ...follower, mayRecopy: true } };
}

function failOver(current: Replication, change: Change<'FailOver'>, store: StoreFacts): Replication | Failed {
  const { role } = current;
  const { source } = change;
  if (role.state === 'Promoted' && role.promotion.source === source) return current;
  if (acceptsWrites(current)) return source === null ? current : notAStandby();
  if (sourceOf(current) !== source) return failed('follower', `this cluster does not follow cluster ${source}`);
  if (isIncomplete(current) && !change.incomplete) {
    return failed('follower', 'this standby has no complete copy of its source');
  }
  const epoch = current.follower.epoch + 1;
  const follower = { epoch, activeMs: store.wallMs, problem: null };
  if (source === null) return { ...current, role: { state: 'Primary' }, follower };
  // A fenced cluster has no known common revision with its successor, which may have used the same revision numbers for
  // other writes.
  const lastRevision = role.state === 'Following' || role.state === 'Unverified' ? store.revision : null;
  const promotion = { source, lastRevision, authRevision: store.authRevision, isForced: true, epoch };
  return { ...current, role: { state: 'Promoted', promotion }, follower };
}

function fence(current: Replication, change: Change<'Fence'>, { clusterId }: StoreFacts): Replication | Failed {
  const { role, follower } = current;
  const { successor: source, attempt } = change;
  if (change.cluster !== clusterId) {
    return failed('follower', `this is cluster ${clusterId}, not cluster ${change.cluster}: it was not fenced`);
  }
  if (acceptsWrites(current)) {
    // Attempt 0 comes from a standby that has never had a session, and may be repeated.
    if (attempt > 0 && attempt <= lastAttemptOf(current, source)) {
      return failed('follower', `the fence of attempt ${attempt} ${REFUSAL_PHRASES.FenceLifted}`);
    }
    const promotion = role.state === 'Promoted' ? role.promotion : null;
    // Start a new epoch, so that delayed requests from this cluster's earlier time as a standby have no effect.
    const ended = { ...follower, epoch: follower.epoch + 1 };
    return { ...current, role: { state: 'Fenced', source, attempt, promotion }, follower: ended };
  }
  if (sourceOf(current) !== source) {
    return failed('follower', `the source is itself a standby or is fenced, and not in favor of cluster ${source}`);
  }
  if (role.state === 'Fenced')
    return { ...current, role: { ...role, attempt: Math.max(role.attempt, attempt) }, follower };
  // This cluster is already a standby of the successor. End its `quorate follow` session, so that a switchover in the
  // opposite direction cannot complete.
  return { ...current, role, follower: { ...follower, epoch: follower.epoch + 1 } };
}

function unfence(current: Replication, { successor, attempt }: Change<'Unfence'>): Replication {
  const { role, follower } = current;
  if (role.state !== 'Fenced' || role.source !== successor || role.attempt > attempt) return current;
  const { promotion } = role;
  return { ...current, role: promotion === null ? { state: 'Primary' } : { state: 'Promoted', promotion }, follower };
}

function withAttempt(
  next: Replication | Failed,
  { successor, attempt }: Change<'Fence' | 'Unfence'>,
): Replication | Failed {
  if ('kind' in next) return next;
  return { ...next, lastFence: { successor, attempt: Math.max(attempt, lastAttemptOf(next, successor)) } };
}

function lastAttemptOf({ lastFence }: Replication, successor: string): number {
  return lastFence?.successor === successor ? lastFence.attempt : 0;
}

function notAStandby(): Failed {
  return failed('follower', 'this cluster does not follow another cluster');
}

export function wrongState({ state }: Role): Failed {
  return failed('follower', `this request is not valid in replication state ${state}`);
}

function wrongRevision(store: StoreFacts, revision: number): Failed {
  return failed('revision_mismatch', `the store is at revision ${store.revision}, not at ${revision}`);
}
