/**
 * A cluster's role in replication between clusters. A standby cluster copies the writes of its source cluster. In this
 * directory, "follower" means the `quorate follow` process that does the copying, not a Raft follower. The state is
 * replicated, so it survives follower crashes and leader changes. transitions.ts defines how it changes.
 */

import type { AuthState } from './auth-state.ts';
import { REFUSAL_PHRASES } from './refusal-phrases.ts';

/** At `revision`, the standby matched its source. It had every write that the source made before `wallMs`. */
export type SyncPoint = { readonly revision: number; readonly wallMs: number };

export type Promotion = {
  /** The ID of the former source. */
  readonly source: string;
  /** The last revision of the source that this cluster has in full. Null if that is unknown. */
  readonly lastRevision: number | null;
  readonly authRevision: number;
  /** True after a failover, which may have lost the source's last writes. */
  readonly isForced: boolean;
  /**
   * The session epoch (see `FollowerStatus`) of the promotion. It equals the `attempt` with which the former source was
   * fenced (made read-only).
   */
  readonly epoch: number;
};

type Standby = { readonly source: string; readonly synced: SyncPoint | null };

export type Role =
  | { readonly state: 'Primary' }
  /** Bootstrapped as a standby. No `quorate follow` process has reached the source yet. */
  | { readonly state: 'AwaitingSource' }
  /** The keys are an incomplete or not yet verified copy. */
  | ({ readonly state: 'Copying' } & Standby)
  /** The keys match the source's keys at the store's revision. */
  | ({ readonly state: 'Following' } & Standby)
  /**
   * A standby of data format 5, which recorded only the source. Its copy may be incomplete, or it may be a former
   * primary that was fenced.
   */
  | ({ readonly state: 'Unverified' } & Standby)
  /**
   * The source's history no longer matches the standby's. If `isComplete`, the standby's keys are still a consistent
   * state of the source's old history.
   */
  | ({ readonly state: 'Diverged'; readonly reason: string; readonly isComplete: boolean } & Standby)
  | { readonly state: 'Promoted'; readonly promotion: Promotion }
  /**
   * A former primary that refuses writes, because the cluster `source` is replacing it. `attempt` is the epoch of the
   * session that requested the fence.
   */
  | {
      readonly state: 'Fenced';
      readonly source: string;
      readonly attempt: number;
      readonly promotion: Promotion | null;
    };

export type FollowerStatus = {
  /**
   * Counts the sessions of `quorate follow`. Only the latest session can change the store, so delayed requests from
   * earlier sessions have no effect.
   */
  readonly epoch: number;
  /** When `quorate follow` last reported, which a promotion counts as. Null if there has been no session. */
  readonly activeMs: number | null;
  /** The last error of `quorate follow`, until replication makes progress again. */
  readonly problem: string | null;
  /**
   * Opaque evidence that the source's history contains this store's history: the source's server process at the last
   * check. In the state `Fenced`, it holds a note of replaced.ts instead.
   */
  readonly sourceProcess?: string;
  /**
   * The user allows copying the source again, which overwrites keys that the source may have lost in a restore. Cleared
   * when the standby next matches its source.
   */
  readonly mayRecopy?: true;
};

export type Replication = {
  readonly role: Role;
  readonly follower: FollowerStatus;
  /**
   * The latest attempt to fence this cluster. Once its fence is lifted, a delayed request from that attempt must not
   * fence the cluster again.
   */
  readonly lastFence?: { readonly successor: string; readonly attempt: number };
};

/** Changes that only the current `quorate follow` session can make. */
export type SessionChange = { readonly epoch: number } & (
  | { readonly kind: 'Heartbeat' }
  /** `quorate follow` has verified that the store's history is a prefix of the source's. */
  | { readonly kind: 'Resume' }
  /** Records `FollowerStatus.sourceProcess`. */
  | { readonly kind: 'TrustProcess'; readonly process: string }
  | { readonly kind: 'Synced'; readonly revision: number }
  | { readonly kind: 'Diverge'; readonly reason: string }
  /** Replaces users and roles if they are still at auth revision `previous`. */
  | { readonly kind: 'SetUsers'; readonly previous: number; readonly auth: AuthState }
  /** Sends the deleted keys (base64) of a large revision in advance. The revision's `Replay` command deletes them. */
  | { readonly kind: 'StageDeletes'; readonly revision: number; readonly keys: readonly string[] }
  /** Completes a switchover. The source is fenced at this revision. */
  | { readonly kind: 'Promote'; readonly revision: number }
);

export type ReplicationChange =
  | SessionChange
  /** Starts a `quorate follow` session and ends the previous one. */
  | { readonly kind: 'Attach'; readonly source: string; readonly epoch: number }
  | { readonly kind: 'Report'; readonly problem: string }
  /** Sets `FollowerStatus.mayRecopy`. */
  | { readonly kind: 'AllowRecopy' }
  /** Promotes the standby without contacting its source. `source` is null for a cluster in state `AwaitingSource`. */
  | { readonly kind: 'FailOver'; readonly source: string | null; readonly incomplete: boolean }
  /** Makes the source read-only, so that the standby `successor` can take over. The source's ID must be `cluster`. */
  | { readonly kind: 'Fence'; readonly cluster: string; readonly successor: string; readonly attempt: number }
  /** Lifts the fence unless a later attempt has renewed it. */
  | { readonly kind: 'Unfence'; readonly successor: string; readonly attempt: number };

export const NO_FOLLOWER: FollowerStatus = { epoch: 0, activeMs: null, problem: null };
export const PRIMARY: Replication = { role: { state: 'Primary' }, follower: NO_FOLLOWER };

/** Whether clients can write and renew leases. */
export function acceptsWrites({ role }: Replication): boolean {
  return role.state === 'Primary' || role.state === 'Promoted';
}

/** The cluster that accepts writes in place of this one. Null if there is none, or none is known yet. */
export function sourceOf({ role }: Replication): string | null {
  return 'source' in role ? role.source : null;
}

/** Whether this cluster was the standby of another one at or after this time. */
export function wasStandbySince(replication: Replication, wallMs: number): boolean {
  const { role, follower } = replication;
  if (isStandby(replication)) return true;
  const wasPromoted = 'promotion' in role && role.promotion !== null;
  return wasPromoted && follower.activeMs !== null && follower.activeMs >= wallMs;
}

/** Whether the cluster copies another one, or waits to. A fenced cluster does neither. */
export function isStandby(replication: Replication): boolean {
  return !acceptsWrites(replication) && replication.role.state !== 'Fenced';
}

/** Whether the keys may be a state that the source never had. */
export function isIncomplete({ role }: Replication): boolean {
  return role.state === 'AwaitingSource' || role.state === 'Copying' || (role.state === 'Diverged' && !role.isComplete);
}

/** The message for a write or lease renewal that the cluster refuses. */
export function whyReadOnly(replication: Replication): string {
  const source = sourceOf(replication);
  if (source === null) return 'this cluster is a standby that has not reached its source yet, and accepts no writes';
  return replication.role.state === 'Fenced'
    ? `this cluster follows cluster ${source}, which ${REFUSAL_PHRASES.Fenced}: send writes there`
    : `this cluster follows cluster ${source}: send writes there until this standby is promoted`;
}
