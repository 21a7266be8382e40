/** The HTTP API's types for a member's status, readiness and events. */
import type { ApiBootstrap, ApiMember } from './membership.ts';
import type { ApiReplication } from './replication.ts';

export type ParkedReason =
  'Starting' | 'NoData' | 'NotAMember' | 'Removed' | 'ForeignCluster' | 'Damaged' | 'NewerFormat' | 'Stopped';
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
  /** The range cache. `needed_bytes` is a capacity that holds the whole store, and is absent until that is measured. */
  cache?: { capacity_bytes: number; holds_store: boolean; needed_bytes?: number };
  /** Present if the data directory was deleted. The member still runs, but loses its data when it stops. */
  data_directory_deleted?: true;
  /**
   * The IDs of members whose keys differ from those of a quorum. The ID 0 means that no quorum agrees. The cluster
   * rejects writes while this list is not empty.
   */
  corrupt_members?: number[];
  /** Whether authentication is enabled. */
  auth_enabled?: boolean;
  /** Changes whenever a user or a role changes, or authentication is enabled or disabled. */
  auth_revision?: number;
  /** Present if the cluster has users. */
  has_users?: true;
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
  /** The member's own TLS certificates. Absent without TLS. */
  certificates?: {
    use: 'peer' | 'client';
    /** When the certificate in use expires. */
    not_after_ms: number;
    /** Why one of the TLS files on disk is not in use. */
    problem?: string;
    /** Names a certificate that stays valid, because only another CA's revocation list has its serial number. */
    warning?: string;
  }[];
  uptime_seconds: number;
};

export type ApiVersion = { etcdserver: string; etcdcluster: string; quorate: string };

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
