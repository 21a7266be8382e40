/**
 * Inputs and outputs of the Raft core, as plain values. The semantics follow etcd-io/raft with asynchronous storage
 * writes: state that must be durable is not acknowledged until it is reported durable.
 *
 * The "driver" is the code that calls the core and performs its I/O: node/server/replica/raft-loop.ts, or a test.
 */

/** A member's ID, assigned when the member is added and never reused. 0 means none. */
export type MemberId = number;
export const NO_MEMBER: MemberId = 0;

export const EntryKind = { Normal: 0, Configuration: 1 } as const;
export type EntryKind = (typeof EntryKind)[keyof typeof EntryKind];

/**
 * An entry of the replicated log. `data` is opaque to the core. An empty Normal entry is a new leader's first entry
 * (thesis section 6.4); an empty Configuration entry leaves a joint configuration.
 */
export type Entry = {
  readonly term: number;
  readonly index: number;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
};

/**
 * Identifies an entry, and with it all earlier entries: two logs that match at a position are identical up to that
 * position (paper section 5.3).
 */
export type Position = { readonly index: number; readonly term: number };

/**
 * Voters and learners (thesis chapter 4). `leaving` is the outgoing voter set of a joint configuration (section 4.3),
 * and null otherwise. Lists are sorted and have no duplicates. A learner is in neither voter set.
 */
export type Configuration = {
  readonly voters: readonly MemberId[];
  readonly leaving: readonly MemberId[] | null;
  readonly learners: readonly MemberId[];
};

/** State that must be durable before a dependent message is sent (thesis figure 3.1, "persistent state"). */
export type HardState = { readonly term: number; readonly vote: MemberId; readonly commit: number };

/** The log position and configuration of a state machine snapshot. */
export type SnapshotMetadata = {
  readonly index: number;
  readonly term: number;
  readonly configuration: Configuration;
};

type Addressed = { readonly from: MemberId; readonly to: MemberId; readonly term: number };

export type AppendRequest = Addressed & {
  readonly kind: 'AppendRequest';
  readonly previousIndex: number;
  readonly previousTerm: number;
  readonly entries: readonly Entry[];
  readonly commit: number;
};

/** `index` is the last matching index or, in a rejection, the `previousIndex` that did not match. */
export type AppendResponse = Addressed & {
  readonly kind: 'AppendResponse';
  readonly index: number;
  readonly rejected: boolean;
  /**
   * In a rejection, the highest position where the follower's log may match the leader's, or 0 if unknown. Otherwise 0,
   * or the follower's last truncated entry if the request ended before it.
   */
  readonly hintIndex: number;
  readonly hintTerm: number;
};

/** `term` of a pre-vote is the term that the candidate would campaign in (thesis section 9.6). */
export type VoteRequest = Addressed & {
  readonly kind: 'VoteRequest';
  readonly isPreVote: boolean;
  readonly lastIndex: number;
  readonly lastTerm: number;
  /** Whether the leader requested this campaign. If so, followers vote despite the leader's lease. */
  readonly isTransfer: boolean;
  readonly committed: CommitHint;
};

export type VoteResponse = Addressed & {
  readonly kind: 'VoteResponse';
  readonly isPreVote: boolean;
  readonly granted: boolean;
  readonly committed: CommitHint;
};

/** The last entry that the sender of a vote request or response knows to be committed. */
export type CommitHint = Position | null;

/** `readCounter` is the latest read confirmation round that this heartbeat covers (thesis section 6.4). */
export type Heartbeat = Addressed & {
  readonly kind: 'Heartbeat';
  readonly commit: number;
  readonly readCounter: number;
};

export type HeartbeatResponse = Addressed & { readonly kind: 'HeartbeatResponse'; readonly readCounter: number };

/**
 * The receiver's driver creates this message and passes it to `step`, after it has received and verified all chunks.
 * The snapshot's content never passes through the core.
 */
