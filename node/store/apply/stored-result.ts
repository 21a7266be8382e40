/**
 * Encodes a planned result for its idempotency key. Every member stores it, so its items are encoded page by page and
 * never exist as objects all at once.
 */

import { encodeHead, encodeItems, encodeResult } from '../codec/result-codec.ts';
import { toKeyValue } from '../engine/layout/row-values.ts';
import { loadValues } from '../engine/sources/row-source.ts';
import { pagesOf } from '../read/encoded-pages.ts';
import { selectAndCount } from '../read/sorted-selection.ts';
import type { EncodedPlan } from './batch/idempotent-results.ts';
import {
  isPlan,
  type OperationResult,
  type Plan,
  type PlannedRead,
  rangesOf,
  sourceOf,
} from './batch/planned-result.ts';
import type { WriteBatch } from './batch/write-batch.ts';

/**
 * The limit on a write's result does not bound its encoding: it ignores the metadata of each key, and measures a read
 * before the transaction's deletes.
 */
const MAX_STORED_BYTES = 64 << 20;

export async function encodePlan(batch: WriteBatch, plan: Plan): Promise<EncodedPlan> {
  const changes = batch.changesIn(rangesOf(plan));
  const view = await batch.view();
  const chunks: Buffer[] = [];
  let sizeBytes = 0;

  function insert(chunk: Buffer, at = chunks.length): void {
    sizeBytes += chunk.length;
    if (sizeBytes <= MAX_STORED_BYTES) chunks.splice(at, 0, chunk);
  }

  async function encodeRead(read: PlannedRead): Promise<void> {
    const { range, revision } = read;
    const source = await sourceOf(read, changes, batch);
    const start = chunks.length;
    let length = 0;
    const { count, more } = await selectAndCount(source, range, async (versions) => {
      length += versions.length;
      for (const slice of pagesOf(versions, ({ valueBytes }) => valueBytes)) {
        const values = range.keysOnly ? null : await loadValues(view.reader, slice);
        insert(encodeItems(slice.map((version, n) => toKeyValue(version, values?.[n] ?? null))));
      }
    });
    const head = read.isDelete
      ? encodeHead({ kind: 'DeleteRange', revision, deleted: length, previous: [] }, length)
      : encodeHead({ kind: 'Range', revision, count, more, items: [] }, length);
    insert(head, start);
  }

  async function encode(result: OperationResult | Plan): Promise<void> {
    if (!isPlan(result)) return insert(encodeResult(result));
    if (result.kind === 'PlannedRead') return encodeRead(result);
    insert(encodeHead({ ...result, kind: 'Txn', results: [] }, result.results.length));
    for (const inner of result.results) await encode(inner);
  }

  await encode(plan);
  return { chunks: sizeBytes <= MAX_STORED_BYTES ? chunks : null, sizeBytes };
}
