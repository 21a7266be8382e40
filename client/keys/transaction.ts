/**
 * Builders for the parts of a transaction, and the types of its result.
 *
 *     await client.txn({
 *       if: [compare.absent('lock')],
 *       then: [operation.put('lock', 'mine')],
 *       else: [operation.get('lock')],
 *     });
 */

import type {
  ApiCompare,
  ApiDeleteResponse,
  ApiIncrement,
  ApiIncrementResponse,
  ApiOperation,
  ApiPutResponse,
  ApiRangeResponse,
  ApiTxnResponse,
} from '../api/keys.ts';
import { checkArgument, checkNotUndefined, checkOptions, integer, wholeNumber } from '../arguments.ts';
import { type Bytes, jsonField } from '../bytes.ts';
import { type CounterOptions, counterOptions } from '../options.ts';
import { KeyValue } from './key-value.ts';

export type Comparison = '=' | '!=' | '>' | '<';

export const compare = {
  exists: (key: Bytes): ApiCompare => ({ ...jsonField('key', key), exists: true }),
  absent: (key: Bytes): ApiCompare => ({ ...jsonField('key', key), create_revision: 0 }),
  value: (key: Bytes, comparison: Comparison, value: Bytes): ApiCompare => ({
    ...jsonField('key', key),
    comparison,
    ...jsonField('value', value),
  }),
  modRevision: (key: Bytes, comparison: Comparison, revision: number): ApiCompare =>
    compareNumber(key, comparison, 'mod_revision', revision),
  createRevision: (key: Bytes, comparison: Comparison, revision: number): ApiCompare =>
    compareNumber(key, comparison, 'create_revision', revision),
  version: (key: Bytes, comparison: Comparison, version: number): ApiCompare =>
    compareNumber(key, comparison, 'version', version),
} as const;

function compareNumber(
  key: Bytes,
  comparison: Comparison,
  target: 'mod_revision' | 'create_revision' | 'version',
  number: number,
): ApiCompare {
  // Validate here, because JSON omits an undefined value and the member could then not report which comparison is
  // invalid.
  checkArgument(target, number, wholeNumber);
  return { ...jsonField('key', key), comparison, [target]: number };
}

export const operation = {
  put: (key: Bytes, value: Bytes, options: { lease?: string; prev?: boolean } = {}): ApiOperation => ({
    put: { ...jsonField('key', key), ...jsonField('value', value), ...options },
  }),
  increment: (key: Bytes, by = 1, options: CounterOptions = {}): ApiOperation => {
    checkOptions(options, counterOptions);
    return { increment: incrementRequest(key, by, options) };
  },
  delete: (key: Bytes, options: { prev?: boolean; prefix?: boolean } = {}): ApiOperation => ({
    delete: { ...jsonField('key', key), ...options },
  }),
  get: (key: Bytes, options: { prefix?: boolean; limit?: number; revision?: number } = {}): ApiOperation => ({
    get: { ...jsonField('key', key), ...options },
  }),
} as const;

export function incrementRequest(key: Bytes, by: number, options: CounterOptions): ApiIncrement {
  checkArgument('by', by, integer);
  checkNotUndefined(options, 'max', 'omit it for a counter without a maximum');
  const { max, ttlSeconds } = options;
  return {
    ...jsonField('key', key),
    by,
    ...(max !== undefined && { max }),
    ...(ttlSeconds !== undefined && { ttl_seconds: ttlSeconds }),
  };
}

export type IncrementResponse = {
  readonly revision: number;
  /** The counter after the call. */
  readonly value: number;
  /** True if the value stayed, because the result would have exceeded `max`. */
  readonly limited: boolean;
  /** The ID of the key's lease, or null if it has none. */
  readonly lease: string | null;
};
export type PutResponse = { readonly revision: number; readonly previous: KeyValue | null };
export type DeleteResponse = {
  readonly revision: number;
  readonly deleted: number;
  readonly previous: readonly KeyValue[];
};
export type RangePage = {
  /** The store's revision when the page was read. */
  readonly revision: number;
  readonly items: readonly KeyValue[];
  /** The number of matching keys, regardless of the limit. */
  readonly count: number;
  readonly more: boolean;
};
export type TxnResult =
  | { readonly kind: 'put'; readonly put: PutResponse }
  | { readonly kind: 'increment'; readonly increment: IncrementResponse }
  | { readonly kind: 'delete'; readonly delete: DeleteResponse }
  | { readonly kind: 'get'; readonly get: RangePage }
  | { readonly kind: 'txn'; readonly txn: TxnResponse };
export type TxnResponse = {
  readonly revision: number;
  /** True if all comparisons in `if` held and `then` ran, false if `else` ran. */
  readonly succeeded: boolean;
  readonly results: readonly TxnResult[];
};

export function putResponse(response: ApiPutResponse): PutResponse {
  return {
    revision: response.revision,
    previous: response.previous === undefined ? null : KeyValue.fromApi(response.previous),
  };
}

export function incrementResponse({ revision, value, limited, lease }: ApiIncrementResponse): IncrementResponse {
  return { revision, value, limited, lease: lease ?? null };
}

export function deleteResponse(response: ApiDeleteResponse): DeleteResponse {
  return {
    revision: response.revision,
    deleted: response.deleted,
    previous: (response.previous ?? []).map(KeyValue.fromApi),
  };
}

export function rangePage(response: ApiRangeResponse): RangePage {
  return {
    revision: response.revision,
    items: response.items.map(KeyValue.fromApi),
    count: response.count,
    more: response.more,
  };
}

export function txnResponse(response: ApiTxnResponse): TxnResponse {
  return { revision: response.revision, succeeded: response.succeeded, results: response.results.map(txnResult) };
}

function txnResult(result: ApiTxnResponse['results'][number]): TxnResult {
  if ('put' in result) return { kind: 'put', put: putResponse(result.put) };
  if ('increment' in result) return { kind: 'increment', increment: incrementResponse(result.increment) };
  if ('delete' in result) return { kind: 'delete', delete: deleteResponse(result.delete) };
  if ('get' in result) return { kind: 'get', get: rangePage(result.get) };
  return { kind: 'txn', txn: txnResponse(result.txn) };
}
