/**
 * The HTTP API in types: what docs/reference/http-api.md says in prose. Revisions and indexes are JSON numbers (below 2^53),
 * lease ids decimal strings (int64). A key or value that is not UTF-8 text comes, and may be sent, as
 * `key_base64` / `value_base64` in place of `key` / `value`.
 *
 * Which of them some paths take and answer (KEY is percent-encoded, `/` as `%2F` or as it is):
 *
 *   GET PUT DELETE /v1/kv/KEY    raw value; a key that a path cannot carry (not UTF-8, `.`, `..`): /v1/kv?key_base64=
 *   GET /v1/kv, GET /v1/watch    take prefix_base64, from_base64, key_base64 in place of prefix, from, key
 *   GET /v1/kv/KEY answers with the headers of `apiHeaders` below
 *   POST /v1/leases              ApiLeaseGrant -> ApiLeaseAnswer
 *   GET /v1/leases               -> ApiLeases
 *   GET /v1/leases/ID?keys=true  -> ApiLeaseStatus
 *   POST /v1/leases/ID/keepalive -> ApiKeepAliveAnswer
 *   DELETE /v1/leases/ID         -> ApiLeaseRevokeAnswer
 *   POST /v1/compact             ApiCompact -> ApiCompactAnswer
 *   GET /v1/hash?revision=N      -> ApiHash
 *   GET /v1/revision?at=TIME     -> ApiRevisionAt
 *   GET /v1/history?key=KEY      -> ApiHistory
 *   GET /readyz?verbose          -> ApiReadiness
 *
 * `?timeout=` is a number of seconds with an optional fraction, everywhere.
 */

/**
 * The headers of answers whose bodies are raw: `GET /v1/log` has `clusterId`, and `GET /v1/kv/KEY` the others, of which
 * `revision` is the store's and the rest are the key's.
 */
export const apiHeaders = {
  revision: 'x-quorate-revision',
  createRevision: 'x-quorate-create-revision',
  version: 'x-quorate-version',
  /** Absent when the key has no lease. */
  lease: 'x-quorate-lease',
  clusterId: 'x-quorate-cluster-id',
} as const;

export type ApiKeyValue = {
  key?: string;
  key_base64?: string;
  value?: string;
  value_base64?: string;
  create_revision: number;
  mod_revision: number;
  version: number;
  /** Absent when the key has no lease. */
  lease?: string;
};

export type ApiPutAnswer = { revision: number; previous?: ApiKeyValue };
export type ApiDeleteAnswer = { revision: number; deleted: number; previous?: ApiKeyValue[] };
export type ApiRangeAnswer = {
  revision: number;
  items: ApiKeyValue[];
  count: number;
  more: boolean;
  /** Position of the next page and revision of the first: give it back as `?cursor=`. */
  cursor?: string;
};

/** The revision at a time of RFC 3339. */
export type ApiRevisionAt = {
  revision: number;
  /** When the store was noted to have this revision: at most ten seconds of writing before the time asked for. */
  time: string;
  /** Only where the cluster's clock was set back, and showed that time more than once: the revision at the first. */
  first_revision?: number;
};

/** Changes of a key, newest first. */
export type ApiHistory = {
  revision: number;
  changes: ApiKeyChange[];
  /** Where the next page begins: give it back as `?cursor=`. Absent with the oldest change that is known. */
  cursor?: string;
};

export type ApiKeyChange = {
  type: 'put' | 'delete';
  item: ApiKeyValue;
  /** Who made the change. Absent where that is not known. */
  user?: string;
  /** The key was deleted because its lease had ended. */
  lease_ended?: true;
  /** When, by the clock of the leader. */
  time?: string;
  /** In place of `time` where only this is known: it was before that. */
  before?: string;
};

/** The keys of a comparison or an operation: `range_end` or `prefix: true` widens it from one key to many. */
export type ApiKeys = {
  key?: string;
  key_base64?: string;
  range_end?: string;
  range_end_base64?: string;
  prefix?: boolean;
};

/** A comparison with exactly one of the targets. `exists: true` is short for "create_revision is not 0". */
export type ApiCompare = ApiKeys & {
  comparison?: '=' | '!=' | '>' | '<';
  value?: string;
  value_base64?: string;
  create_revision?: number;
  mod_revision?: number;
  version?: number;
  lease?: string;
  exists?: boolean;
};

