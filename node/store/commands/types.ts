/**
 * The commands, results and queries of the replicated state machine. The semantics are etcd's: an empty store is at
 * revision 1, all changes of a command share one revision, and a command that changes nothing consumes no revision.
 * Commands are stored in log entries, so their encoding (codec/command-codec.ts) is part of the data format.
 * commands.ts defines the other properties of each kind.
 */

import type { Chunk } from '../../admission/chunk.ts';
import type { Client } from '../../admission/client.ts';
import type { Bytes } from '../../admission/spliced-bytes.ts';
import type { WatchAccount } from '../../admission/watch-account.ts';
import type { KeyEvent, Keys, KeyValue, LeaseId } from '../keys/types.ts';
import type { AuthChange, AuthState } from './auth-state.ts';
import type { ReplicationChange } from './replication-state.ts';

export type Put = {
  readonly kind: 'Put';
  readonly key: Buffer;
  /** `Keep` keeps the current value and requires the key to exist. */
  readonly value: Buffer | 'Keep';
  /** `Keep` keeps the current lease and requires the key to exist. */
  readonly lease: LeaseId | 'Keep';
  readonly returnPrevious: boolean;
};

/** Adds to a counter (counter.ts), and keeps its lease. A missing key counts as 0. Its event is an ordinary put. */
export type Increment = {
  readonly kind: 'Increment';
  readonly key: Buffer;
  readonly by: number;
  /** If the sum would exceed this, the value stays. Ignored if `by` is negative. */
  readonly max: number | null;
  /** If the key has no lease, this one is granted and attached, also if the value stays. Its ID must be random. */
  readonly expiry: { readonly id: LeaseId; readonly ttlSeconds: number } | null;
};

export type DeleteRange = Keys & { readonly kind: 'DeleteRange'; readonly returnPrevious: boolean };

export type SortTarget = 'Key' | 'Version' | 'Create' | 'Mod' | 'Value';

export type Range = Keys & {
  readonly kind: 'Range';
  /** The revision to read at. Revisions start at 1, and 0 means the newest. */
  readonly revision: number;
  /** The maximum number of keys to return, at least 1. Null means no limit. */
  readonly limit: number | null;
  /**
   * The page ends, with `more` set, after the item that brings the size of keys and values to this many bytes. This
   * keeps a read of large values from exhausting memory. Default: unlimited. Log entries do not carry this field.
   */
  readonly maxBytes?: number;
  /**
   * Lets a read in key order stop after its page. The result's `count` is then only a lower bound. Counting a range at a
   * past revision visits all of its keys. Log entries do not carry this field.
   */
  readonly skipsCount?: boolean;
  readonly sort: { readonly target: SortTarget; readonly descending: boolean } | null;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  /** Revision filters, applied before the limit. Null means no upper bound. */
  readonly minModRevision: number;
  readonly maxModRevision: number | null;
  readonly minCreateRevision: number;
  readonly maxCreateRevision: number | null;
};

export type Comparison = 'Equal' | 'NotEqual' | 'Greater' | 'Less';

/**
 * A condition of a transaction. For a range, every key must satisfy it. An absent key or an empty range compares as 0,
 * and an absent value fails every comparison. All comparisons, including nested ones, see the state before the
 * transaction.
 */
export type Compare = Keys & { readonly comparison: Comparison } & (
    | { readonly target: 'Value'; readonly value: Buffer }
    | { readonly target: 'Create' | 'Mod' | 'Version'; readonly number: number }
    | { readonly target: 'Lease'; readonly lease: LeaseId }
  );

export type TxnOperation = Put | Increment | DeleteRange | Range | Txn;

export type Txn = {
  readonly kind: 'Txn';
  readonly compares: readonly Compare[];
  readonly success: readonly TxnOperation[];
  readonly failure: readonly TxnOperation[];
};

export type Compact = { readonly kind: 'Compact'; readonly revision: number };

