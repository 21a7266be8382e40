/**
 * Encodes a planned result for its idempotency key. Every member stores it, so its items are encoded page by page and
 * never exist as objects all at once.
 */

import { encodeHead, encodeItems, encodeResult } from '../codec/result-codec.ts';
import type { EncodedPage } from '../commands/types.ts';
import { totalBytes } from '../read/encoded-pages.ts';
import type { ReplacePage } from '../read/result-items.ts';
import type { EncodedPlan } from './batch/idempotent-results.ts';
import { type OperationResult, type Plan, rangesOf } from './batch/planned-result.ts';
import type { WriteBatch } from './batch/write-batch.ts';
import { completePlan } from './complete-plan.ts';

/**
 * The limit on a write's result does not bound its encoding: it ignores the metadata of each key, and measures a read
 * before the transaction's deletes.
 */
const MAX_STORED_BYTES = 64 << 20;

const EMPTY = Buffer.alloc(0);

export async function encodePlan(batch: WriteBatch, plan: Plan): Promise<EncodedPlan> {
  let itemBytes = 0;
  // Beyond the limit, only the size matters.
  const replace: ReplacePage = (_versions, page) => {
    itemBytes += page.bytes.length;
    return itemBytes <= MAX_STORED_BYTES ? page : { ...page, bytes: EMPTY, lastKey: EMPTY };
  };
  const result = await completePlan(plan, batch.changesIn(rangesOf(plan)), batch, { encode: encodeItems, replace });
  const parts = partsOf(result);
  const sizeBytes = itemBytes + totalBytes(parts.map(({ head }) => head));
  const chunks = parts.flatMap(({ head, pages }) => [head, ...pages.map(({ bytes }) => bytes as Buffer)]);
  return { chunks: sizeBytes <= MAX_STORED_BYTES ? chunks : null, sizeBytes };
}

/** The encoding of a result and of each inner one, in order. The pages are those of `encodeItems`. */
function partsOf(result: OperationResult): { readonly head: Buffer; readonly pages: readonly EncodedPage[] }[] {
  if (result.kind === 'Txn') {
    const head = encodeHead({ ...result, results: [] }, result.results.length);
    return [{ head, pages: [] }, ...result.results.flatMap(partsOf)];
  }
  if (result.kind === 'Put' || result.kind === 'Increment' || result.encoded === undefined)
    return [{ head: encodeResult(result), pages: [] }];
  const itemCount = result.encoded.reduce((count, page) => count + page.itemCount, 0);
  return [{ head: encodeHead(result, itemCount), pages: result.encoded }];
}
