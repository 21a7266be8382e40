/**
 * The types of the HTTP API that docs/reference/http-api.md describes. Revisions and indexes are JSON numbers below
 * 2^53, and lease IDs are decimal strings (int64). A key or value that is not UTF-8 is returned, and can be sent, as
 * `key_base64` / `value_base64` instead of `key` / `value`.
 *
 * The request and response types of some paths (KEY is percent-encoded; `/` can be literal or `%2F`):
 *
 *   GET PUT DELETE /v1/kv/KEY    raw value; for keys unfit for a path (not UTF-8, `.`, `..`): /v1/kv?key_base64=
 *   GET /v1/kv, GET /v1/watch    accept prefix_base64, from_base64, key_base64 instead of prefix, from, key
 *   GET /v1/kv/KEY               returns the headers in `apiHeaders`
 *   POST /v1/leases              ApiLeaseGrant -> ApiLeaseResponse
 *   GET /v1/leases               -> ApiLeases
 *   GET /v1/leases/ID?keys=true  -> ApiLeaseStatus
 *   POST /v1/leases/ID/keepalive -> ApiKeepAliveResponse
 *   DELETE /v1/leases/ID         -> ApiLeaseRevokeResponse
 *   POST /v1/compact             ApiCompact -> ApiCompactResponse
 *   GET /v1/hash?revision=N      -> ApiHash
 *   GET /v1/top                  -> ApiTop
 *   DELETE /v1/top?client=A      -> ApiDisconnected
 *   GET /v1/revision?at=TIME     -> ApiRevisionAt
 *   GET /v1/history?key=KEY      -> ApiHistory
 *   GET /readyz?verbose          -> ApiReadiness
 *
 * `?timeout=` is always a number of seconds, with an optional fraction.
 */

/**
 * The headers of responses with raw bodies. `GET /v1/log` returns `clusterId`, and `GET /v1/kv/KEY` returns the others.
 * `revision` is the store's revision, not the key's.
 */
export const apiHeaders = {
  revision: 'x-quorate-revision',
  createRevision: 'x-quorate-create-revision',
  version: 'x-quorate-version',
  /** Absent when the key has no lease. */
  lease: 'x-quorate-lease',
  clusterId: 'x-quorate-cluster-id',
  lineage: 'x-quorate-lineage',
  /**
   * On ranges and watches: the cluster's ID, its ID in the etcd API and, on a standby and after a switchover, its
   * source's ID in the etcd API. They are separated by spaces.
   */
  history: 'x-quorate-history',
} as const;

/** The request header with a random ID for `GET /v1/uploads`, which is new for each attempt. */
export const UPLOAD_HEADER = 'x-quorate-upload';

/** The requested uploads that the member is serving, and the time since their last bytes arrived. */
export type ApiUploads = { uploads: { id: string; idle_ms: number }[] };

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

export type ApiPutResponse = { revision: number; previous?: ApiKeyValue };
export type ApiDeleteResponse = { revision: number; deleted: number; previous?: ApiKeyValue[] };
export type ApiRangeResponse = {
  revision: number;
  items: ApiKeyValue[];
  count: number;
  more: boolean;
  /** Encodes the position of the next page and the revision of the first. Pass it as `?cursor=`. */
  cursor?: string;
};

/** The revision at an RFC 3339 time. */
export type ApiRevisionAt = {
  revision: number;
  /** When this revision was recorded. At most ten seconds of writes lie between it and the requested time. */
  time: string;
  /**
   * If the cluster's clock was set back, the requested time may have occurred more than once. This field is then the
   * revision at the first occurrence, and is absent otherwise.
   */
  first_revision?: number;
};

/** Changes of a key, newest first. */
export type ApiHistory = {
  revision: number;
  changes: ApiKeyChange[];
  /** The start of the next page. Pass it as `?cursor=`. Absent on the last page. */
  cursor?: string;
};