/**
 * Skips ahead to `revision` and compacts the history up to it, after the cluster's disks were rolled back. It has no
 * effect on a store that has reached that revision, so a retry is safe.
 */
export type RaiseRevision = { readonly kind: 'RaiseRevision'; readonly revision: number };

export type LeaseGrant = { readonly kind: 'LeaseGrant'; readonly id: LeaseId; readonly ttlSeconds: number };
export type LeaseRevoke = { readonly kind: 'LeaseRevoke'; readonly id: LeaseId };
/**
 * Expires leases. Only the leader proposes it. `epoch` is the index of the entry that granted the lease. If the stored
 * lease has a different epoch, it was granted again while this entry was in flight, and is skipped.
 */
export type LeaseExpire = {
  readonly kind: 'LeaseExpire';
  readonly leases: readonly { readonly id: LeaseId; readonly epoch: number }[];
};
/** Records the remaining TTL of long leases, so that a leader change does not reset it (etcd issue 9888). */
export type LeaseCheckpoint = {
  readonly kind: 'LeaseCheckpoint';
  readonly leases: readonly { readonly id: LeaseId; readonly remainingSeconds: number }[];
};

export type ChangeMembership = {
  readonly kind: 'ChangeMembership';
  /** The `configIndex` that the proposer saw. The change fails at apply time if another change was applied first. */
  readonly expectedConfigIndex: number;
  readonly change: MembershipChange;
};

export type MembershipChange =
  | { readonly kind: 'AddLearner'; readonly name: string; readonly peerAddress: string; readonly incarnation: string }
  /**
   * Adds a member that has not started yet, and is known only by its peer address. The next `AddLearner` with this
   * address claims the member's ID. Until then, the member cannot be promoted.
   */
  | ({ readonly kind: 'AddUnclaimed'; readonly peerAddress: string } & MemberDetails)
  | ({ readonly kind: 'UpdateAddress'; readonly id: number; readonly peerAddress: string } & Pick<
      MemberDetails,
      'peerUrls'
    >)
  /** Records the name and client URLs that a member was started with. */
  | { readonly kind: 'Publish'; readonly id: number; readonly name: string; readonly clientUrls: readonly string[] }
  | { readonly kind: 'Promote'; readonly id: number }
  | { readonly kind: 'Remove'; readonly id: number }
  /** Makes exactly these members the voters in one joint change. Other voters are removed from the cluster. */
  | { readonly kind: 'ReplaceVoters'; readonly voters: readonly number[] };

/** Changes users, roles, or whether authentication is enabled. */
export type ChangeAuth = { readonly kind: 'ChangeAuth'; readonly change: AuthChange };

/** Raises the cluster format. The format never decreases. */
export type RaiseFormat = { readonly kind: 'RaiseFormat'; readonly format: number };

/**
 * Marks members whose keys differ from a quorum's, or ID 0 if no quorum agrees. With `isCorrupt` false, it clears the
 * marks. While any member is marked, keys and leases cannot change.
 */
export type MarkCorrupt = {
  readonly kind: 'MarkCorrupt';
  readonly members: readonly number[];
  readonly isCorrupt: boolean;
};

/**
 * Raises the NOSPACE alarm for members that reached their backend quota, or disarms it if `isOver` is false. While any
 * member has the alarm, commands that grow the store fail.
 */
export type MarkOverQuota = {
  readonly kind: 'MarkOverQuota';
  readonly members: readonly number[];
  readonly isOver: boolean;
};

/**
 * Records the leader's wall-clock time at a point in leader time (the monotonic timestamp in log entries). This maps
 * times to revisions and gives each entry a time.
 */
export type NoteTime = { readonly kind: 'NoteTime'; readonly timeMs: number; readonly wallMs: number };

/**
 * On a standby, applies one revision of the source cluster under the same number. A revision that the store already has
 * is skipped, so a retry is safe.
 */