export type InstallSnapshot = Addressed & { readonly kind: 'InstallSnapshot'; readonly snapshot: SnapshotMetadata };

/** A follower's request for a read index. The follower picks `requestId` so that it does not repeat after a restart. */
export type ReadIndexRequest = Addressed & { readonly kind: 'ReadIndexRequest'; readonly requestId: number };
export type ReadIndexResponse = Addressed & {
  readonly kind: 'ReadIndexResponse';
  readonly requestId: number;
  readonly index: number;
};

/** Asks the transfer target to campaign immediately (thesis section 3.10). */
export type TimeoutNow = Addressed & { readonly kind: 'TimeoutNow' };

export type Message =
  | AppendRequest
  | AppendResponse
  | VoteRequest
  | VoteResponse
  | Heartbeat
  | HeartbeatResponse
  | InstallSnapshot
  | ReadIndexRequest
  | ReadIndexResponse
  | TimeoutNow;

/**
 * A batch that the driver must persist, in output order. Its entries replace the log from the first entry's index
 * onward. Once this batch and all earlier ones are durable, send `replies` to the peers, then pass `token` to
 * `Raft.appended`. If several batches are written together, the last token covers them all.
 *
 * If only the commit index has changed, it is written with the next batch. The exception is an index that commits a
 * configuration, which gets its own batch. A batch with no hard state, entries or snapshot needs no write: its replies
 * only wait for the earlier batches.
 */
export type AppendToLog = {
  readonly hardState: HardState | null;
  readonly entries: readonly Entry[];
  /** Set if a received snapshot must be installed first. The log then restarts at the snapshot's index + 1. */
  readonly snapshot: SnapshotMetadata | null;
  readonly replies: readonly Message[];
  readonly token: AppendToken;
};

/**
 * Identifies a persisted batch. `sequence` is the batch's number. If entries are replaced during the write, the core
 * uses this number to avoid counting their replacements as durable (the ABA problem). The other fields are for
 * assertions and logging.
 */
export type AppendToken = {
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly snapshotIndex: number;
  readonly sequence: number;
};

export type ReadReady = { readonly requestId: number; readonly index: number };

/** The work that the driver must perform, in field order. */
export type Output = {
  /** Send these immediately. They depend on no unpersisted state. */
  readonly messages: readonly Message[];
  readonly append: AppendToLog | null;
  /**
   * Entries that are committed and locally durable. Apply them in order, then call `Raft.appliedTo`. On a leader, a
   * Configuration entry appears only after enough members know of its commit, so that the remaining members can
   * continue without the leader (commit-notice.ts).
   */
  readonly committed: readonly Entry[];
  /** Reads that can be served once `index` is applied locally. */
  readonly reads: readonly ReadReady[];
  /** Reads that will not complete because leadership was lost or there is no leader. Retry or reject them. */
  readonly droppedReads: readonly number[];
  /** Followers that need truncated entries. Stream a snapshot to each, then call `Raft.reportSnapshot`. */
  readonly snapshotsNeeded: readonly MemberId[];
  /** Events for metrics and logging. */
  readonly events: readonly RaftEvent[];
};

export type Role = 'Follower' | 'PreCandidate' | 'Candidate' | 'Leader';

export type ElectionReason = 'Timeout' | 'LeaderLost' | 'Start' | 'Transfer' | 'Single';

export type RaftEvent =
  | { readonly kind: 'RoleChanged'; readonly role: Role; readonly term: number; readonly leader: MemberId }
  | { readonly kind: 'ElectionStarted'; readonly term: number; readonly reason: ElectionReason }
  | { readonly kind: 'ElectionWon'; readonly term: number }
  | {
      readonly kind: 'ElectionLost';
      readonly term: number;
      readonly why: 'Rejected' | 'OtherLeader' | 'HigherTerm' | 'TimedOut' | 'Yielded';
    }
  | {
      readonly kind: 'SteppedDown';
      readonly term: number;
      readonly why: 'HigherTerm' | 'NoQuorum' | 'DiskStalled' | 'StateStalled' | 'Removed' | 'Transferred';
    }
  | { readonly kind: 'TransferAborted'; readonly to: MemberId };

