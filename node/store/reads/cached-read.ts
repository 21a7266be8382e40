/** Serves reads of the newest state synchronously from the caches. A null result means that the engine must be read. */

import type { CountCache } from '../caches/count-cache.ts';
import type { CurrentVersions } from '../caches/current-versions.ts';
import { textSpan } from '../caches/text-span.ts';
import { coversAllKeys } from '../key-range.ts';
import type { Applied } from '../layout/meta.ts';
import { toKeyValue } from '../layout/row-values.ts';
import type { Keys, Range, RangeResult, Txn, TxnResult } from '../types.ts';
import { satisfies } from './compare.ts';
import { PageBudget } from './page-budget.ts';
import { isStreamable, pointResult } from './range-read.ts';
import { ITEM_OVERHEAD_BYTES, responseBytes } from './result-bytes.ts';

/** The cached state, consistent as of one point in time. */
export type Recent = {
  readonly versions: CurrentVersions;
  readonly counts: CountCache;
  readonly applied: Pick<Applied, 'revision' | 'keyCount'>;
};

/** @param maxBytes a larger response also returns null */
export function cachedRange(recent: Recent, range: Range, maxBytes: number): RangeResult | null {
  const { versions, applied } = recent;
  const { revision } = applied;
  if (range.revision !== 0 && range.revision !== revision) return null;
  if (range.rangeEnd === null) {
    const version = versions.get(range.key.toString('latin1'), range.key);
    if (version === undefined) return null;
    const needsValue = !range.keysOnly && !range.countOnly;
    return needsValue && version !== null && version.value === null ? null : pointResult(range, version, revision);
  }
  if (range.countOnly) {
    const count = recentCount(recent, range);
    return count === null ? null : { kind: 'Range', revision, items: [], count, more: false };
  }
  return isStreamable(range) && !range.sort?.descending ? recentPage(recent, range, maxBytes) : null;
}

/**
 * @returns the result, or null if the engine must be read. An oversized result also returns null, because only
 * the engine read path computes the exact size.
 */
export function cachedTxn(recent: Recent, txn: Txn, maxBytes: number): TxnResult | null {
  return runTxn(recent, txn, { leftBytes: maxBytes });
}

function recentPage({ versions, counts, applied }: Recent, range: Range, maxBytes: number): RangeResult | null {
  const { revision } = applied;
  const { from, to } = textSpan(range);
  const found = versions.ranges.find(from, to, range.limit === null ? Number.POSITIVE_INFINITY : range.limit + 1);
  if (found === null) return null;
  const items: RangeResult['items'][number][] = [];
  const budget = new PageBudget(range);
  let leftBytes = maxBytes;
  for (let n = found.start; n < found.end; n += 1) {
    const version = found.versions[n]!;
    if (budget.isFull) {
      const count = recentCount({ versions, counts, applied }, range);
      return count === null ? null : { kind: 'Range', revision, items, count, more: true };
    }
    if (version.value === null && !range.keysOnly) return null;
    leftBytes -= ITEM_OVERHEAD_BYTES + version.key.length + (range.keysOnly ? 0 : version.valueBytes);
    if (leftBytes < 0) return null;
    budget.take(version);
    items.push(toKeyValue(version, range.keysOnly ? null : version.value));
  }
  return { kind: 'Range', revision, items, count: items.length, more: false };
}

function recentCount({ versions, counts, applied }: Recent, range: Keys): number | null {
  if (coversAllKeys(range)) return applied.keyCount;
  const { from, to } = textSpan(range);
  const found = versions.ranges.find(from, to, Number.POSITIVE_INFINITY);
  return found === null ? counts.get(range, applied.revision) : found.end - found.start;
}

/** The remaining result size, shared by all reads of one transaction. */
type TotalBudget = { leftBytes: number };

function runTxn(recent: Recent, txn: Txn, total: TotalBudget): TxnResult | null {
  let succeeded = true;
  for (const compare of txn.compares) {
    if (compare.rangeEnd !== null) return null;
    const version = recent.versions.get(compare.key.toString('latin1'), compare.key);
    if (version === undefined || (compare.target === 'Value' && version?.value === null)) return null;
    succeeded &&= satisfies(compare, version);
  }
  const results: TxnResult['results'][number][] = [];
  for (const operation of succeeded ? txn.success : txn.failure) {
    const result = operation.kind === 'Txn' ? runTxn(recent, operation, total) : readStep(recent, operation, total);
    if (result === null) return null;
    results.push(result);
  }
  return { kind: 'Txn', revision: recent.applied.revision, succeeded, results };
}

function readStep(
  recent: Recent,
  operation: Exclude<Txn['success'][number], Txn>,
  total: TotalBudget,
): RangeResult | null {
  if (operation.kind !== 'Range') return null;
  const result = cachedRange(recent, operation, total.leftBytes);
  if (result === null) return null;
  total.leftBytes -= responseBytes(result);
  return total.leftBytes < 0 ? null : result;
}