export type Replay = {
  readonly kind: 'Replay';
  /** The source's cluster ID, as in `Follow`. Revisions from any other cluster are rejected. */
  readonly source: string;
  /** The preceding revision of the source, which this store must already have. */
  readonly previous: number;
  readonly revision: number;
  /**
   * The revision before which the source's history is incomplete, or 0 if it is complete. The standby compacts its own
   * history to this revision once it has applied the revision.
   */
  readonly compactedRevision: number;
  /** The revision's events, in the source's order. The `modRevision` of each equals `revision`. */
  readonly events: readonly KeyEvent[];
  /** Leases to grant first, unless they exist. A key whose lease does not exist is stored without a lease. */
  readonly leases: readonly { readonly id: LeaseId; readonly ttlSeconds: number }[];
  /** Leases that have ended on the source. They are removed here once no key is attached to them. */
  readonly endedLeases: readonly LeaseId[];
  /**
   * The `quorate follow` session that sends this command (data format 6). If `hasStagedDeletes` is true, the revision
   * also deletes the keys that `StageDeletes` sent in advance.
   */
  readonly session?: { readonly epoch: number; readonly hasStagedDeletes: boolean };
};

/** Makes this store a standby, whose keys and leases only `Replay` can change, or makes it writable again. */
export type Follow = {
  readonly kind: 'Follow';
  /** The ID of the cluster to follow, or null to stop following. */
  readonly source: string | null;
  /** The revision that the store must be at for the command to take effect. Null means any revision. */
  readonly revision: number | null;
  /**
   * Whether the source may be ahead of this store when it stops following. If so, the revision is bumped by a gap, so
   * that no revision is reused.
   */
  readonly mayLack: boolean;
  /** Replaces all users and roles. Null keeps them. */
  readonly auth: AuthState | null;
};

/** Changes the cluster's role as primary or standby. `wallMs` is the wall-clock time that the change refers to. */
export type Replicate = { readonly kind: 'Replicate'; readonly change: ReplicationChange; readonly wallMs: number };

/**
 * The quota for all keys with a prefix. Each limit is at least 1, or null for no limit. Many files list the limits
 * individually, and the compiler cannot check that those lists are complete. To add a limit, search for
 * `writesPerSecond` and `writes_per_second`.
 */
export type PrefixQuota = {
  readonly prefix: Buffer;
  readonly keys: number | null;
  /** The size of keys and values, excluding history. */
  readonly bytes: number | null;
  readonly writesPerSecond: number | null;
};

/**
 * Replaces the quota of a prefix. Members enforce quotas when they accept a write, not when they apply it, so their
 * usage counts need not agree.
 */
export type SetLimit = { readonly kind: 'SetLimit' } & PrefixQuota;

export type Command =
  | Put
  | Increment
  | DeleteRange
  | Range
  | Txn
  | Compact
  | RaiseRevision
  | LeaseGrant
  | LeaseRevoke
  | LeaseExpire
  | LeaseCheckpoint
  | ChangeMembership
  | RaiseFormat
  | ChangeAuth
  | MarkCorrupt
  | MarkOverQuota
  | NoteTime
  | Replay
  | Follow
  | Replicate
  | SetLimit;

export type CommandOf<Kind extends Command['kind']> = Extract<Command, { readonly kind: Kind }>;

/** On whose authority a command or a call to the leader takes effect. See cluster/auth/proposer.ts. */
export type Proposer =
  /** A member, for its own work. */
  | { readonly kind: 'Member' }
  /** A client that was admitted because authentication was disabled. */
  | { readonly kind: 'Anonymous' }
  /** A user or an administrator, who was authorized at this auth revision. */
  | { readonly kind: 'User'; readonly authRevision: number };

/** The content of a log entry. The proposing member uses `origin` and `sequence` to find the waiting request. */
export type Proposal = {
  /** 48 random bits that each process generates at startup. */
  readonly origin: number;
  readonly sequence: number;
  /** When the leader appended the entry, in leader time (monotonic, not wall-clock time). */
  readonly timeMs: number;
  /** Makes the command take effect at most once. A later entry with the same key gets the first entry's result. */
  readonly idempotency: {
    readonly key: string;
    /** SHA-256 of the request, 32 bytes. */
    readonly fingerprint: Buffer;
  } | null;
  readonly proposer: Proposer;
  /** The requesting user or, if authentication is disabled, the name in the client certificate. Absent if unknown. */
  readonly user?: string | undefined;
  readonly prescan?: Prescan | undefined;
  readonly command: Command;
};

