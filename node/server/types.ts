/**
 * A member as `api/` sees it: every call that a client can cause, in the store's own terms. HTTP and gRPC are
 * two doors to this one room.
 */
import type { ApiMemberState, ApiReadiness, ParkedReason } from '../../client/types.ts';
import type { BootstrapRecord, JoinRecord, RecoveryRecord, SnapshotSource } from '../storage/types.ts';
import type { AuthState } from '../store/auth/state.ts';
import type { HistoryPage, KeyHistory } from '../store/reads/key-history.ts';
import type { RevisionAt } from '../store/reads/revision-at.ts';
import type { Replication } from '../store/replication/state.ts';
import type { StateHash } from '../store/store.ts';
import type {
  Command,
  Failed,
  Lease,
  LeaseId,
  Membership,
  MembershipChange,
  Range,
  RangeResult,
  Result,
  Txn,
  TxnResult,
  Watch,
  WatchOptions,
} from '../store/types.ts';
import type { MemberStatus, ShownMembership } from './member-status.ts';
import type { ResponseBudget } from './response-budget.ts';
import type { PrefixStatus } from './writes/quota-guard.ts';

export type RequestOptions = {
  /** How long the whole request may take from this moment: waiting for a leader, the quorum, the apply. */
  readonly timeoutMs: number;
  /**
   * How long the caller itself waits. A request that only waits for its turn, while others get theirs, is not refused
   * before that. Default: `timeoutMs`.
   */
  readonly maxWaitMs?: number;
  /** Asked when the request's turn comes: false when whoever asked is gone. Default: the request is wanted. */
  readonly isWanted?: () => boolean;
  /**
   * Whether this member may ask the leader for the caller. If false, it refuses with `not_leader` where another member
   * leads. Default true.
   */
  readonly mayForward?: boolean;
  readonly signal?: AbortSignal;
};

export type WriteOptions = RequestOptions & {
  /** See `Proposal.authRevision`. */
  readonly authRevision?: number;
  /** See `Proposal.user`. It is left out of the entry where not all members know of it. */
  readonly user?: string;
  readonly idempotency?: { readonly key: string; readonly fingerprint: Buffer };
};

export type ReadOptions = RequestOptions & {
  readonly consistency: 'linearizable' | 'serializable';
};

/** A member's watch ends with `RequestError` in place of `StoreError`. */
export type { Watch, WatchBatch, WatchOptions } from '../store/types.ts';

