/**
 * The replicated state machine's commands, results and queries. The semantics are etcd's: the empty store has
 * revision 1, a writing command takes one revision for all that it does, a command that changes nothing takes
 * none. Commands travel in log entries, so their encoding (codec/command-codec.ts) is a format; what else has to be known
 * of each kind is in commands.ts.
 */
import type { AuthChange, AuthState } from './auth/state.ts';
import type { ReplicationChange } from './replication/state.ts';

/** A key, or with `rangeEnd` the keys in [key, rangeEnd); rangeEnd of one zero byte means all keys from `key` on. */
export type Keys = { readonly key: Buffer; readonly rangeEnd: Buffer | null };

/** Id of a lease: a positive int64, or 0n for no lease. */
export type LeaseId = bigint;

export type KeyValue = {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly createRevision: number;
  readonly modRevision: number;
  /** How often the key was put since its creation: 1 at first. It starts again after a delete. */
  readonly version: number;
  readonly lease: LeaseId;
};

export type Put = {
  readonly kind: 'Put';
  readonly key: Buffer;
  /** `Keep` leaves the present value; the key must exist then. */
  readonly value: Buffer | 'Keep';
  /** `Keep` leaves the key bound to its present lease; the key must exist then. */
  readonly lease: LeaseId | 'Keep';
  readonly returnPrevious: boolean;
};

export type DeleteRange = Keys & { readonly kind: 'DeleteRange'; readonly returnPrevious: boolean };

export type SortTarget = 'Key' | 'Version' | 'Create' | 'Mod' | 'Value';

export type Range = Keys & {
  readonly kind: 'Range';
  /** The revision to read at. The first one is 1: 0 is the newest. */
  readonly revision: number;
  /** The most keys to return, one at least; null for all. */
  readonly limit: number | null;
  /**
   * The page ends after the item with which keys and values reach this many bytes; `more` then says so. This keeps one
   * read of large values from filling memory. Absent: no bound. Only reads use it: entries do not carry it.
   */
  readonly maxBytes?: number;
  readonly sort: { readonly target: SortTarget; readonly descending: boolean } | null;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  /** Bounds on revisions, which are applied before the limit. Null is no upper bound. */
  readonly minModRevision: number;
  readonly maxModRevision: number | null;
  readonly minCreateRevision: number;
  readonly maxCreateRevision: number | null;
};

export type Comparison = 'Equal' | 'NotEqual' | 'Greater' | 'Less';

/**
 * A condition of a transaction. Over a range, every key in it must satisfy it. An absent key, or a range without keys,
 * compares as zeros; an absent value satisfies nothing. All compares, also those of nested transactions, are over the
 * state before the transaction.
 */
export type Compare = Keys & { readonly comparison: Comparison } & (
    | { readonly target: 'Value'; readonly value: Buffer }
    | { readonly target: 'Create' | 'Mod' | 'Version'; readonly number: number }
    | { readonly target: 'Lease'; readonly lease: LeaseId }
  );

export type TxnOperation = Put | DeleteRange | Range | Txn;

export type Txn = {
  readonly kind: 'Txn';
  readonly compares: readonly Compare[];
  readonly success: readonly TxnOperation[];
  readonly failure: readonly TxnOperation[];
};

export type Compact = { readonly kind: 'Compact'; readonly revision: number };

export type LeaseGrant = { readonly kind: 'LeaseGrant'; readonly id: LeaseId; readonly ttlSeconds: number };
export type LeaseRevoke = { readonly kind: 'LeaseRevoke'; readonly id: LeaseId };
/**
 * Ends leases; only the leader proposes it. A lease whose `epoch` (the index of the entry that granted it) has moved is
 * left alone: it was granted anew while this entry was on its way.
 */
export type LeaseExpire = {
  readonly kind: 'LeaseExpire';
  readonly leases: readonly { readonly id: LeaseId; readonly epoch: number }[];
};
/** Notes the remaining time of a long lease, so that a change of leader does not start it anew (etcd issue 9888). */
export type LeaseCheckpoint = {
  readonly kind: 'LeaseCheckpoint';
  readonly leases: readonly { readonly id: LeaseId; readonly remainingSeconds: number }[];
};

