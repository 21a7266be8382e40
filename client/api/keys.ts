/**
 * The HTTP API's types for keys, transactions and history. Revisions are JSON numbers below 2^53. A key or value that
 * is not UTF-8 is returned, and can be sent, as `key_base64` / `value_base64` instead of `key` / `value`.
 */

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
export type ApiIncrement = Pick<ApiKeys, 'key' | 'key_base64'> & {
  /** Default: 1. */
  by?: number;
  /** If the sum would exceed this, the value stays. A negative `by` ignores it. */
  max?: number;
  /** If the key has no lease, attaches it to a new one with this TTL, also at the maximum. */
  ttl_seconds?: number;
};
/** The key's value and lease after an increment. `limited` is true if the value stayed because of `max`. */
export type ApiIncrementResponse = { revision: number; value: number; limited: boolean; lease?: string };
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
  /** The highest revision that the cluster may have reached by the requested time. */
  latest_revision: number;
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
  | { increment: ApiIncrement }
  | { delete: ApiKeys & { prev?: boolean } }
  | { get: ApiKeys & { revision?: number; limit?: number; keys_only?: boolean; count_only?: boolean } }
  | { txn: ApiTxn };

export type ApiTxn = { if?: ApiCompare[]; then?: ApiOperation[]; else?: ApiOperation[] };

export type ApiTxnResponse = {
  revision: number;
  succeeded: boolean;
  results: (
    | { put: ApiPutResponse }
    | { increment: ApiIncrementResponse }
    | { delete: ApiDeleteResponse }
    | { get: ApiRangeResponse }
    | { txn: ApiTxnResponse }
  )[];
};

export type ApiCompact = { revision: number };
export type ApiCompactResponse = { revision: number; compacted_revision: number };
/** The hash of all keys at a revision, as agreed by a quorum. */
export type ApiHash = { revision: number; hash: string };

/** The highest `limit` of a page. */
export const MAX_PAGE_ITEMS = 10_000;
