/** The headers of the HTTP API. */

/** On the retry of a write that may have been applied: the milliseconds since that attempt began. */
export const RETRY_AGE_HEADER = 'x-quorate-retry-age-ms';

/**
 * A parameter of `Accept`, by which a read accepts only the primary's response. Members that check it respond with
 * `Vary: Accept`. Those of 0.13.0 ignore it, whereas they would reject a query parameter.
 */
export const PRIMARY_PARAMETER = 'role=primary';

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