export type ApiOperation =
  | { put: ApiKeys & { value?: string; value_base64?: string; lease?: string; prev?: boolean } }
  | { delete: ApiKeys & { prev?: boolean } }
  | { get: ApiKeys & { limit?: number; keys_only?: boolean; count_only?: boolean } }
  | { txn: ApiTxn };

export type ApiTxn = { if?: ApiCompare[]; then?: ApiOperation[]; else?: ApiOperation[] };

export type ApiTxnAnswer = {
  revision: number;
  succeeded: boolean;
  results: ({ put: ApiPutAnswer } | { delete: ApiDeleteAnswer } | { get: ApiRangeAnswer } | { txn: ApiTxnAnswer })[];
};

/** Data of a Server-Sent Event named `events`; its `id:` is the revision. All events of a revision come together. */
export type ApiWatchEvents = {
  revision: number;
  events: { type: 'put' | 'delete'; item: ApiKeyValue; previous?: ApiKeyValue }[];
};
/**
 * Event named `progress`: everything through `revision` has been delivered. Sent on start and when quiet; its `id:` is
 * the revision too. With `Last-Event-ID: R` a watch goes on at revision R + 1.
 * A watch that cannot go on ends with an event named `failure` whose data is an ApiErrorBody (`compacted`, `stopping`, ...).
 */
export type ApiWatchProgress = { revision: number };

/** A request for a lease; without `id` the member chooses one. */
export type ApiLeaseGrant = { id?: string; ttl_seconds: number };
export type ApiKeepAliveAnswer = { id: string; ttl_seconds: number };
export type ApiLeaseRevokeAnswer = { revision: number };
export type ApiCompact = { revision: number };
export type ApiCompactAnswer = { revision: number; compacted_revision: number };
/** The hash of all keys at a revision, which a quorum of the members has. */
export type ApiHash = { revision: number; hash: string };

export type ApiLeaseAnswer = { id: string; ttl_seconds: number; revision: number };
export type ApiLeaseStatus = {
  id: string;
  ttl_seconds: number;
  remaining_seconds: number;
  keys?: string[];
  /** Keys that are not UTF-8. */
  keys_base64?: string[];
};
export type ApiLeases = { leases: { id: string; ttl_seconds: number }[] };

export type ApiMember = {
  id: number;
  name: string;
  peer_address: string;
  incarnation: string;
  role: 'Voter' | 'Learner';
  /** The member's address for clients, known once it has connected. */
  client_url?: string;
};

export type ApiCluster = {
  cluster_id: string;
  config_index: number;
  members: ApiMember[];
  /** While a joint change is under way: ids of the old half, and of the new one. Both vote, and many belong to both. */
  leaving?: number[];
  entering?: number[];
};

export type ParkedReason =
  | 'Starting'
  | 'NoData'
  | 'NotAMember'
  | 'Removed'
  | 'ForeignCluster'
  | 'Damaged'
  | 'NewerFormat'
  | 'Stopped';
export type ApiMemberState = 'Parked' | 'Joining' | 'Member';
export type ApiRole = 'Leader' | 'Follower' | 'Candidate' | 'PreCandidate' | 'Learner';

/** `GET /v1/status`: this member's own view, answered in every state. */
export type ApiStatus = {
  name: string;
  incarnation: string;
  peer_address: string;
  client_url: string;
  version: string;
  /** The highest format that this member's build speaks. */
  format: number;
  /** The format that the cluster speaks: it rises when all members can, and older builds then stop. */
  cluster_format?: number;
  state: ApiMemberState;
  /** Why a member is parked; `message` is a sentence that says what to do. */
  reason?: ParkedReason;
  message?: string;
  /** Accepted founding record's cluster id, also before the cluster has formed. */
  cluster_id?: string;
  /**
   * The record that the cluster was founded with, so that a forming that broke off half way goes on with exactly this
   * one.
   */
  founding?: ApiBootstrap;
  /**
   * The members that a parked member was told to form with, by `NAME=CLIENT_URL`, itself too, sorted. All must agree on
   * them.
   */
  initial_cluster?: string[];
  member_id?: number;
  role?: ApiRole;
  term?: number;
  leader?: number;
  commit?: number;
  applied?: number;
  last_index?: number;
  /** The term of the entry at last_index: of two logs the one with the higher term is more advanced, else the longer (Raft paper 5.4.1). */
  last_term?: number;
  first_index?: number;
  config_index?: number;
  revision?: number;
  compacted_revision?: number;
  db_size_bytes?: number;
  log_size_bytes?: number;
  members?: ApiMember[];
  /** The old half and the new one during a joint change, as in `ApiCluster`. */
  leaving?: number[];
  entering?: number[];
  /** True when stopping this member now would leave the cluster without a quorum. Null when it cannot know. */
  quorum_critical?: boolean | null;
  /** Free and whole size of the file system with the member's data; absent where it cannot be measured. */
  disk_free_bytes?: number;
  disk_size_bytes?: number;
  /** True while free space is below the low-water mark and growth is refused. */
  no_space?: boolean;
  /**
   * Ids of members whose keys differ from those of a quorum, 0 when no quorum tells whose are wrong: writes are
   * refused.
   */
  corrupt_members?: number[];
  /** Whether every call on keys needs a user. */
  auth_enabled?: boolean;
  /** The id of the cluster that this one follows: it takes no writes of others meanwhile. Absent where it follows none. */
  following?: string;
  replication?: ApiReplication;
  /** What the leader knows of each peer; absent elsewhere. */
  peers?: {
    id: number;
    match: number;
    state: 'Probe' | 'Replicate' | 'Snapshot';
    last_contact_ms: number | null;
    round_trip_ms: number | null;
  }[];
  uptime_seconds: number;
};

