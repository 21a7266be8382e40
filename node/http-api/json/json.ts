/** Converts between the store's values and the JSON types of client/api/. All input is validated. */

import { isUtf8 } from 'node:buffer';
import type {
  ApiDeleteResponse,
  ApiIncrementResponse,
  ApiKeyValue,
  ApiPutResponse,
  ApiRangeResponse,
  ApiTxnResponse,
} from '../../../client/api/keys.ts';
import type { ApiWatchEvents } from '../../../client/api/watches.ts';
import { toBuffer } from '../../admission/spliced-bytes.ts';
import type { WatchBatch } from '../../server/api/types.ts';
import { chunksOf } from '../../store/read/index.ts';
import type {
  DeleteRangeResult,
  EncodedPage,
  IncrementResult,
  ItemList,
  KeyValue,
  LeaseId,
  PutResult,
  RangeResult,
  TxnResult,
} from '../../store/types.ts';
import { invalid } from '../server/errors.ts';
import { jsonPage, type Paged, PagedList } from '../server/paged-json.ts';

export function keyValueToJson(item: KeyValue, withValue: boolean): ApiKeyValue {
  const json: ApiKeyValue = isUtf8(item.key)
    ? {
        key: item.key.toString('utf8'),
        create_revision: item.createRevision,
        mod_revision: item.modRevision,
        version: item.version,
      }
    : {
        key_base64: item.key.toString('base64'),
        create_revision: item.createRevision,
        mod_revision: item.modRevision,
        version: item.version,
      };
  if (withValue) {
    if (isUtf8(item.value)) json.value = item.value.toString('utf8');
    else json.value_base64 = item.value.toString('base64');
  }
  if (item.lease !== 0n) json.lease = String(item.lease);
  return json;
}

export function itemsToJson(items: readonly KeyValue[], list: ItemList): Buffer {
  return jsonPage(items.map((item) => keyValueToJson(item, list !== 'Keys')));
}

function listOf(items: readonly KeyValue[], encoded: readonly EncodedPage[] | undefined, list: ItemList): PagedList {
  return new PagedList(encoded === undefined ? [itemsToJson(items, list)] : chunksOf(encoded));
}

export function putToJson(result: PutResult): ApiPutResponse {
  const json: ApiPutResponse = { revision: result.revision };
  if (result.previous !== null) json.previous = keyValueToJson(result.previous, true);
  return json;
}

export function incrementToJson({ revision, value, isLimited, lease }: IncrementResult): ApiIncrementResponse {
  const json: ApiIncrementResponse = { revision, value, limited: isLimited };
  if (lease !== 0n) json.lease = String(lease);
  return json;
}

/** @param withPrevious whether the request asked for the deleted key-values */
export function deleteToJson(result: DeleteRangeResult, withPrevious: boolean): Paged<ApiDeleteResponse> {
  const json: Paged<ApiDeleteResponse> = { revision: result.revision, deleted: result.deleted };
  if (withPrevious) json.previous = listOf(result.previous, result.encoded, 'Deleted');
  return json;
}

export function rangeToJson(result: RangeResult, keysOnly: boolean): Paged<ApiRangeResponse> {
  return {
    revision: result.revision,
    items: listOf(result.items, result.encoded, keysOnly ? 'Keys' : 'KeyValues'),
    count: result.count,
    more: result.more,
  };
}

/** The request details needed to format a transaction's results, such as which ranges were keys-only. */
export type OperationShape =
  | { readonly kind: 'Put' | 'Increment' }
  | { readonly kind: 'DeleteRange'; readonly returnPrevious: boolean }
  | { readonly kind: 'Range'; readonly keysOnly: boolean }
  | { readonly kind: 'Txn'; readonly success: readonly OperationShape[]; readonly failure: readonly OperationShape[] };

export function txnToJson(result: TxnResult, shape: OperationShape & { kind: 'Txn' }): Paged<ApiTxnResponse> {
  const branch = result.succeeded ? shape.success : shape.failure;
  return {
    revision: result.revision,
    succeeded: result.succeeded,
    results: result.results.map((one, at) => resultToJson(one, branch[at])),
  };
}

function resultToJson(
  result: TxnResult['results'][number],
  shape: OperationShape | undefined,
): Paged<ApiTxnResponse['results'][number]> {
  switch (result.kind) {
    case 'Put':
      return {
        put: result.encoded
          ? { revision: result.revision, previous: toBuffer(result.encoded.bytes) }
          : putToJson(result),
      };
    case 'Increment':
      return { increment: incrementToJson(result) };
    case 'DeleteRange':
      return { delete: deleteToJson(result, shape?.kind === 'DeleteRange' && shape.returnPrevious) };
    case 'Range':
      return { get: rangeToJson(result, shape?.kind === 'Range' && shape.keysOnly) };
    case 'Txn':
      if (shape?.kind !== 'Txn') throw new Error('the results of a transaction do not match its operations');
      return { txn: txnToJson(result, shape) };
  }
}

export function watchBatchToJson(batch: WatchBatch): ApiWatchEvents {
  return {
    revision: batch.revision,
    events: batch.events.map((event) => {
      const isPut = event.kind === 'Put';
      const item = keyValueToJson(event.item, isPut);
      const json: ApiWatchEvents['events'][number] = { type: isPut ? 'put' : 'delete', item };
      if (event.previous !== null) json.previous = keyValueToJson(event.previous, true);
      return json;
    }),
  };
}

const maxLeaseId = 2n ** 63n - 1n;

/** @param what the field name for error messages */
export function parseLeaseId(text: unknown, what: string): LeaseId {
  if (typeof text === 'string' && /^[1-9]\d{0,18}$/.test(text)) {
    const id = BigInt(text);
    if (id <= maxLeaseId) return id;
  }
  throw invalid(`${what} must be a lease ID: a string of decimal digits, from "1" to "${maxLeaseId}"`);
}