export type ApiKeyChange = {
  type: 'put' | 'delete';
  item: ApiKeyValue;
  /** The user who made the change. Absent if unknown. */
  user?: string;
  /** The key was deleted because its lease ended. */
  lease_ended?: true;
  /** The time of the change according to the leader's clock. */
  time?: string;
  /** An upper bound on the time of the change. Replaces `time` if the exact time is unknown. */
  before?: string;
};

/** The keys of a comparison or operation. `range_end` or `prefix: true` selects a range instead of one key. */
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

export type ApiTxnResponse = {
  revision: number;
  succeeded: boolean;
  results: (
    | { put: ApiPutResponse }
    | { delete: ApiDeleteResponse }
    | { get: ApiRangeResponse }
    | { txn: ApiTxnResponse }
  )[];
};

/**
 * The data of the Server-Sent Event `events`, whose `id:` is the revision. All events of a revision arrive together.
 */
export type ApiWatchEvents = {
  revision: number;
  events: { type: 'put' | 'delete'; item: ApiKeyValue; previous?: ApiKeyValue }[];
};
/**
 * The event `progress`: all events up to `revision` have been delivered. It is sent at the start and when the watch is
 * idle, and its `id:` is also the revision. With `Last-Event-ID: R`, a watch resumes at revision R + 1. A watch that
 * cannot continue ends with the event `failure`, whose data is an ApiErrorBody (`compacted`, `stopping`, ...).
 */
export type ApiWatchProgress = { revision: number };

/** A lease request. Without `id`, the member chooses one. */
export type ApiLeaseGrant = { id?: string; ttl_seconds: number };
export type ApiKeepAliveResponse = { id: string; ttl_seconds: number };
export type ApiLeaseRevokeResponse = { revision: number };
export type ApiCompact = { revision: number };
export type ApiCompactResponse = { revision: number; compacted_revision: number };
/** The hash of all keys at a revision, as agreed by a quorum. */
export type ApiHash = { revision: number; hash: string };

export type ApiLeaseResponse = { id: string; ttl_seconds: number; revision: number };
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
  /** The hexadecimal ID that the etcd API shows, if it differs from `id`. */
  etcd_id?: string;
  name: string;
  peer_address: string;
  incarnation: string;
  role: 'Voter' | 'Learner';
  /** The member's client URL, known once it has connected. */
  client_url?: string;
};

