/** The interfaces between a member and its client APIs, in the store's types. */

import type { ApiMemberState, ApiReadiness, ParkedReason } from '../../../client/api/status.ts';
import type { RequestError } from '../../../platform/runtime/request-error.ts';
import type { Admission } from '../../admission/admission.ts';
import type { ClientRequest } from '../../admission/client-request.ts';
import type { BootstrapRecord, JoinRecord, RecoveryRecord, SnapshotSource } from '../../data-directory/types.ts';
import type { Dependency, Lineage } from '../../store/cluster/index.ts';
import type { AuthState, Replication } from '../../store/commands/index.ts';
import type { HistoryPage, KeyHistory, RangeHistoryPage, RevisionAt } from '../../store/history/index.ts';
import type { EncodeItems } from '../../store/read/index.ts';
import type { StateHash } from '../../store/store.ts';
import type {
  Command,
  EncodeKeys,
  Failed,
  Keys,
  LaggingWatch,
  Lease,
  LeaseId,
  Membership,
  MembershipChange,
  Prescan,
  Proposer,
  Range,
  RangeResult,
  Result,
  Sized,
  WatchOptions as StoreWatchOptions,
  Txn,
  TxnResult,
  Watch,
} from '../../store/types.ts';
import type { Fault } from '../health/policy.ts';
import type { LeaderView, MemberStatus, PrefixStatus, ShownMembership } from './member-status.ts';

export type RequestOptions = {
  /** The client request that the work is charged to. Absent for the member's own work. */
  readonly request?: ClientRequest | undefined;
  /** The time limit for the whole request from now, including the wait for a leader, the quorum and the apply. */
  readonly timeoutMs: number;
  /**
   * The caller's own time limit. While other requests make progress, a queued request may wait this long. Default:
   * `timeoutMs`.
   */
  readonly maxWaitMs?: number;
  /** Checked when the request leaves the queue. Returns false if the caller is gone. Default: always true. */
  readonly isWanted?: () => boolean;
  /**
   * Whether this member may forward the request to the leader. If false, a follower rejects it with `not_leader`.
   * Default: true.
   */
  readonly mayForward?: boolean;
  readonly signal?: AbortSignal;
};

export type WriteOptions = RequestOptions & {
  readonly prescan?: Prescan;
  /** The cost (write-admission/write-cost.ts) of the scans that applying the write needs. */
  readonly scanCost?: number;
  /** See `Proposal.user`. */
  readonly user?: string;
  readonly idempotency?: { readonly key: string; readonly fingerprint: Buffer };
  /** Returns only the result that is stored under `idempotency`. Without one, the write fails with `invalid_request`. */
  readonly isLookup?: boolean;
  /** As in `ReadOptions`, for the range reads of the write. */
  readonly encode?: EncodeItems | undefined;
  /** Called if the write is applied, but its result remains to be read. */
  readonly onResultDeferred?: () => void;
};

export type Proposed = { readonly proposer: Proposer };
export type ProposalOptions = WriteOptions & Proposed;

export type PrimaryOption = {
  /** Whether a standby and a fenced cluster must refuse the read too. Default: false. */
  readonly needsPrimary?: boolean;
};

export type ReadOptions = RequestOptions &
  PrimaryOption & {
    readonly consistency: 'linearizable' | 'serializable';
    /** Lets the store return `encoded` pages instead of items. Required if a client controls the number of items. */
    readonly encode?: EncodeItems;
    /** For `range` and `read`: the size above which the result has deferred pages, which the caller must stream. */
    readonly maxHeldBytes?: number;
    /** For `leaseKeys`: whether the caller can do without the keys, given a range that contains them all. */
    readonly maySkip?: (span: Keys) => boolean;
    /** For `leaseKeys`: whether the applied keys of a known lease suffice while this member applies a slow entry. */
    readonly isForKeepAlive?: boolean;
  };

export type SnapshotOptions = {
  /** Whether the caller accepts the data of a replaced cluster. Default: false. */
  readonly mayBeOutdated?: boolean;
};

/** A member's watch fails with `RequestError` instead of `StoreError`. */
export type { Watch, WatchBatch } from '../../store/types.ts';

export type WatchOptions = StoreWatchOptions;

/** The identity and current position of a serving member. */
export type MemberPosition = {
  readonly clusterId: string;
  readonly memberId: number;
  readonly membership: Membership | null;
  readonly term: number;
  /** The leader's ID, or 0 if none is known. */
  readonly leader: number;
  readonly isLearner: boolean;
  readonly revision: number;
  readonly compactedRevision: number;
};

export type MemberEvent =
  | { readonly kind: 'StateChanged'; readonly state: ApiMemberState; readonly reason: ParkedReason | null }
  | { readonly kind: 'RoleChanged'; readonly role: string; readonly term: number; readonly leader: number }
  | { readonly kind: 'ElectionStarted'; readonly term: number; readonly reason: string }
  | { readonly kind: 'MembershipChanged'; readonly membership: Membership };

/** The local snapshot file from which an initial member starts. */
export type InitialSnapshot = {
  readonly path: string;
  readonly sha256: string;
  /** Call when the file is no longer needed. */
  release(): Promise<void>;
};