/** Where a serving member stands, at this moment. */
export type MemberPosition = {
  readonly clusterId: string;
  readonly memberId: number;
  readonly term: number;
  /** The leader's id; 0 when none is known. */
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

/** The snapshot that a founder begins with, in a file of this machine. */
export type InitialSnapshot = {
  readonly path: string;
  readonly sha256: string;
  /** To be called when the file is no longer needed. */
  release(): Promise<void>;
};

export interface Member {
  /** The answers that wait for clients to read them: whoever sends a large one has to count it here. */
  readonly responseBudget: ResponseBudget;
  status(): Promise<MemberStatus>;
  readiness(): ApiReadiness;
  /** Where this member stands. @throws RequestError while it is parked or joining */
  position(): MemberPosition;
  /**
   * Refuses where no leader has been known for three election timeouts. Whoever listens to such a member would take its silence
   * for a cluster in which nothing happens. @throws RequestError
   */
  assertLed(): void;
  /** Users and roles as this member has applied them; none while it has no state. */
  auth(): AuthState;
  onEvent(listener: (event: MemberEvent) => void): () => void;

  /** The revision when the leader's wall clock showed this time. Rejects with `future_revision` where that is to come. */
  revisionAt(wallMs: number, options: ReadOptions): Promise<RevisionAt>;

  /** Carries out a write, linearizably. A `Failed` result means that nothing was changed. Throws `RequestError`. */
  propose(command: Command, options: WriteOptions): Promise<Result>;
  /**
   * Has the cluster take up a format, without which it would refuse a command that needs it. Rejects with `invalid_request` while a
   * member does not speak it.
   */
  raiseFormat(format: number, options: RequestOptions): Promise<void>;
  /** The cluster's replication state, as far as this member has applied it. */
  replication(): Replication;
  /** The limits of prefixes, and what there is below them, as this member has applied it. */
  limits(): readonly PrefixStatus[];
  range(range: Range, options: ReadOptions): Promise<RangeResult>;
  /** Carries out a transaction that writes nothing: it reads one moment, without an entry in the log. */
  read(txn: Txn, options: ReadOptions): Promise<TxnResult | Failed>;
  /** Some of the changes of a key, newest first. */
  history(key: Buffer, page: HistoryPage, options: ReadOptions): Promise<KeyHistory>;
  /** Resolves when this member has erased the history that all compactions so far gave up. */
  erased(): Promise<void>;
  /**
   * Erases that history and gives back the disk space that it took. Rejects with `no_space` where the disk is too full
   * even for that.
   */
  defragment(): Promise<void>;
  /**
   * Resolves once this member has applied all that was committed when it was started, so that nobody is shown less than before.
   * One that has lost its leader, or has no state, has nothing to wait for. Rejects with `not_ready` after the timeout.
   */
  caughtUp(options: RequestOptions): Promise<void>;
  /** Resolves once this member has applied all that was committed when the call was made. */
  readBarrier(options: RequestOptions): Promise<void>;
  watch(options: WatchOptions): Promise<Watch>;

  keepAlive(lease: LeaseId, options: RequestOptions): Promise<{ readonly ttlSeconds: number }>;
  timeToLive(
    lease: LeaseId,
    withKeys: boolean,
    options: RequestOptions,
  ): Promise<{ readonly lease: Lease; readonly remainingSeconds: number; readonly keys: readonly Buffer[] }>;
  leases(options: ReadOptions): Promise<readonly Lease[]>;
  /** The keys that are attached to a lease; none where there is no such lease. */
  leaseKeys(lease: LeaseId, options: RequestOptions): Promise<readonly Buffer[]>;
  /**
   * Calls `visit` with all keys that are attached to leases, as this member has them, some at a time. What `visit`
   * throws ends it.
   */
  visitLeaseKeys(visit: (keys: readonly Buffer[]) => void, options: RequestOptions): Promise<void>;

  cluster(options: RequestOptions): Promise<{ readonly clusterId: string; readonly membership: ShownMembership }>;
  bootstrap(record: BootstrapRecord): Promise<BootstrapRecord>;
  join(record: JoinRecord): Promise<void>;
  recover(record: RecoveryRecord): Promise<void>;
  changeMembership(
    change: MembershipChange,
    expectedConfigIndex: number | null,
    options: RequestOptions,
  ): Promise<{ readonly id: number; readonly configIndex: number }>;
  /** Hands leadership to `to`, or to the most caught-up voter. Resolves with the new leader. */
  transferLeader(to: number | null, options: RequestOptions): Promise<number>;
  /** Members whose disks are almost full, as the leader knows. */
  membersWithoutSpace(options: RequestOptions): Promise<readonly number[]>;
  /** Ids of the members whose keys were found to differ, as this member has applied it: see `MarkCorrupt`. */
  corruptMembers(): readonly number[];
  /** The hash of all keys as this member has them at a revision; 0 is the newest. */
  hash(revision: number): Promise<StateHash>;
  /** The hash of all keys at a revision that a quorum of the members has. */
  quorumHash(revision: number): Promise<string>;
  /** A consistent backup; the caller closes it. */
  openSnapshot(): Promise<SnapshotSource>;
  /**
   * The committed entries of the log from an index on, in the pieces of storage/log/piece-codec.ts: as fast as they are
   * taken, and for as long as this member runs and the signal is not aborted. Rejects, and breaks off, with
   * `entries_gone` where the next entry is there no longer.
   */
  readLog(from: number, signal: AbortSignal): Promise<AsyncIterable<Buffer>>;
}