export type ChangeMembership = {
  readonly kind: 'ChangeMembership';
  /**
   * The `configIndex` that the proposer saw. It is checked again at apply: the change is void when another one was
   * applied first.
   */
  readonly expectedConfigIndex: number;
  readonly change: MembershipChange;
};

export type MembershipChange =
  | { readonly kind: 'AddLearner'; readonly name: string; readonly peerAddress: string; readonly incarnation: string }
  /**
   * Adds a member without a name. Whoever is then added from this peer address claims it; until then it is not
   * promoted.
   */
  | { readonly kind: 'AddUnclaimed'; readonly peerAddress: string }
  | { readonly kind: 'UpdateAddress'; readonly id: number; readonly peerAddress: string }
  | { readonly kind: 'Promote'; readonly id: number }
  | { readonly kind: 'Remove'; readonly id: number }
  /** Makes exactly these members the voters, by one joint change; voters that are left out leave the cluster. */
  | { readonly kind: 'ReplaceVoters'; readonly voters: readonly number[] };

/** Changes users, roles, or whether authentication is enabled. */
export type ChangeAuth = { readonly kind: 'ChangeAuth'; readonly change: AuthChange };

/** Raises the cluster's format, never lowers it. */
export type RaiseFormat = { readonly kind: 'RaiseFormat'; readonly format: number };

/**
 * Marks members whose keys are found to differ from those of a quorum, or 0 where no quorum agrees. With `isCorrupt`
 * false it takes the marks away again. While a member is marked, keys and leases stay as they are.
 */
export type MarkCorrupt = {
  readonly kind: 'MarkCorrupt';
  readonly members: readonly number[];
  readonly isCorrupt: boolean;
};

/**
 * Tells what the leader's wall clock showed at a moment of leader time, so that a time of day has a revision, and each
 * entry a time of day.
 */
export type NoteTime = { readonly kind: 'NoteTime'; readonly timeMs: number; readonly wallMs: number };

/**
 * Repeats one revision of the store that this one follows, under the same number. It is passed over where the store has it already, so
 * whoever is not sure of an outcome asks again.
 */
export type Replay = {
  readonly kind: 'Replay';
  /** The id of the cluster that is followed, as in `Follow`: what another one did is refused. */
  readonly source: string;
  /** The revision before this one there. It must be here already. */
  readonly previous: number;
  readonly revision: number;
  /**
   * What is known of the revisions before this one is not whole. It is given up here with the entry that reaches it; 0 where there is none.
   */
  readonly compactedRevision: number;
  /** In their order there. The `modRevision` of all is `revision`. */
  readonly events: readonly KeyEvent[];
  /** Leases that are granted first where they are not there yet. An event whose lease is not there has none. */
  readonly leases: readonly { readonly id: LeaseId; readonly ttlSeconds: number }[];
  /** Leases that have ended there. They end here once no key is attached to them. */
  readonly endedLeases: readonly LeaseId[];
  /** The follower session that sends it (data format 6). `hasStagedDeletes`: the revision also deletes the keys staged for it. */
  readonly session?: { readonly epoch: number; readonly hasStagedDeletes: boolean };
};

/** Has this store follow another one, so that only `Replay` changes its keys and leases, or go on by itself, as one does that follows none. */
export type Follow = {
  readonly kind: 'Follow';
  /** The id of the cluster to follow; null: none. */
  readonly source: string | null;
  /** The store's revision, as whoever asks has seen it: at another one nothing is done. Null: at any. */
  readonly revision: number | null;
  /**
   * Whether the other store may have gone further than this one, which goes on by itself: revisions then rise by a gap, so that none is
   * given twice.
   */
  readonly mayLack: boolean;
  /** Takes the place of all users and roles; null leaves them. */
  readonly auth: AuthState | null;
};

/** Changes the cluster's replication state. `wallMs` is the time of day that the change refers to. */
export type Replicate = { readonly kind: 'Replicate'; readonly change: ReplicationChange; readonly wallMs: number };

/**
 * Limits of all keys that begin with a prefix; null where there is none. Each is from 1 on. Many files name them one by one, and the
 * compiler finds few of these: for another limit, search for `writesPerSecond` and `writes_per_second`.
 */