/** The outcome of the scans that the receiving member did for a write (apply/prescan.ts). */
export type Prescan = {
  readonly revision: number;
  /** For each range comparison that was scanned, the first key that failed it at `revision`, or null if none did. */
  readonly firstFailures: ReadonlyMap<number, Buffer | null>;
  /** Unless this is `Unmeasured`, applying the entry neither measures nor stores the ranges of its result. */
  readonly result: 'Unmeasured' | 'Fits' | 'TooLarge';
};

/** The author and time of a change. */
export type Authorship = {
  /** Null for a lease expiry, which no user requested. */
  readonly user: string | null;
  /** The leader's wall-clock time, derived from the last `NoteTime`. Null if no time had been recorded. */
  readonly wallMs: number | null;
};

export type StoreErrorCode =
  | 'compacted'
  | 'future_revision'
  | 'key_not_found' // an absent key has no value or lease to keep
  | 'not_a_counter'
  | 'counter_overflow'
  | 'lease_not_found'
  | 'lease_exists'
  | 'duplicate_key' // one key written twice in one branch of a transaction
  | 'invalid_request'
  | 'too_large' // the result of a write would be too large
  | 'idempotency_key_reused' // the key was already used for a different request
  | 'too_many_idempotency_keys'
  | 'outcome_unknown' // the write was applied, but its result is not stored under its idempotency key
  | 'config_index_mismatch'
  | 'member_exists' // another member has the name, address or incarnation
  | 'member_not_found'
  | 'not_a_learner'
  | 'configuration_joint'
  | 'last_voter'
  | 'auth_refused' // an invalid change of users or roles; the message is etcd's
  | 'auth_outdated' // users or roles changed after the command was authorized
  | 'corrupt' // members hold different keys
  | 'no_space' // the NOSPACE alarm is raised
  | 'follower' // the store is a standby, or does not follow the replayed cluster
  | 'replaced' // another cluster has replaced this one
  | 'revision_mismatch'; // the store is not at the revision that the caller expected

export type Failed = { readonly kind: 'Failed'; readonly code: StoreErrorCode; readonly message: string };

