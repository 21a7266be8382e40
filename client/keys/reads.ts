/** Reads keys and ranges. */

import { type ApiHistory, type ApiRangeResponse, type ApiRevisionAt, MAX_PAGE_ITEMS } from '../api/keys.ts';
import {
  checkArgument,
  checkNotUndefined,
  checkOptions,
  flag,
  type Kind,
  type Kinds,
  timeOfDay,
  wholeNumber,
} from '../arguments.ts';
import { type Bytes, keyPath, setParameter, toBytes } from '../bytes.ts';
import type { Caller, CallOptions } from '../calls/caller.ts';
import { read, readRequest, setReadOptions } from '../calls/requests.ts';
import { QuorateError } from '../errors.ts';
import { type GetOptions, type ItemLimits, type ListOptions, type RangeOptions, rangeOptions } from '../options.ts';
import { type HistoryOptions, historyOptions, type KeyChange, keyChange } from './history.ts';
import { type KeyValue, readKeyValue } from './key-value.ts';
import { type RangePage, rangePage } from './transaction.ts';

export type PageOptions = RangeOptions & { readonly count?: boolean | undefined };
export type Page = Omit<RangePage, 'count'>;

const pageOptions: Kinds<PageOptions> = { ...rangeOptions, count: flag };
const { limit: _, ...selectionOptions } = rangeOptions;
const itemCount: Kind = {
  isMet: (value) => Number.isSafeInteger(value) && (value as number) >= 0,
  wanted: 'a whole number, at least 0',
};
/** A member would refuse other values too, but under the name of its own parameter, `limit`. */
const pageItemCount: Kind = {
  isMet: (value) => wholeNumber.isMet(value) && Number(value) >= 1 && Number(value) <= MAX_PAGE_ITEMS,
  wanted: `a whole number from 1 to ${MAX_PAGE_ITEMS}`,
};

export const DEFAULT_PAGE_ITEMS = 1_000;
/**
 * Members of 0.13.0 reject an unknown query parameter, but ignore this. A browser sends `Accept` to any origin, whereas
 * CORS would have to allow a new header.
 */
const WITHOUT_COUNT = { accept: 'application/json; count=none' };

/** @param maxItems the total of all pages */
export async function* readPages(
  caller: Caller,
  options: PageOptions,
  maxItems: number = Number.POSITIVE_INFINITY,
): AsyncGenerator<Page, void, void> {
  const query = rangeQuery(options);
  setReadOptions(query, options);
  const headers = options.count === false ? WITHOUT_COUNT : {};
  for (let leftItems = maxItems; leftItems > 0;) {
    if (leftItems < (options.limit ?? DEFAULT_PAGE_ITEMS)) query.set('limit', String(leftItems));
    const request = { ...readRequest('/v1/kv', query), headers, takes: pageOptions };
    const reply = await caller.json<ApiRangeResponse>(request, options);
    yield rangePage(reply);
    if (!reply.more || reply.cursor === undefined) return;
    leftItems -= reply.items.length;
    query.set('cursor', reply.cursor);
    // The cursor carries the revision of the first page, so the parameter is not sent again.
    query.delete('revision');
  }
}

export async function* readItems(caller: Caller, options: ListOptions): AsyncGenerator<KeyValue, void, void> {
  checkListOptions(options, selectionOptions);
  const { first, pageSize, ...range } = options;
  for await (const { items } of readPages(caller, { ...range, limit: pageSize, count: false }, first)) yield* items;
}

/** Accepts `ItemLimits` and `others`. `limit` is a total in etcd and a page size in the HTTP API, so it is refused. */
export function checkListOptions(options: ItemLimits, others: Kinds): void {
  if (Reflect.get(Object(options), 'limit') !== undefined) {
    const advice = "use 'first' for the total number of items, or 'pageSize' for the number per request";
    throw new QuorateError('invalid_request', `the option 'limit' is ambiguous; ${advice}`);
  }
  checkOptions(options, { ...others, first: itemCount, pageSize: pageItemCount });
}

/** Unlike a get, a single-key range returns the store's revision even if the key does not exist. */
export function rangeOfKey(key: Bytes): { from: Bytes; to: Bytes } {
  // As the end of a range, a single zero byte means that there is none.
  if (toBytes(key).length === 0) throw new QuorateError('invalid_request', 'a key must not be empty');
  return { from: key, to: Uint8Array.from([...toBytes(key), 0]) };
}

export function rangeQuery(options: RangeOptions): URLSearchParams {
  if (options.from === undefined && options.to === undefined)
    checkNotUndefined(options, 'prefix', "to read all keys, pass '' or omit it");
  const query = new URLSearchParams();
  if (options.prefix !== undefined) setParameter(query, 'prefix', options.prefix);
  if (options.from !== undefined) setParameter(query, 'from', options.from);
  if (options.to !== undefined) setParameter(query, 'to', options.to);
  if (options.limit !== undefined) query.set('limit', String(options.limit));
  if (options.keysOnly === true) query.set('keys_only', 'true');
  return query;
}

export async function get(caller: Caller, key: Bytes, options: GetOptions): Promise<KeyValue | null> {
  const { path, query } = keyPath(key);
  setReadOptions(query, options);
  try {
    return await caller.call(
      { ...readRequest(path, query), expects: 'Bytes', isBatchable: true },
      options,
      ({ response, onData }) => readKeyValue(key, response, onData),
    );
  } catch (error) {
    if (error instanceof QuorateError && error.code === 'key_not_found') return null;
    throw error;
  }
}

export async function count(caller: Caller, options: RangeOptions): Promise<number> {
  const query = rangeQuery(options);
  query.set('count_only', 'true');
  return (await read<ApiRangeResponse>(caller, '/v1/kv', query, options, { takes: rangeOptions })).count;
}

export async function revisionAt(caller: Caller, time: Date | string, options: CallOptions): Promise<ApiRevisionAt> {
  checkArgument('the time', time, timeOfDay);
  const at = typeof time === 'string' ? time : time.toISOString();
  return read(caller, '/v1/revision', new URLSearchParams({ at }), options);
}

export async function* history(
  caller: Caller,
  key: Bytes,
  options: HistoryOptions,
): AsyncGenerator<KeyChange, void, void> {
  const query = new URLSearchParams();
  setParameter(query, options.prefix === true ? 'prefix' : 'key', key);
  if (options.limit !== undefined) query.set('limit', String(options.limit));
  if (options.minRevision !== undefined) query.set('min_revision', String(options.minRevision));
  if (options.maxRevision !== undefined) query.set('max_revision', String(options.maxRevision));
  for (;;) {
    const { changes, cursor } = await read<ApiHistory>(caller, '/v1/history', query, options, {
      takes: historyOptions,
    });
    for (const change of changes) yield keyChange(change);
    if (cursor === undefined) return;
    query.set('cursor', cursor);
  }
}
