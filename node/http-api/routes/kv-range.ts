/** `/v1/kv`: paginated key ranges, and single keys that are given in the query instead of the path. */
import { encodeWriteResult } from '../../server/reads/paced-encoding.ts';
import { rangeOf } from '../../store/commands/index.ts';
import { rangeAfter } from '../../store/keys/index.ts';
import { extentOf } from '../../store/read/index.ts';
import type { Keys } from '../../store/types.ts';
import { deleteToJson, itemsToJson, rangeToJson } from '../json/json.ts';
import { ClientGone, invalid } from '../server/errors.ts';
import type { Exchange } from '../server/exchange.ts';
import type { Query } from '../server/query.ts';
import { readOptions, readParameters, requestParameters } from '../server/request-options.ts';
import { assertWithin, decodeCursor, encodeCursor, type PagedRange } from './cursor.ts';
import { historyHeader } from './history-header.ts';
import { deleteKey, getKey, inQuery, putKey } from './kv-key.ts';
import { preconditions } from './preconditions.ts';
import { propose } from './propose.ts';
import { allKeys, keysOfQuery, keysParameters } from './requested-keys.ts';

const defaultPageItems = 1000;
/** A parameter of the media type, as in `Accept: application/json; count=none`. */
const declinesCount = /;\s*count=none\b/i;

const rangeParameters: ReadonlySet<string> = new Set([
  ...keysParameters.filter((name) => !name.startsWith('key')),
  'limit',
  'cursor',
  'keys_only',
  'count_only',
  'revision',
  ...readParameters,
]);
const deleteParameters: ReadonlySet<string> = new Set([
  ...keysParameters.filter((name) => !name.startsWith('key')),
  'all',
  'prev',
  ...requestParameters,
]);

export async function getRange(exchange: Exchange): Promise<void> {
  const one = keyInQuery(exchange, 'get');
  if (one !== null) return getKey(exchange, one.keys, one.query);
  const { api } = exchange;
  const query = exchange.query(rangeParameters);
  const keysOnly = query.flag('keys_only', false);
  const countOnly = query.flag('count_only', false);
  const skipsCount = !countOnly && declinesCount.test(exchange.request.headers.accept ?? '');
  const { keys, revision, delivered } = pageStart(query);
  const page: PagedRange = {
    ...rangeOf(keys, revision),
    limit: pageItems(query, api.limits.maxPageItems),
    maxBytes: api.limits.maxPageBytes,
    keysOnly,
    countOnly,
    skipsCount,
  };
  const result = await exchange.member.perform('range', page, {
    ...readOptions(query, exchange),
    encode: itemsToJson,
    maxHeldBytes: exchange.maxHeldBytes,
  });
  if (exchange.response.destroyed) throw new ClientGone();
  const response = rangeToJson(result, keysOnly);
  response.count += delivered;
  const { itemCount, lastKey } = extentOf(result);
  if (query.has('cursor')) response.revision = revision;
  if (result.more && lastKey !== undefined) {
    response.cursor = encodeCursor({
      revision: revision === 0 ? result.revision : revision,
      delivered: delivered + itemCount,
      keys: rangeAfter(keys, lastKey),
    });
  }
  const { count: _, ...uncounted } = response;
  exchange.pagedJson(skipsCount ? uncounted : response, historyHeader(api.member));
}

export async function putKeyInQuery(exchange: Exchange): Promise<void> {
  const one = keyInQuery(exchange, 'put');
  if (one === null) throw invalid("the key is missing: use PUT /v1/kv/KEY, or the parameter 'key' or 'key_base64'");
  await putKey(exchange, one.keys, one.query);
}

export async function deleteRange(exchange: Exchange): Promise<void> {
  const one = keyInQuery(exchange, 'delete');
  if (one !== null) return deleteKey(exchange, one.keys, one.query);
  if (preconditions(exchange.request.headers, 'Write') !== null) {
    throw invalid('If-Match and If-None-Match apply to a single key; use /v1/txn to delete a range conditionally');
  }
  const query = exchange.query(deleteParameters);
  const keys = keysToDelete(query);
  const returnPrevious = query.flag('prev', false);
  const command = { kind: 'DeleteRange', ...keys, returnPrevious } as const;
  const result = await propose(exchange, command, query, null, itemsToJson);
  if (result.kind !== 'DeleteRange') throw new Error(`unexpected result ${result.kind} for a delete`);
  const encoded = await encodeWriteResult(result, command, exchange.clientRequest, itemsToJson);
  exchange.pagedJson(deleteToJson(encoded, returnPrevious));
}

/** A script with an empty variable must not delete more than it meant to, so deleting all keys needs `all=true`. */
function keysToDelete(query: Query): Keys {
  const given = keysOfQuery(query);
  const isAll = given === null || (given.key.equals(allKeys.key) && given.rangeEnd!.equals(allKeys.rangeEnd!));
  const isConfirmed = query.flag('all', false) && query.text('all') !== '';
  if (isAll !== isConfirmed) {
    throw invalid(
      isAll
        ? "this would delete every key: specify a non-empty 'prefix', or 'from' and 'to', or confirm with all=true"
        : "all=true cannot be combined with 'prefix', 'from' or 'to'",
    );
  }
  const empty = isAll ? undefined : ['prefix', 'from'].find((name) => query.bytes(name)?.length === 0);
  if (empty !== undefined)
    throw invalid(`'${empty}' is empty, which would widen the delete; omit it if you intend that`);
  return given ?? allKeys;
}

function keyInQuery(exchange: Exchange, kind: 'get' | 'put' | 'delete'): { keys: Keys; query: Query } | null {
  if (!/[?&]key(_base64)?=/.test(exchange.request.url!)) return null;
  const query = exchange.query(inQuery[kind]);
  const keys = keysOfQuery(query);
  return keys === null ? null : { keys, query };
}

function pageStart(query: Query): { keys: Keys; revision: number; delivered: number } {
  const given = keysOfQuery(query);
  const cursorText = query.text('cursor');
  const revision = query.integer('revision', 1) ?? 0;
  if (cursorText === null) return { keys: given ?? allKeys, revision, delivered: 0 };
  const cursor = decodeCursor(cursorText);
  if (revision !== 0 && revision !== cursor.revision)
    throw invalid(`the 'cursor' belongs to revision ${cursor.revision}`);
  if (given !== null) assertWithin(cursor, given);
  return cursor;
}

function pageItems(query: Query, maxPageItems: number): number {
  const limit = query.integer('limit', 1);
  if (limit === null) return Math.min(defaultPageItems, maxPageItems);
  if (limit > maxPageItems)
    throw invalid(`'limit' is ${limit}; a page has at most ${maxPageItems} items, so use the cursor to read more`);
  return limit;
}