/** Why the core rejected a proposal. None of its entries were appended. */
export type Refusal =
  | 'NotLeader' // this member is not the leader, and there may be none
  | 'LeadershipTransfer' // a leadership transfer is in progress: retry shortly
  | 'UncommittedLimit' // too many bytes are uncommitted: back off
  | 'UnappliedLimit' // too many committed bytes are not yet applied locally: back off
  | 'ConfigurationPending' // an earlier change is not applied yet
  | 'JointConfiguration' // the cluster is still in a joint configuration
  | 'NotCommittedInTerm'; // a new leader must commit in its term first (the single-server bug, Ongaro 2015)

export type Proposed =
  | { readonly accepted: true; readonly term: number; readonly firstIndex: number }
  | { readonly accepted: false; readonly reason: Refusal };

/** The leader's view of one peer. */
export type PeerProgress = {
  readonly id: MemberId;
  readonly match: number;
  readonly next: number;
  readonly state: 'Probe' | 'Replicate' | 'Snapshot';
  readonly isLearner: boolean;
  readonly isRecentlyActive: boolean;
};

export type RaftStatus = {
  readonly id: MemberId;
  readonly role: Role;
  readonly term: number;
  readonly vote: MemberId;
  readonly leader: MemberId;
  readonly commit: number;
  readonly applied: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** The term of the entry at lastIndex. */
  readonly lastTerm: number;
  readonly durableIndex: number;
  readonly configuration: Configuration;
  readonly transferee: MemberId;
  /** True when this leader has committed an entry of its own term. */
  readonly hasCommittedInTerm: boolean;
  readonly peers: readonly PeerProgress[];
};

export type RaftOptions = {
  readonly id: MemberId;
  /** Ticks without a leader before a member campaigns: each timeout is random in [electionTicks, 2 * electionTicks). */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  readonly maxEntriesBytesPerMessage: number;
  readonly maxInflightMessages: number;
  readonly maxInflightBytes: number;
  readonly maxUncommittedBytes: number;
  /**
   * A leader whose own append is not durable after this many ticks steps down, and does not campaign until its disk
   * makes progress.
   */
  readonly diskStallTicks: number;
  /**
   * Limit on the size of committed but unapplied entries, which bounds memory use. Above it, a leader rejects
   * proposals. A follower stops acknowledging, which fills the leader's in-flight window. Elections and heartbeats
   * continue.
   */
  readonly maxUnappliedBytes: number;
  /** Maximum size of the committed entries in one output. More follow after `appliedTo`. */
  readonly maxCommittedBytesPerOutput: number;
  /** The core's only source of randomness: numbers uniform in [0, 1). */
  readonly random: () => number;
  /**
   * Predicts the configuration that the state machine will produce from this entry. The entry is always the first
   * Configuration entry not yet reported through `applyConfiguration`. Returns the current configuration if the entry
   * is a no-op.
   */
  readonly configurationAfter: (entry: Entry) => Configuration;
};

/** The durable state from which a member restarts. `base` is the position just before the first entry. */
export type RestoredState = {
  readonly hardState: HardState;
  readonly base: { readonly index: number; readonly term: number };
  readonly entries: readonly Entry[];
  readonly configuration: Configuration;
  /**
   * Index of the entry that produced `configuration`. It may be above `applied`. Reapplying older Configuration entries
   * must not restore an older configuration.
   */
  readonly configurationIndex: number;
  /** Index of the last applied entry. It may be above the hard state's commit index: applied implies committed. */
  readonly applied: number;
  /**
   * The member neither campaigns nor votes until `applied` reaches this index, because it may not yet know the
   * configuration that it acknowledged before the restart. Must not exceed the greater of `hardState.commit` and
   * `applied`.
   */
  readonly mustReapplyThrough: number;
};

