/** Size, concurrency and time limits of the API. */
import { MAX_PAGE_ITEMS } from '../../../client/api/keys.ts';
import { LIMITS } from '../../admission/limit-table.ts';

export type ApiLimits = {
  /** Maximum size of one value, and of all keys and values in a transaction. */
  readonly maxRequestBytes: number;
  /**
   * Maximum number of operations in a transaction, as in etcd. It applies separately to the compares and to each
   * branch. A branch includes its nested operations.
   */
  readonly maxTxnOperations: number;
  /** Maximum size of a JSON body. Larger than `maxRequestBytes` to allow for base64 and escapes. */
  readonly maxJsonBytes: number;
  readonly maxRequestsInFlight: number;
  /** Maximum number of watches and event streams combined. */
  readonly maxStreams: number;
  readonly maxSnapshotStreams: number;
  readonly maxLogStreams: number;
  /** How long a client may stall while reading a snapshot or the log. */
  readonly maxStallMs: number;
  readonly maxPageItems: number;
  /** A range page ends with the item that reaches this size. The cursor continues from there. */
  readonly maxPageBytes: number;
  readonly requestTimeoutMs: number;
  readonly maxTimeoutMs: number;
  /** Interval between heartbeats on an idle event stream. They keep proxies from closing it and detect dead clients. */
  readonly heartbeatIntervalMs: number;
  /** Interval between the reports of all members' statuses on /v1/events. */
  readonly viewIntervalMs: number;
};

/** The limits that no setting controls. The others, such as the default timeout, are in node/config/settings.ts. */
export const fixedApiLimits = {
  maxRequestsInFlight: LIMITS.http_requests.capacity,
  maxStreams: LIMITS.event_streams.capacity,
  maxSnapshotStreams: LIMITS.snapshot_downloads.capacity,
  maxLogStreams: LIMITS.log_readers.capacity,
  maxStallMs: 5 * 60_000,
  maxPageItems: MAX_PAGE_ITEMS,
  maxPageBytes: 4 << 20,
  maxTimeoutMs: 60_000,
  heartbeatIntervalMs: 5_000,
  viewIntervalMs: 250,
} as const satisfies Partial<ApiLimits>;
