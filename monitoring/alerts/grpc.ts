/** Label matchers for etcd API calls, shared by alerts and dashboards. */

/** The codes that indicate a problem with the member rather than with the request. */
export const SERVER_ERRORS = 'code=~"Unknown|DeadlineExceeded|ResourceExhausted|Internal|Unavailable|DataLoss"';

/** The calls that should be fast. Streams, locks, logins and maintenance take long by design. */
export const FAST_CALLS = 'method=~".*/(Range|Put|DeleteRange|Txn|LeaseGrant|LeaseRevoke|LeaseTimeToLive)"';