/**
 * The Raft core of one member. All methods are synchronous and have no external side effects. After any number of
 * calls, the driver takes the `Output` and processes it.
 */
export interface RaftCore {
  /** The fields of `status()` that the Raft loop reads in every iteration. */
  readonly role: Role;
  readonly term: number;
  readonly leader: MemberId;
  step(message: Message): void;
  /**
   * Advances the clock by one tick. Returns true if there is output to process, which is rare.
   * @param isStateStalled whether this member has been unable to apply committed entries for a long time. A leader then
   * steps down if another voter is reachable, and the member does not campaign until it recovers.
   */
  tick(isStateStalled?: boolean): boolean;
  /**
   * Reports that part of a message from a peer has arrived, so that the peer counts as active while the rest is in
   * transit.
   */
  reportPartialMessage(from: MemberId): void;
  /** Proposes Normal entries: all are appended, or none. */
  propose(data: readonly Uint8Array[]): Proposed;
  proposeConfiguration(data: Uint8Array): Proposed;
  /**
   * Reports the result of applying the Configuration entry at `index`; pass the current configuration if it was a
   * no-op. Ignored if a newer configuration is already in effect (when reapplying after a restart, or after a
   * snapshot). The entry counts as pending until this call, even if `applied` has passed it.
   */
  applyConfiguration(index: number, configuration: Configuration): void;
  /**
   * Requests a read index. The result appears in `Output.reads` or `Output.droppedReads`. A follower's request can be
   * lost, so the driver repeats it with the same ID, and uses the first result.
   */
  readIndex(requestId: number): void;
  /** On the leader: sets how many confirmation rounds may overlap. Each leadership starts with one. */
  limitReadRounds(count: number): void;
  /**
   * On the leader: transfers leadership to `to`. Emits `TransferAborted` if the transfer does not succeed within an
   * election timeout. Returns false if it cannot start.
   */
  transferLeadership(to: MemberId): boolean;
  /**
   * Reports that the leader's connection broke without a clean shutdown. The leader's lease then no longer stops this
   * member from voting.
   */
  forgetLeader(leader: MemberId): void;
  /**
   * Starts a campaign with a pre-vote, unless this member is the leader, a learner or not ready. During a campaign, it
   * retries the voters that have not responded.
   */
  campaign(reason: Exclude<ElectionReason, 'Transfer'>): void;
  /** On the leader: reports that in-flight messages to this peer are probably lost. */
  reportUnreachable(peer: MemberId): void;
  /** Reports that this peer is reachable again. Messages that may have been lost are resent immediately. */
  reportReachable(peer: MemberId): void;
  /**
   * On the leader: reports the outcome of a snapshot requested by `snapshotsNeeded`. Replication to the peer is paused
   * until this call or the peer's acknowledgement.
   */
  reportSnapshot(peer: MemberId, outcome: 'Installed' | 'Failed'): void;
  /** Reports that this batch and all earlier ones are durable. */
  appended(token: AppendToken): void;
  /** Reports that all entries through `index` are applied. */
  appliedTo(index: number): void;
  /** Drops entries through `index` from memory after the driver truncated them on disk. `index` must be applied. */
  compact(index: number): void;
  /** Returns entries from `index` onward for inspection: up to `maxBytes`, but at least one. */
  entriesFrom(index: number, maxBytes: number): readonly Entry[];
  /**
   * On the leader: reports that requests on this follower are waiting for the proposals so far to commit, so that the
   * commit index is sent without delay.
   */
  awaitCommit(member: MemberId): void;
  /**
   * Takes the pending work; null if there is none.
   * @param mayHoldCommit whether the leader may defer a new commit index until it has entries to send with it. If
   * `isCommitHeld` is then true, the caller must soon call again without this flag.
   */
  takeOutput(mayHoldCommit?: boolean): Output | null;
  readonly isCommitHeld: boolean;
  status(): RaftStatus;
}