export type PrefixLimit = {
  readonly prefix: Buffer;
  readonly keys: number | null;
  /** Of keys and values, without history. */
  readonly bytes: number | null;
  readonly writesPerSecond: number | null;
};

/**
 * Gives a prefix these limits in the place of those that it has. Members keep to them where writes enter, and not here: whatever is in
 * the log is carried out, so members need not count alike.
 */
export type SetLimit = { readonly kind: 'SetLimit' } & PrefixLimit;

export type Command =
  | Put
  | DeleteRange
  | Range
  | Txn
  | Compact
  | LeaseGrant
  | LeaseRevoke
  | LeaseExpire
  | LeaseCheckpoint
  | ChangeMembership
  | RaiseFormat
  | ChangeAuth
  | MarkCorrupt
  | NoteTime
  | Replay
  | Follow
  | Replicate
  | SetLimit;

export type CommandOf<Kind extends Command['kind']> = Extract<Command, { readonly kind: Kind }>;

/** The content of an entry. `origin` and `sequence` let the member that took the request find who waits for it. */
export type Proposal = {
  /** 48 bits that each process draws at random when it starts. */
  readonly origin: number;
  readonly sequence: number;
  /** Leader time when the entry was appended, no wall clock's; the store's own never goes back (`Store.timeMs`). */
  readonly timeMs: number;
  /** Makes the command take effect once: a second entry of the same key gets the first one's answer. */
  readonly idempotency: {
    readonly key: string;
    /** SHA-256 of the request, 32 bytes. */
    readonly fingerprint: Buffer;
  } | null;
  /**
   * The revision of users and roles at which the user was found to have the right to this command. A command is refused
   * when they have changed by the time it is applied. Absent where no user asked.
   */
  readonly authRevision?: number;
  /**
   * Who asked: a user, or in a cluster without users whom the client's certificate names. Absent where nobody is known, and where the
   * cluster speaks a format before `AUTHORS_FORMAT`.
   */
  readonly user?: string;
  readonly command: Command;
};

/** Who has made a change, and when. */
export type Authorship = {
  /** Null where a lease has ended, for which nobody asked. */
  readonly user: string | null;
  /** What the leader's wall clock showed, by the last time that was noted (see `NoteTime`); null where there was none yet. */
  readonly wallMs: number | null;
};

export type StoreErrorCode =
  | 'compacted'
  | 'future_revision'
  | 'key_not_found' // an absent key has no value or lease to keep
  | 'lease_not_found'
  | 'lease_exists'
  | 'duplicate_key' // one key written twice in one branch of a transaction
  | 'invalid_request'
  | 'too_large' // the reads of a write would answer too much
  | 'idempotency_key_reused' // the same key came with another request
  | 'too_many_idempotency_keys'
  | 'config_index_mismatch'
  | 'member_exists' // another member has the name, address or incarnation
  | 'member_not_found'
  | 'not_a_learner'
  | 'configuration_joint'
  | 'last_voter'
  | 'auth_refused' // a change of users and roles; the message is etcd's
  | 'auth_outdated' // users or roles have changed since the right was looked up
  | 'corrupt' // members hold different keys
  | 'follower' // the store follows another one, or does not follow the one that is replayed
  | 'revision_mismatch'; // the store is at another revision than whoever asks believes

export type Failed = { readonly kind: 'Failed'; readonly code: StoreErrorCode; readonly message: string };