export type ApiFounder = { id: number; name: string; peer_address: string; incarnation: string };
export type ApiBootstrap = {
  cluster_id: string;
  founders: ApiFounder[];
  /** A file that each founder can read, or an http(s) URL; in answers a URL has lost its query. */
  snapshot_path?: string;
  /** SHA-256 of that file. Answers always have it: send the first founder's answer to the others. */
  snapshot_sha256?: string;
  /** Starts the cluster as an empty standby that refuses writes. Members must support data format 6. */
  standby?: true;
};
export type ApiAddMember = { name: string; peer_address: string; incarnation: string; expected_config_index?: number };
export type ApiAddMemberAnswer = { id: number; config_index: number };
export type ApiExpected = { expected_config_index?: number };
export type ApiConfigAnswer = { config_index: number };
export type ApiReplaceVoters = { voters: number[]; expected_config_index?: number };
export type ApiJoin = {
  cluster_id: string;
  member_id: number;
  incarnation: string;
  peers: { id: number; peer_address: string; incarnation: string }[];
};
export type ApiTransfer = { to?: number };
export type ApiTransferAnswer = { leader: number };
export type ApiRecover = { cluster_id: string; nonce: string };
/**
 * Body of `POST /v1/follow`. `source` is the id of the cluster to follow, null to follow none. At another `revision` of the store
 * nothing is done; null: at any. With `may_lack`, a cluster that goes on by itself raises its revisions by 10^12. `auth` takes the place of
 * all users and roles; at any revision it does so only in a cluster that follows this source already.
 */
export type ApiFollow = {
  source: string | null;
  revision: number | null;
  may_lack?: boolean | undefined;
  auth?: ApiUsers | null | undefined;
};
/** Users and roles as a store keeps them, keys in base64. */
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
/** Which cluster this one follows, if any, and how far it has come. */
export type ApiFollowed = {
  source: string | null;
  revision: number;
  compacted_revision: number;
  auth_revision: number;
  replication?: ApiReplication;
};
/** A cluster's role in replication between clusters. Absent if `quorate follow` 0.2 or later has never changed it. */
export type ApiReplication = {
  state: 'Primary' | 'AwaitingSource' | 'Copying' | 'Following' | 'Unverified' | 'Diverged' | 'Promoted' | 'Fenced';
  /** False while the keys may be a state that the source never had. */
  complete: boolean;
  /** The number of the current follower session. */
  epoch: number;
  /** When the follower last reported, in RFC 3339. */
  active_at?: string;
  /** The follower's last error, until replication makes progress again. */
  problem?: string;
  /** The revision and the time at which the standby last equaled its source. */
  synced?: { revision: number; time: string };
  /** Why the state is `Diverged`. */
  reason?: string;
  /** The cluster's promotion. `last_revision` is the source's last revision that it has in full, or null if unknown. */
  promotion?: { source: string; last_revision: number | null; auth_revision: number; forced: boolean; epoch: number };
};
/** Body of `POST /v1/replication`, which is meant for `quorate follow`. */
export type ApiReplicationChange =
  | { kind: 'Attach'; source: string; epoch: number }
  | { kind: 'Heartbeat'; epoch: number }
  | { kind: 'Resume'; epoch: number }
  | { kind: 'Synced'; epoch: number; revision: number; age_ms: number }
  | { kind: 'Diverge'; epoch: number; reason: string }
  | { kind: 'SetUsers'; epoch: number; previous: number; auth: ApiUsers }
  | { kind: 'StageDeletes'; epoch: number; revision: number; keys: string[] }
  | { kind: 'Promote'; epoch: number; revision: number }
  | { kind: 'Report'; problem: string }
  | { kind: 'FailOver'; source: string | null; incomplete: boolean }
  | { kind: 'Fence'; cluster: string; successor: string; attempt: number }
  | { kind: 'Unfence'; successor: string; attempt: number };
