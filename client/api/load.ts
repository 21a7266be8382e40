/** The types of `/v1/top`. */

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
  limits: ApiLimitUsage[];
  hosts: (ApiLoad & { host: string; connections: number; memory_bytes: number })[];
  clients: (ApiCaller & ApiLoad & { open_requests: number; memory_bytes: number })[];
  prefixes: (ApiLoad & { prefix: string })[];
  running_requests: ApiTopRequest[];
  lagging_watches: (ApiCaller & ApiShownRange & { revisions_behind: number })[];
};

export type ApiDisconnected = { disconnected: number };