/** The member's own condition. It needs no permission, and includes no keys. */
export interface MemberInfo {
  readonly admission: Admission;
  status(): Promise<MemberStatus>;
  readiness(): ApiReadiness;
  /** @throws RequestError while this member is joining or not participating in a cluster */
  position(): MemberPosition;
  faults(): readonly Fault[];
  /**
   * Throws if a fault refuses the HTTP API's streams, whose clients would mistake this member for an idle cluster.
   * @throws RequestError
   */
  assertHasLeader(): void;
  /**
   * The error that sends a client to the primary, if the applied state refuses operations with this dependency. It takes
   * precedence over a denial, a failed login and a limit. Those rest on outdated users and sizes, and a client would
   * take them as final.
   */
  unavailableError(dependency: Dependency): RequestError | null;
  /** The users and roles that this member has applied. Empty while it has no state. */
  auth(): AuthState;
  /** Like `auth`, for deciding whether data may leave this member. @throws RequestError while it has no state */
  servingAuth(): AuthState;
  onEvent(listener: (event: MemberEvent) => void): () => void;
  /**
   * The cluster's role in replication between clusters (such as primary or standby), as far as this member has applied
   * it.
   */
  replication(): Replication;
  /**
   * Resolves once this member has applied everything that was committed when it started, so that clients never see
   * older data than before a restart. A member without a leader or without state does not wait. Rejects with
   * `not_ready` after the timeout. It also applies any deferred entries (state/deferred-entries.ts).
   */
  caughtUp(options: RequestOptions): Promise<void>;
  /** Resolves once this member has applied everything that was committed at the time of the call. */
  readBarrier(options: RequestOptions): Promise<void>;
  /** The members whose disks are almost full, according to the leader. */
  membersWithoutSpace(options: RequestOptions): Promise<readonly number[]>;
  /** The IDs of the members that are marked corrupt in this member's applied state. See `MarkCorrupt`. */
  corruptMembers(): readonly number[];
  /** The IDs of the members that have the NOSPACE alarm in this member's applied state. See `MarkOverQuota`. */
  membersOverQuota(): readonly number[];
  /** Identifies the history of the applied state. */
  lineage(): Lineage;
}

interface KeyOperations<By> {
  /** Executes a linearizable write. A `Failed` result means that nothing was changed. Throws `RequestError`. */
  propose(command: Command, options: WriteOptions & By): Promise<Result>;
  range(range: Range, options: ReadOptions): Promise<RangeResult>;
  /** Executes a read-only transaction on a consistent state, without a log entry. */
  read(txn: Txn, options: ReadOptions): Promise<TxnResult | Failed>;
  /** One page of a key's changes, newest first. */
  history(key: Buffer, page: HistoryPage, options: ReadOptions): Promise<KeyHistory>;
  rangeHistory(keys: Keys, page: RangeHistoryPage, options: ReadOptions): Promise<KeyHistory>;
  /** The revision at a time on the leader's wall clock. Rejects with `future_revision` for a time in the future. */
  revisionAt(wallMs: number, options: ReadOptions): Promise<RevisionAt>;
  watch(options: WatchOptions): Promise<Watch>;
}

interface LeaseOperations<By> {
  keepAlive(lease: LeaseId, options: RequestOptions & By): Promise<{ readonly ttlSeconds: number }>;
  timeToLive(
    lease: LeaseId,
    options: RequestOptions & PrimaryOption,
  ): Promise<{ readonly lease: Lease; readonly remainingMs: number }>;
  leases(options: ReadOptions): Promise<readonly Lease[]>;
  /** Encodes the keys attached to a lease, or to any lease if `lease` is null. An unknown lease has no keys. */
  leaseKeys<Page extends Sized>(lease: LeaseId | null, encode: EncodeKeys<Page>, options: ReadOptions): Promise<Page[]>;
}

interface AdminOperations<By> {
  cluster(options: RequestOptions): Promise<{ readonly clusterId: string; readonly membership: ShownMembership }>;
  leaderView(options: RequestOptions): Promise<LeaderView>;
  bootstrap(record: BootstrapRecord): Promise<BootstrapRecord>;
  join(record: JoinRecord): Promise<void>;
  recover(record: RecoveryRecord): Promise<void>;
  changeMembership(
    change: MembershipChange,
    expectedConfigIndex: number | null,
    options: RequestOptions & By,
  ): Promise<{ readonly id: number; readonly configIndex: number }>;
  /** Transfers leadership to `to`, or to the most up-to-date voter. Resolves to the new leader. */
  transferLeader(to: number | null, options: RequestOptions & By): Promise<number>;
  /** The prefix quotas and their usage, according to this member's applied state. */
  limits(): readonly PrefixStatus[];
  /** Resolves when this member has erased all history compacted so far. */
  erased(): Promise<void>;
  /** Erases compacted history and reclaims its disk space. Rejects with `no_space` if the disk is too full for that. */
  defragment(): Promise<void>;
  /** The slow watches on this member that lag most, in descending order. */
  laggingWatches(limit: number): readonly LaggingWatch[];
  /** The hash of this member's keys at a revision. 0 means the newest. */
  hash(revision: number, request?: ClientRequest): Promise<StateHash>;
  /** The hash of all keys at a revision on which a quorum of members agrees. */
  quorumHash(revision: number): Promise<string>;
  /** Opens a consistent snapshot for a backup. The caller must close it. */
  openSnapshot(options?: SnapshotOptions): Promise<SnapshotSource>;
  /**
   * Streams the committed entries from an index on, encoded by data-directory/log/chunk-codec.ts. The stream follows the
   * reader's pace until this member stops or the signal is aborted. It fails with `entries_gone`, at the start or
   * later, if the next entry has been truncated, and with `replaced` after the last entry of a replaced cluster.
   */
  readLog(from: number, signal: AbortSignal): Promise<AsyncIterable<Buffer>>;
}

/**
 * The operations that need a permission. operations.ts says which.
 *
 * @typeParam By the additional options of the operations that take effect in the log or on the leader
 */
export type Operations<By = unknown> = KeyOperations<By> & LeaseOperations<By> & AdminOperations<By>;

/** A member without permission checks. Request handlers get an `AuthorizedMember` instead. */
export type Member = MemberInfo & Operations<Proposed>;