export type ApiCluster = {
  cluster_id: string;
  /** The ID that the etcd API shows, if the cluster was imported from etcd. */
  etcd_cluster_id?: string;
  config_index: number;
  members: ApiMember[];
  /** During joint consensus: the IDs of the old and the new voter set. Both sets vote, and they usually overlap. */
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

/** `GET /v1/status`: this member's local view, available in every state. */
export type ApiStatus = {
  name: string;
  incarnation: string;
  peer_address: string;
  client_url: string;
  version: string;
  /** The highest data format that this member supports. */
  format: number;
  /**
   * The data format that the cluster uses. It is raised once all members support a newer format. Versions of Quorate
   * without that format then refuse to run.
   */
  cluster_format?: number;
  state: ApiMemberState;
  /**
   * Why the state is `Parked` (the member is alive, but does not participate in a cluster). `message` says what to do.
   */
  reason?: ParkedReason;
  message?: string;
  /** The cluster ID from the accepted bootstrap record, available even before the bootstrap completes. */
  cluster_id?: string;
  /** The bootstrap record of the cluster, so that an interrupted bootstrap resumes with the same record. */
  founding?: ApiBootstrap;
  /**
   * The `--initial-cluster` of a parked member, as sorted `NAME=CLIENT_URL` strings that include the member itself. All
   * members must have the same list.
   */
  initial_cluster?: string[];
  member_id?: number;
  role?: ApiRole;
  term?: number;
  leader?: number;
  commit?: number;
  applied?: number;
  last_index?: number;
  /**
   * The term of the entry at last_index. The log with the higher last term is more up to date, or the longer one if the
   * terms are equal (Raft paper 5.4.1).
   */
  last_term?: number;
  first_index?: number;
  config_index?: number;
  revision?: number;
  compacted_revision?: number;
  db_size_bytes?: number;
  log_size_bytes?: number;
  members?: ApiMember[];
  /** The old and the new voter set during joint consensus, as in `ApiCluster`. */
  leaving?: number[];
  entering?: number[];
  /** True if stopping this member now would lose quorum. Null if the member cannot tell. */
  quorum_critical?: boolean | null;
  /** The free and total size of the file system of the data directory. Absent if it cannot be measured. */
  disk_free_bytes?: number;
  disk_size_bytes?: number;
  /** True while free space is below the low-water mark and writes that grow the store are rejected. */
  no_space?: boolean;
  /** Present if the member has a backend quota (`--quota-backend-bytes`). */
  backend_quota?: { limit_bytes: number; used_bytes: number };
  /** Present if the data directory was deleted. The member still runs, but loses its data when it stops. */
  data_directory_deleted?: true;
  /**
   * The IDs of members whose keys differ from those of a quorum. The ID 0 means that no quorum agrees. The cluster
   * rejects writes while this list is not empty.
   */
  corrupt_members?: number[];
  /** Whether authentication is enabled. */
  auth_enabled?: boolean;
  /** The ID of the source cluster if this cluster is a standby, which rejects client writes. Absent otherwise. */
  following?: string;
  replication?: ApiReplication;
  /** The replication progress of each peer. Present only on the leader. */
  peers?: {
    id: number;
    match: number;
    state: 'Probe' | 'Replicate' | 'Snapshot';
    last_contact_ms: number | null;
    round_trip_ms: number | null;
  }[];
  uptime_seconds: number;
};

export type ApiInitialMember = { id: number; name: string; peer_address: string; incarnation: string };
export type ApiBootstrap = {
  cluster_id: string;
  founders: ApiInitialMember[];
  /** A file that every initial member can read, or an HTTP(S) URL. Responses omit the URL's query. */
  snapshot_path?: string;
  /**
   * The SHA-256 of the snapshot. The first member returns it in its response. Send that response to the other members,
   * so that they reject a different snapshot.
   */
  snapshot_sha256?: string;
  /**
   * The current Unix time in milliseconds, the same for all members. It determines the first revision, so that a
   * repeated restore reuses none. Members must run 0.4.0 or later.
   */
  restored_at_ms?: number;
  /** Starts the cluster as an empty standby that refuses writes. Members must support data format 6. */
  standby?: true;
};
export type ApiAddMember = { name: string; peer_address: string; incarnation: string; expected_config_index?: number };
export type ApiAddMemberResponse = { id: number; config_index: number };
export type ApiExpected = { expected_config_index?: number };
export type ApiConfigResponse = { config_index: number };
export type ApiReplaceVoters = { voters: number[]; expected_config_index?: number };
export type ApiJoin = {
  cluster_id: string;
  member_id: number;
  incarnation: string;
  peers: { id: number; peer_address: string; incarnation: string }[];
};
export type ApiTransfer = { to?: number };
export type ApiTransferResponse = { leader: number };
export type ApiRecover = { cluster_id: string; nonce: string };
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
  /** A hash of the users and roles. Absent if the cluster has never had any, and before release 0.6.0. */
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
  /** When the `quorate follow` process last reported, in RFC 3339. */
  active_at?: string;
  /** The last error of the `quorate follow` process. It is cleared when replication makes progress again. */
  problem?: string;
  /** Identifies the source's server process whose history `quorate follow` last verified, or an approved failback. */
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

/** The quota of a prefix. An omitted limit means unlimited. */
export type ApiPrefixLimits = { keys?: number; bytes?: number; writes_per_second?: number };
/** A prefix with its quota and usage. The usage is null until the responding member has counted it. */
export type ApiLimitedPrefix = ApiPrefixLimits & {
  prefix?: string;
  prefix_base64?: string;
  usage: { keys: number; bytes: number } | null;
};
export type ApiLimitedPrefixes = { limits: ApiLimitedPrefix[] };
/** Whether the prefix previously had a quota. */
export type ApiLimitResponse = { had_limit: boolean };

export type ApiVersion = { etcdserver: string; etcdcluster: string; quorate: string };

/** The response to join and recover. */
export type ApiOk = { ok: true };

/**
 * The data of the event `cluster` of `GET /v1/events`, sent several times per second: all members as seen by the
 * responding member.
 */
export type ApiClusterView = { time_ms: number; members: ApiMemberView[] };
export type ApiMemberView = {
  /** The member's ID. Absent while it belongs to no cluster. */
  id?: number;
  name: string;
  client_url?: string;
  /** Whether this is the responding member. */
  is_self: boolean;
  /** The latest known status. Absent before the first one arrives, and when `error` is set. */
  status?: ApiStatus;
  /** Why there is no status. */
  error?: string;
  /** Set with `error` if the member is reachable, but denies access to its status. */
  is_denied?: true;
};

/** The data of the event `member` of `GET /v1/events`: an event on the responding member. */
export type ApiMemberEvent = { time_ms: number } & (
  | { kind: 'StateChanged'; state: ApiMemberState; reason?: ParkedReason }
  | { kind: 'RoleChanged'; role: string; term: number; leader: number }
  | { kind: 'ElectionStarted'; term: number; reason: string }
  | {
      kind: 'MembershipChanged';
      config_index: number;
      voters: number[];
      members: number[];
      /** The names of `members`, in the same order. */
      names?: string[];
    }
);

export type ApiReadiness = { ready: boolean; checks: { name: string; ok: boolean; message?: string }[] };

/** The body of every error response. */
export type ApiErrorBody = {
  error: {
    code: ApiErrorCode;
    message: string;
    leader?: number;
    leader_url?: string;
    revision?: number;
    compacted_revision?: number;
    /** With `entries_gone`: the first log index that the member still has. */
    first_index?: number;
    /** With `permission_denied` for a write: the user's roles allow no write on any key. */
    is_user_read_only?: true;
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

/** The totals of one measurement. */
export type ApiLoad = { requests: number; rows_scanned: number; request_bytes: number; response_bytes: number };

/** Keys for display: truncated, with invisible characters, backslashes and invalid UTF-8 shown as `\xNN`. */
export type ApiShownRange = { key: string | null; range_end: string | null };

/** `client` is the IP address and port of a connection. */
export type ApiCaller = { client: string; user: string | null };

export type ApiTopRequest = ApiCaller &
  ApiShownRange &
  Omit<ApiLoad, 'requests'> & { method: string; duration_ms: number; queued_ms: number };

/** One of a member's limits. `used` and `capacity` are null if it has no single total. */
export type ApiLimitUsage = {
  name: string;
  unit: 'bytes' | 'count';
  used: number | null;
  capacity: number | null;
  /** Since the member started. */
  refusals: number;
  last_refused_client: string | null;
  remedy: string;
};

/** One member's load. Each list starts with its heaviest, oldest or most lagging item. */
export type ApiTop = {
  /** The actual duration of the measurement. */
  seconds: number;
  connections: number;
  memory_bytes: number;
  memory_budget_bytes: number;
  /** Absent before 0.4.0. */
  limits?: ApiLimitUsage[];
  hosts: (ApiLoad & { host: string; connections: number; memory_bytes: number })[];
  clients: (ApiCaller & ApiLoad & { open_requests: number; memory_bytes: number })[];
  prefixes: (ApiLoad & { prefix: string })[];
  running_requests: ApiTopRequest[];
  lagging_watches: (ApiCaller & ApiShownRange & { revisions_behind: number })[];
};

export type ApiDisconnected = { disconnected: number };