export type PutResult = { readonly kind: 'Put'; readonly revision: number; readonly previous: KeyValue | null };
export type DeleteRangeResult = {
  readonly kind: 'DeleteRange';
  readonly revision: number;
  readonly deleted: number;
  readonly previous: readonly KeyValue[];
};
export type RangeResult = {
  readonly kind: 'Range';
  /** The store's revision when the range was read, whatever revision was asked for. */
  readonly revision: number;
  readonly items: readonly KeyValue[];
  /** How many keys are in the range, whatever the limit and the bounds on revisions (as etcd counts). */
  readonly count: number;
  readonly more: boolean;
};
export type TxnResult = {
  readonly kind: 'Txn';
  readonly revision: number;
  readonly succeeded: boolean;
  readonly results: readonly (PutResult | DeleteRangeResult | RangeResult | TxnResult)[];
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
  /** The id of the member that an AddLearner has added. */
  readonly id: number;
};
export type AuthResult = { readonly kind: 'Auth'; readonly revision: number; readonly authRevision: number };
/** The result of a MarkCorrupt: the members that it changed, in order. */
export type CorruptResult = { readonly kind: 'Corrupt'; readonly members: readonly number[] };
/** The result of a NoteTime: the revision of which the time is known now. */
export type TimeResult = { readonly kind: 'Time'; readonly revision: number };
/** The result of a Replay or Follow: the store's revision after it. */
export type FollowResult = { readonly kind: 'Follow'; readonly revision: number };
/** The result of a SetLimit. */
export type LimitResult = {
  readonly kind: 'Limit';
  readonly revision: number;
  /** Whether the prefix had limits before. */
  readonly hadLimit: boolean;
};
export type FormatResult = { readonly kind: 'Format'; readonly format: number };

export type Result =
  | PutResult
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
  | TimeResult
  | FollowResult
  | LimitResult
  | Failed;

/**
 * One member of the cluster. Ids count up from 1 and are never used again; name, address and incarnation are unique.
 * Name and incarnation are empty until somebody claims the member.
 */
export type MemberRecord = {
  readonly id: number;
  readonly name: string;
  readonly peerAddress: string;
  readonly incarnation: string;
};

/** Who belongs to the cluster. It is replicated, and nothing else decides this. */
export type Membership = {
  /** Index of the entry that made this membership; the founding's is 1. */
  readonly configIndex: number;
  readonly lastMemberId: number;
  /** Voters of both halves and learners, in order of id. */
  readonly members: readonly MemberRecord[];
  readonly voters: readonly number[];
  /** The old half of the voters while a joint change is under way, else null. */
  readonly leaving: readonly number[] | null;
};

export type KeyEvent = {
  readonly kind: 'Put' | 'Delete';
  /** The version that was put. For a delete its value is empty, and its version and createRevision are 0. */
  readonly item: KeyValue;
};

/** A committed entry, decoded at the door of the store. `proposal` is null for a leader's empty first entry and for leaving a joint configuration. */
export type CommittedEntry = {
  readonly index: number;
  readonly term: number;
  readonly isConfiguration: boolean;
  readonly proposal: Proposal | null;
};

export type Lease = {
  readonly id: LeaseId;
  /** The time to live that the lease was granted. */
  readonly ttlSeconds: number;
  /** Seconds left at the last checkpoint, or the granted ones when there was none. */
  readonly remainingSeconds: number;
  /** Index of the entry that granted the lease. */
  readonly epoch: number;
};

export type WatchOptions = Keys & {
  /** The first revision that is wanted, which may be in the future; 0 means from now. */
  readonly startRevision: number;
  readonly returnPrevious: boolean;
  readonly skipPuts?: boolean;
  readonly skipDeletes?: boolean;
};

/** `previous` is null where it was not asked for, where the key was absent before, and where it is compacted. */
export type WatchedEvent = KeyEvent & { readonly previous: KeyValue | null };

/**
 * The events of one revision that this watch wants, or with none a mark that everything through it was delivered. Those of a large
 * revision come in several batches, one right after the other.
 */
export type WatchBatch = {
  readonly revision: number;
  readonly events: readonly WatchedEvent[];
  /** The next batch has more events of the same revision. */
  readonly isContinued?: true;
};

/**
 * Delivers batches in order of revision, without a gap or a repeat. The consumer pulls: a slow one is served from
 * history, so that the memory held for it stays bounded. The watch ends with a `StoreError` of code `compacted` when
 * that history is gone.
 */
export interface Watch extends AsyncIterable<WatchBatch> {
  /** The store's revision when the watch was made. */
  readonly revision: number;
  /** Asks for a mark, which comes in its turn: after everything that happened before the call. */
  requestProgress(): void;
  /**
   * The next batch: at once where one is at hand, null after the last. One call at a time, and only by a consumer that
   * does not iterate.
   */
  next(): WatchBatch | null | Promise<WatchBatch | null>;
  /** Ends the iteration; a waiting `next` resolves as done. */
  close(): void;
}
