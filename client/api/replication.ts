/** The HTTP API's types for replication between clusters. */

/**
 * The body of `POST /v1/follow`.
 * - `source`: the ID of the cluster to replicate, or null to stop replicating.
 * - `revision`: the request has no effect unless the store is at this revision. Null matches any revision.
 * - `may_lack`: set it if the source may be ahead. A cluster that stops replicating then raises its revision by 10^12,
 *   so that no revision is reused.
 * - `auth`: replaces all users and roles. If `revision` is null, this applies only if the cluster already replicates
 *   this source.
 */
export type ApiFollow = {
  source: string | null;
  revision: number | null;
  may_lack?: boolean | undefined;
  auth?: ApiUsers | null | undefined;
};
/** Users and roles in the store's representation, with keys in base64. */
export type ApiUsers = {
  isEnabled: boolean;
  revision: number;
  tokenKey: string;
  users: { name: string; passwordHash: string | null; roles: string[]; changedAt: number }[];
  roles: {
    name: string;
    permissions: { right: 'Read' | 'Write' | 'ReadWrite'; key: string; rangeEnd: string | null }[];
  }[];
};
/** The source that this cluster replicates, if any, and its progress. */
export type ApiFollowed = {
  source: string | null;
  revision: number;
  compacted_revision: number;
  auth_revision: number;
  /** A hash of the users and roles. Absent if the cluster has never had any. */
  auth_hash?: string;
  /** Present while authentication is enabled. */
  auth_enabled?: true;
  replication?: ApiReplication;
};
/** A cluster's role in replication between clusters. Absent if `quorate follow` 0.2 or later has never changed it. */
export type ApiReplication = {
  state: 'Primary' | 'AwaitingSource' | 'Copying' | 'Following' | 'Unverified' | 'Diverged' | 'Promoted' | 'Fenced';
  /** False while the standby's copy is incomplete: its keys may not match any state that the source has had. */
  complete: boolean;
  /** The sequence number of the current `quorate follow` session. */
  epoch: number;
  /** In the state `Fenced`: the number of the switchover attempt that raised the fence. */
  attempt?: number;
  /** In the state `Fenced`: the successor was promoted, so the cluster refuses linearizable reads and watches. */
  replaced?: true;
  /** When the `quorate follow` process last reported, in RFC 3339. */
  active_at?: string;
  /** The last error of the `quorate follow` process. It is cleared when replication makes progress again. */
  problem?: string;
  /** Identifies the source's server process whose history `quorate follow` last verified, or holds its note on a fenced cluster. */
  source_process?: string;
  /** Set by `quorate follow --allow-recopy`, and cleared when the standby is in sync again. */
  may_recopy?: true;
  /** The revision and the time at which the standby was last in sync with its source. */
  synced?: { revision: number; time: string };
  /** Why the state is `Diverged`. */
  reason?: string;
  /**
   * Details of the cluster's promotion. `last_revision` is the last source revision that the cluster had fully
   * replicated, or null if unknown.
   */
  promotion?: { source: string; last_revision: number | null; auth_revision: number; forced: boolean; epoch: number };
};
/** Body of `POST /v1/replication`, which is meant for `quorate follow`. */
export type ApiReplicationChange =
  | { kind: 'Attach'; source: string; epoch: number }
  | { kind: 'Heartbeat'; epoch: number }
  | { kind: 'Resume'; epoch: number }
  | { kind: 'TrustProcess'; epoch: number; process: string }
  | { kind: 'Synced'; epoch: number; revision: number; age_ms: number }
  | { kind: 'Diverge'; epoch: number; reason: string }
  | { kind: 'SetUsers'; epoch: number; previous: number; auth: ApiUsers }
  | { kind: 'StageDeletes'; epoch: number; revision: number; keys: string[] }
  | { kind: 'Promote'; epoch: number; revision: number }
  | { kind: 'Report'; problem: string }
  | { kind: 'AllowRecopy' }
  | { kind: 'FailOver'; source: string | null; incomplete: boolean }
  | { kind: 'Fence'; cluster: string; successor: string; attempt: number }
  | { kind: 'Unfence'; successor: string; attempt: number };
export type ApiReplayResponse = { revision: number };
