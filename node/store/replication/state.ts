/**
 * A cluster's role in replication between clusters. In this directory, "follower" means the `quorate follow` process,
 * not a Raft follower. The state is replicated, so it survives follower crashes and leader changes. transitions.ts
 * defines how it changes.
 */
import type { AuthState } from '../auth/state.ts';

/** The standby matched its source at this revision, and had every write that the source made before this time. */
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
   * The session epoch (see `FollowerStatus`) of the promotion. It identifies the fence that made the former source
   * read-only.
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
  /** A standby of data format 5, which recorded only the source. It may be incomplete, or a fenced former source. */
  | ({ readonly state: 'Unverified' } & Standby)
  /**
   * The source has a different history. `isComplete` means that the keys are a consistent state of the earlier history.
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
  /** When the session last reported. Null if there has been none. */
  readonly activeMs: number | null;
  /** The last error of `quorate follow`, until replication makes progress again. */
  readonly problem: string | null;
  /** Identifies the source's server process whose history was last verified to contain this store's history. */
  readonly sourceProcess?: string;
  /** The user's consent to overwrite keys that a restored source may have lost. It expires at the next sync. */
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
  /** Stores base64 keys that a later `Replay` of this revision deletes. */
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
  /** Fences the cluster that receives it, which is the standby's source and must have the ID `cluster`. */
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

/** Whether the keys may be a state that the source never had. */
export function isIncomplete({ role }: Replication): boolean {
  return role.state === 'AwaitingSource' || role.state === 'Copying' || (role.state === 'Diverged' && !role.isComplete);
}

/** The message for a write or lease renewal that the cluster refuses. */
export function whyReadOnly(replication: Replication): string {
  const source = sourceOf(replication);
  if (source === null) return 'this cluster is a standby that has not reached its source yet, and accepts no writes';
  return replication.role.state === 'Fenced'
    ? `this cluster follows cluster ${source}, which has taken over or is taking over: send writes there`
    : `this cluster follows cluster ${source}: send writes there until this standby is promoted`;
}
