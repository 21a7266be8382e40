/** Encodes data that is already in memory a page at a time, so that other requests run in between. */

import type { ClientRequest } from '../../admission/client-request.ts';
import { LimitError } from '../../admission/limit-error.ts';
import type { Pacer } from '../../admission/pacer.ts';
import { itemBytes, responseBytes, resultBytes } from '../../store/commands/index.ts';
import { type EncodeItems, encodePage, pagesOf } from '../../store/read/index.ts';
import { MAX_UNPACED_BYTES } from '../../store/store.ts';
import type { HeldPage, ItemList, KeyValue, Lease, TxnOperation, TxnResult } from '../../store/types.ts';

type OperationResult = TxnResult['results'][number];

/** How many times more memory an item's fields take as objects than in a response. */
const OBJECT_OVERHEAD = 6;

/** Encodes the items of a write's result if it is large. */
export function encodeWriteResult<R extends OperationResult>(
  result: R,
  operation: TxnOperation,
  request: ClientRequest,
  encode: EncodeItems,
): R | Promise<R> {
  if (responseBytes(result) <= MAX_UNPACED_BYTES) return result;
  return encodeLargeResult(result, operation, request, encode) as Promise<R>;
}

async function encodeLargeResult(
  result: OperationResult,
  operation: TxnOperation,
  request: ClientRequest,
  encode: EncodeItems,
): Promise<OperationResult> {
  const objectBytes = objectBytesOf(result);
  if (objectBytes === 0) return result;
  try {
    // The result cannot wait for memory, because more results would pile up behind it.
    if (!request.overdraw(objectBytes)) throw resultDiscarded();
    const encoded = await withEncodedItems(result, operation, async (items, list) => {
      const pages: HeldPage[] = [];
      for (const page of pagesOf(items, itemBytes)) {
        await request.pace(0, 0);
        pages.push(encodePage(page, list, encode));
        if (!request.overdraw(pages.at(-1)!.bytes.length)) throw resultDiscarded();
      }
      return pages;
    });
    request.hold(-objectBytes);
    return encoded;
  } catch (error) {
    // `overloaded` would tell the client that it can safely repeat the write.
    throw error instanceof LimitError ? resultDiscarded() : error;
  } finally {
    request.endTurn();
  }
}

/** Excludes the ranges that the store has already encoded and charged to the request. */
function objectBytesOf(result: OperationResult): number {
  if (result.kind === 'Txn') return result.results.reduce((bytes, inner) => bytes + objectBytesOf(inner), 0);
  if ('encoded' in result) return 0;
  const payloadBytes = resultBytes(result);
  return payloadBytes + OBJECT_OVERHEAD * (responseBytes(result) - payloadBytes);
}

async function withEncodedItems(
  result: OperationResult,
  operation: TxnOperation | undefined,
  encodeAll: (items: readonly KeyValue[], list: ItemList) => Promise<HeldPage[]>,
): Promise<OperationResult> {
  if ('encoded' in result) return result;
  switch (result.kind) {
    case 'Put':
      if (result.previous === null) return result;
      return { ...result, previous: null, encoded: (await encodeAll([result.previous], 'KeyValues'))[0]! };
    case 'Increment':
      return result;
    case 'DeleteRange':
      return { ...result, previous: [], encoded: await encodeAll(result.previous, 'Deleted') };
    case 'Range':
      return {
        ...result,
        items: [],
        encoded: await encodeAll(
          result.items,
          operation?.kind === 'Range' && operation.keysOnly ? 'Keys' : 'KeyValues',
        ),
      };
    case 'Txn': {
      const branch = operation?.kind === 'Txn' ? operation[result.succeeded ? 'success' : 'failure'] : [];
      const results: OperationResult[] = [];
      for (const [n, one] of result.results.entries()) results.push(await withEncodedItems(one, branch[n], encodeAll));
      return { ...result, results };
    }
  }
}

function resultDiscarded(): LimitError {
  return new LimitError(
    'outcome_unknown',
    'the write was applied, but its result was discarded because this member is overloaded: request fewer keys in a write, or raise the memory limit (--memory-limit)',
    'memory',
  );
}

export async function encodeLeases(
  leases: readonly Lease[],
  pacer: Pacer,
  encode: (leases: readonly Lease[]) => Buffer,
): Promise<Buffer[]> {
  const pages: Buffer[] = [];
  for (const page of pagesOf(leases, () => 0)) {
    await pacer.pace(page.length, pages.at(-1)?.length ?? 0);
    pages.push(encode(page));
  }
  pacer.endTurn();
  return pages;
}

/** Produces each chunk of a stream in its own turn. The consumer runs between turns, because it waits for the client. */
export async function* pacedChunks(
  chunks: AsyncIterable<Buffer>,
  pacer: Pick<Pacer, 'pace' | 'endTurn'>,
): AsyncGenerator<Buffer> {
  try {
    for await (const chunk of chunks) {
      pacer.endTurn();
      yield chunk;
      await pacer.pace(0, 0);
    }
  } finally {
    pacer.endTurn();
  }
}
