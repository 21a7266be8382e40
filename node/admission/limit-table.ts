/**
 * Every limit at which a member refuses a client. The table generates the one in docs/reference/limits.md. Its names
 * appear in the `quorate_limit_*` metrics, the log and `quorate top`, so never rename one.
 */

type Limit<Capacity> = {
  readonly unit: 'bytes' | 'count';
  /** A fixed number, or how the capacity is derived. */
  readonly capacity: Capacity;
  /** What happens at the limit. */
  readonly effect: string;
  readonly remedy: string;
};

function limit<C extends number | string>(
  unit: Limit<C>['unit'],
  capacity: C,
  effect: string,
  remedy: string,
): Limit<C> {
  return { unit, capacity, effect, remedy };
}

const REFUSED = 'New ones get a retryable error.';
const FEWER = 'Open fewer at a time, or spread the clients over more members.';
const LATER = 'Retry when one has finished.';

export const LIMITS = {
  memory: limit(
    'bytes',
    '1/8 of the memory limit, and at most 1/4 of the heap',
    'Reads and writes wait, and watches fall back to history. A request that cannot wait gets a retryable error.',
    'Find the largest consumer with `quorate top`, or raise `--memory-limit`.',
  ),
  request_bodies: limit(
    'bytes',
    '1/4 of `memory`',
    'Requests above 16 KiB wait until their deadline.',
    'Send fewer large writes at a time, or raise `--memory-limit`.',
  ),
  request_memory: limit(
    'bytes',
    '1/4 of the memory limit, for one request',
    'The request is rejected as too large.',
    'Use fewer keys in one request, or raise `--memory-limit`.',
  ),
  request_size: limit(
    'bytes',
    '`--max-request-size` and `--max-txn-operations`',
    'The request is rejected.',
    'Split the request, or raise the setting.',
  ),
  response_pace: limit(
    'count',
    '60 s behind a pace of 64 KiB/s, for a range that does not fit into memory',
    'The response is aborted.',
    'Check the client and its network, or paginate the range.',
  ),
  watches: limit(
    'bytes',
    '5/4 of `memory`. A watch counts as about 2 KiB: 20,000 watches with a memory limit of 256 MiB.',
    'The new watch is canceled with a reason. Other watches continue.',
    'Cancel unused watches, watch a prefix instead of its keys, or raise `--memory-limit`.',
  ),
  connections: limit(
    'count',
    'One per 48 KiB of the memory limit, or per 192 KiB with TLS. At most the open file limit, less 512.',
    'New connections can send requests, but cannot open watches or keep-alive streams.',
    'Make each program reuse one client, or raise `--memory-limit` and the open file limit.',
  ),
  grpc_calls: limit('count', 20_000, REFUSED, FEWER),
  gateway_calls: limit('count', 'As many as `grpc_calls`', REFUSED, FEWER),
  http_requests: limit('count', 5000, REFUSED, FEWER),
  event_streams: limit('count', 10_000, REFUSED, FEWER),
  snapshot_downloads: limit('count', 2, `${REFUSED} Downloads over gRPC take turns instead.`, LATER),
  log_readers: limit('count', 8, REFUSED, LATER),
  diagnostics: limit('count', '8 load measurements and 1 CPU profile', REFUSED, LATER),
  http2_connection: limit(
    'count',
    'The streams, resets and control frames of one connection',
    'The new stream is refused. A flood of frames closes the connection.',
    'Cancel fewer calls before their response, or use more connections.',
  ),
  queue_time: limit(
    'count',
    "The request's timeout",
    'A request that still waits for its turn gets a retryable error.',
    'Find the busiest client with `quorate top`, or give the member more CPU time.',
  ),
  pending_writes: limit(
    'count',
    '`--max-writes-in-flight`, `--max-writes-in-flight-size` and `--max-uncommitted-size`',
    REFUSED,
    'Check the disks and the network of the members, or send fewer writes at a time.',
  ),
  leases: limit(
    'count',
    '76,000 with a memory limit of 256 MiB, and 131,000 more per 256 MiB. Connections that request few get another eighth, but not for expiring keys.',
    'Grants get a retryable error. Existing leases are not affected.',
    'Revoke unused leases, or raise `--memory-limit`.',
  ),
  key_indexes: limit(
    'bytes',
    "1% of the store's size plus half of `memory`, and at most `memory`",
    'Puts of keys longer than 512 bytes get a retryable error.',
    'Delete long keys, compact and defragment, or raise `--memory-limit`.',
  ),
  idempotency_keys: limit(
    'count',
    '10 million, or 2 GiB of results',
    'Writes with a new idempotency key are rejected.',
    'Wait until older keys expire, or write without a key.',
  ),
  quotas: limit('count', 'Set for each prefix', 'The write is rejected.', 'Write less, or raise the quota.'),
  disk_space: limit(
    'bytes',
    '`--min-free-space` and the backend quota',
    'Writes that grow the store are rejected.',
    'Free up space on the full disk, or expand the volume or the quota. To shrink the store, delete keys, compact and defragment.',
  ),
} as const;

export type LimitName = keyof typeof LIMITS;

/** The store, the Raft log and other members report a refusal only by its error code. */
export const LIMIT_OF_CODE: Readonly<Partial<Record<string, LimitName>>> = {
  overloaded: 'pending_writes',
  too_large: 'request_size',
  too_many_idempotency_keys: 'idempotency_keys',
  limit_reached: 'quotas',
  rate_limited: 'quotas',
  no_space: 'disk_space',
};
