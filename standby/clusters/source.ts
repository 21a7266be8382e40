/** The cluster that a standby follows: an etcd or another Quorate cluster. grpc/ implements this interface. */
import type { ApiFollowed, ApiUsers } from '../../client/api/replication.ts';
import type { KeyEvent, KeyValue, LeaseId } from '../../node/store/types.ts';
import type { ClusterAdmin } from './cluster.ts';

export type AuthStatus = { readonly revision: number; readonly isEnabled: boolean };

export type SourceRole = Pick<ApiFollowed, 'source' | 'replication'>;

export type Source = {
  /** Connects to the first endpoint that responds. @throws SourceUnavailable, FollowError */
  connect(): Promise<SourceConnection>;
  /** Whether any member responds, even if it has no leader or refuses the request. @throws SourceUnavailable */
  responds(): Promise<boolean>;
  /** The source's HTTP API. Use it only if `isQuorate` is true. */
  readonly admin: ClusterAdmin;
  /** Whether the source authenticates this process by a client certificate. */
  readonly usesClientCertificate: boolean;
};

/**
 * One connection to one member. It never reconnects, because the next server may have a different history under the
 * same cluster ID, for example after an etcd restore. Every method can throw SourceUnavailable or FollowError. etcd's
 * lease IDs can be negative.
 */
export type SourceConnection = {
  /** The cluster ID and the current revision, read linearizably. */
  position(): Promise<{ readonly clusterId: string; readonly revision: number }>;
  isQuorate(): Promise<boolean>;
  /**
   * The replication state of a Quorate source, read linearizably and without its admin token. Null if the address does
   * not serve the HTTP API.
   */
  role(): Promise<SourceRole | null>;
  /** Whether the source is known to be a fenced Quorate cluster. Unlike `role`, this needs only gRPC. */
  isFenced(): Promise<boolean>;
  /** When the server process started, as opaque text. Null if the server does not report it. */
  startTime(): Promise<string | null>;
  authStatus(): Promise<AuthStatus>;
  /** Ends when the signal is aborted. @throws SourceCompacted */
  watch(fromRevision: number, signal: AbortSignal): AsyncIterable<SourceBatch>;
  /** Returns fewer keys than the limit if they are large. @throws SourceCompacted */
  range(request: RangeRequest): Promise<{ readonly items: readonly KeyValue[]; readonly hasMore: boolean }>;
  leases(): Promise<readonly LeaseId[]>;
  /** The granted TTL, or null if the lease has ended. */
  ttlSecondsOf(id: LeaseId): Promise<number | null>;
  withSnapshot<T>(use: (snapshot: SourceSnapshot) => Promise<T>, signal: AbortSignal): Promise<T>;
  /** The member IDs of the active CORRUPT alarms. */
  corruptAlarms(): Promise<readonly bigint[]>;
  setCorruptAlarm(memberId: bigint, isActive: boolean): Promise<void>;
  close(): void;
};

/** Events in revision order. If `isContinued` is true, the last revision may continue in the next batch. */
export type SourceBatch = { readonly events: readonly KeyEvent[]; readonly isContinued: boolean };

export type RangeRequest = {
  readonly from: Buffer;
  /** The exclusive end of the range; null for no upper bound. */
  readonly to: Buffer | null;
  readonly revision: number;
  readonly limit: number;
  readonly keysOnly: boolean;
};

export type GrantedLease = { readonly id: LeaseId; readonly ttlSeconds: number };

export type SourceSnapshot = {
  readonly compactedRevision: number;
  /** The users and roles. They are read from a snapshot because no API returns the password hashes. */
  users(): Promise<ApiUsers>;
  leases(): AsyncIterable<readonly GrantedLease[]>;
  /** The uncompacted history, in revision order. An event with an empty key only advances the revision. */
  events(): AsyncIterable<readonly KeyEvent[]>;
};