export type PutResult = {
  readonly kind: 'Put';
  readonly revision: number;
  readonly previous: KeyValue | null;
  /** If present, this page replaces `previous`. */
  readonly encoded?: HeldPage;
};
export type IncrementResult = {
  readonly kind: 'Increment';
  readonly revision: number;
  /** The key's value and lease after the operation. */
  readonly value: number;
  readonly lease: LeaseId;
  /** Whether the value stayed, because the sum would have exceeded the maximum. */
  readonly isLimited: boolean;
};
/** What the items are: the result of a read with or without values, or the previous versions of deleted keys. */
export type ItemList = 'KeyValues' | 'Keys' | 'Deleted';
/** Consecutive items of a result, in the wire format of the client's API. See read/encoded-pages.ts. */
export type EncodedPage = {
  readonly bytes: Chunk;
  readonly itemCount: number;
  /** The size of the keys and values before encoding. */
  readonly payloadBytes: number;
  readonly lastKey: Buffer;
};
export type HeldPage = EncodedPage & { readonly bytes: Bytes };
export type DeleteRangeResult = {
  readonly kind: 'DeleteRange';
  readonly revision: number;
  readonly deleted: number;
  readonly previous: readonly KeyValue[];
  /** If present, these pages replace `previous`. */
  readonly encoded?: readonly EncodedPage[];
};
export type RangeResult = {
  readonly kind: 'Range';
  /** The store's revision at the time of the read, regardless of the requested revision. */
  readonly revision: number;
  readonly items: readonly KeyValue[];
  /** If present, these pages replace `items`. Only a caller that supplies an encoder gets them. */
  readonly encoded?: readonly EncodedPage[];
  /** The number of keys in the range. As in etcd, it ignores the limit and the revision filters. */
  readonly count: number;
  readonly more: boolean;
};
export type TxnResult = {
  readonly kind: 'Txn';
  readonly revision: number;
  readonly succeeded: boolean;
  readonly results: readonly (PutResult | IncrementResult | DeleteRangeResult | RangeResult | TxnResult)[];
};
export type CompactResult = { readonly kind: 'Compact'; readonly revision: number; readonly compactedRevision: number };
export type LeaseResult = {
  readonly kind: 'Lease';
  readonly revision: number;
  readonly id: LeaseId;
  readonly ttlSeconds: number;
};
export type LeasesResult = {
  readonly kind: 'Leases';
  readonly revision: number;
  readonly affected: readonly LeaseId[];
};
export type MembershipResult = {
  readonly kind: 'Membership';
  readonly membership: Membership;
  /** The ID of the member that an AddLearner added. */
  readonly id: number;
};
export type AuthResult = { readonly kind: 'Auth'; readonly revision: number; readonly authRevision: number };
/** The result of a MarkCorrupt: the sorted IDs of the members whose mark changed. */
export type CorruptResult = { readonly kind: 'Corrupt'; readonly members: readonly number[] };
/** The result of a MarkOverQuota: the sorted IDs of the members whose alarm changed. */
export type OverQuotaResult = { readonly kind: 'OverQuota'; readonly members: readonly number[] };
/** The result of a NoteTime: the revision whose time was recorded. */
export type TimeResult = { readonly kind: 'Time'; readonly revision: number };
/** The result of a Replay or Follow: the store's revision after it. */
export type FollowResult = { readonly kind: 'Follow'; readonly revision: number };
/** The result of a SetLimit. */
export type QuotaResult = {
  readonly kind: 'Limit';
  readonly revision: number;
  /** Whether the prefix already had a quota. */
  readonly hadLimit: boolean;
};
export type FormatResult = { readonly kind: 'Format'; readonly format: number };

export type Result =
  | PutResult
  | IncrementResult
  | DeleteRangeResult
  | RangeResult
  | TxnResult
  | CompactResult
  | LeaseResult
  | LeasesResult
  | MembershipResult
  | FormatResult
  | AuthResult
  | CorruptResult
  | OverQuotaResult
  | TimeResult
  | FollowResult
  | QuotaResult
  | Failed;

/**
 * One member of the cluster. IDs count up from 1 and are never reused. The name, address and incarnation are unique.
 * The incarnation is the random ID of the member's data directory. The name and incarnation are empty for a member that
 * was added with `AddUnclaimed` and has not joined yet.
 */
export type MemberRecord = MemberDetails & {
  readonly id: number;
  readonly name: string;
  readonly peerAddress: string;
  readonly incarnation: string;
  /** The ID that the etcd API shows. Either all members have one, or none. Requires `IDENTITY_FORMAT`. */
  readonly etcdId?: EtcdId;
  /** The client URLs that the member last published. Requires `IDENTITY_FORMAT`. */
  readonly clientUrls?: readonly string[];
};

/** Up to 16 hexadecimal digits. See etcd-ids.ts. */
export type EtcdId = string;

/** The etcd cluster that this cluster was imported from, and continues to present itself as. */
export type EtcdCluster = {
  readonly id: EtcdId;
  /** etcd's highest term. The etcd API adds it to the Raft term, because clients reject a term that goes backward. */
  readonly termOffset: number;
};

/** Additional member fields for the etcd API. Either field requires `MEMBER_DETAILS_FORMAT`. */
export type MemberDetails = {
  /** The peer URLs as the user gave them. Members dial only `peerAddress`. */
  readonly peerUrls?: readonly string[];
  /** The member starts as a learner, and requests its own promotion once it has caught up. */
  readonly addedAsVoter?: true;
};