export type ApiReplayAnswer = { revision: number };

/** The limits of a prefix; one that is left out is none. */
export type ApiPrefixLimits = { keys?: number; bytes?: number; writes_per_second?: number };
/** A prefix with its limits, and what there is below it: null until the member that was asked has counted it. */
export type ApiLimitedPrefix = ApiPrefixLimits & {
  prefix?: string;
  prefix_base64?: string;
  usage: { keys: number; bytes: number } | null;
};
export type ApiLimitedPrefixes = { limits: ApiLimitedPrefix[] };
/** Whether the prefix had limits before. */
export type ApiLimitAnswer = { had_limit: boolean };

export type ApiVersion = { etcdserver: string; etcdcluster: string; quorate: string };

/** The answer of join and recover. */
export type ApiOk = { ok: true };

/** Data of an event named `cluster` of `GET /v1/events`, sent several times a second: every member as the answering one sees it. */
export type ApiClusterView = { time_ms: number; members: ApiMemberView[] };
export type ApiMemberView = {
  /** The member's id; absent while it belongs to no cluster. */
  id?: number;
  name: string;
  client_url?: string;
  /** Whether this is the member that answers. */
  is_self: boolean;
  /** The newest status that is known; absent before the first, and beside an `error`. */
  status?: ApiStatus;
  /** Why there is no status. */
  error?: string;
};

/** Data of an event named `member` of `GET /v1/events`: what happened to the answering member. */
export type ApiMemberEvent = { time_ms: number } & (
  | { kind: 'StateChanged'; state: ApiMemberState; reason?: ParkedReason }
  | { kind: 'RoleChanged'; role: string; term: number; leader: number }
  | { kind: 'ElectionStarted'; term: number; reason: string }
  | { kind: 'MembershipChanged'; config_index: number; voters: number[]; members: number[] }
);

export type ApiReadiness = { ready: boolean; checks: { name: string; ok: boolean; message?: string }[] };

/** Every error of the API, whatever its status. */
export type ApiErrorBody = {
  error: {
    code: ApiErrorCode;
    message: string;
    leader?: number;
    leader_url?: string;
    revision?: number;
    compacted_revision?: number;
    /** With `entries_gone`: the first entry of the log that the member still has. */
    first_index?: number;
  };
};

export type ApiErrorCode =
  // 400
  | 'invalid_request'
  | 'duplicate_key'
  | 'future_revision'
  // 401, 403
  | 'unauthenticated'
  | 'permission_denied'
  // 404
  | 'key_not_found'
  | 'lease_not_found'
  | 'member_not_found'
  | 'not_found'
  // 405
  | 'method_not_allowed'
  // 409
  | 'lease_exists'
  | 'member_exists'
  | 'config_index_mismatch'
  | 'configuration_pending'
  | 'configuration_joint'
  | 'not_a_learner'
  | 'learner_not_in_sync'
  | 'last_voter'
  | 'quorum_at_risk'
  | 'auth_refused'
  | 'auth_outdated'
  | 'grant_conflict'
  | 'transfer_failed'
  | 'not_parked'
  | 'follower'
  | 'revision_mismatch'
  | 'limit_reached'
  // 410
  | 'compacted'
  | 'entries_gone'
  // 412
  | 'precondition_failed'
  // 413
  | 'too_large'
  // 421
  | 'not_leader'
  // 422
  | 'idempotency_key_reused'
  // 429
  | 'overloaded'
  | 'too_many_idempotency_keys'
  | 'rate_limited'
  // 500
  | 'internal'
  | 'corrupt'
  // 503
  | 'no_leader'
  | 'not_ready'
  | 'parked'
  | 'stopping'
  // 504: the outcome is unknown; a retry is safe only with an Idempotency-Key
  | 'timeout'
  | 'outcome_unknown'
  // 507
  | 'no_space';