/** The replicated membership, which is the only authority on which members belong to the cluster. */
export type Membership = {
  /** The index of the entry that produced this membership, or 1 for the initial membership. */
  readonly configIndex: number;
  readonly lastMemberId: number;
  /** All learners and voters, including both sets of a joint configuration, sorted by ID. */
  readonly members: readonly MemberRecord[];
  readonly voters: readonly number[];
  /** The old voter set of a joint configuration, otherwise null. */
  readonly leaving: readonly number[] | null;
  /** A restore or a quorum recovery drops this, because it starts another history. Requires `IDENTITY_FORMAT`. */
  readonly etcdCluster?: EtcdCluster;
};

/**
 * A decoded committed entry. `proposal` is null for a new leader's empty entry and for leaving a joint configuration.
 */
export type CommittedEntry = {
  readonly index: number;
  readonly term: number;
  readonly isConfiguration: boolean;
  readonly proposal: Proposal | null;
};

export type Lease = {
  readonly id: LeaseId;
  /** The granted TTL. */
  readonly ttlSeconds: number;
  /** The remaining TTL at the last checkpoint, or the granted TTL if there was none. */
  readonly remainingSeconds: number;
  /** Index of the entry that granted the lease. */
  readonly epoch: number;
};

export type WatchOptions = Keys & {
  /** The first revision to deliver, which may be in the future. 0 means from now. */
  readonly startRevision: number;
  readonly returnPrevious: boolean;
  readonly skipPuts?: boolean;
  readonly skipDeletes?: boolean;
  /** Whether a batch may hold several revisions while the watch catches up. Its `revision` is then the last one. */
  readonly mergesRevisions?: boolean;
  /** Whether the watch ends once its cluster is a standby or fenced. */
  readonly needsPrimary?: boolean;
  /** Limits the memory and CPU time of the watch. Every watch of a client needs one. */
  readonly account?: WatchAccount;
  /** Called before each batch is delivered. If it throws, the consumer gets the error instead of the batch. */
  readonly beforeBatch?: () => void;
  /** Maps the error that ends the watch to the error that the consumer gets. */
  readonly errorOf?: (error: unknown) => unknown;
};

export type LaggingWatch = {
  readonly client: Client;
  readonly range: Keys;
  readonly revisionsBehind: number;
  readonly queuedBytes: number;
};

/** `previous` is null if it was not requested, if the key did not exist, or if that version is compacted. */
export type WatchedEvent = KeyEvent & { readonly previous: KeyValue | null };

/**
 * The events of one revision that match a watch. A batch without events is a progress mark: everything up to its
 * revision has been delivered. A large revision is delivered in several consecutive batches.
 */
export type WatchBatch = {
  readonly revision: number;
  readonly events: readonly WatchedEvent[];
  /** The next batch has more events of the same revision. */
  readonly isContinued?: true;
};

/**
 * Delivers batches in revision order, without gaps or duplicates. The consumer pulls batches, and a slow consumer is
 * served from history, which bounds its memory. The watch fails with a `StoreError` of code `compacted` if that history
 * is gone.
 */
export interface Watch {
  /** The store's revision when the watch was created. */
  readonly revision: number;
  /** Requests a progress mark, which is delivered after all events that precede the call. */
  requestProgress(): void;
  /**
   * Returns the next batch, or null after the last. If there are no events, it returns undefined, and calls `onReady`
   * once when it is worth polling again. `onReady` must not use the watch synchronously. Calls must not overlap.
   */
  poll(onReady: () => void): WatchBatch | null | Promise<WatchBatch | null> | undefined;
  /** Ends the watch, and wakes a waiting consumer. */
  close(): void;
}

/** Encoded data, with its size in bytes. */
export type Sized = { readonly length: number };
/** May be called twice for the same keys. An exception ends the read. */
export type EncodeKeys<Page extends Sized> = (keys: readonly Buffer[]) => Page;
