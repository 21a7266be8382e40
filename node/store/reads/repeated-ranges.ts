/**
 * Fills the range cache for reads that need their whole range: sorted or filtered reads, and those inside writes. A
 * small range is cached on its second miss. A lock that has a new name each time thus costs no fill, and evicts nothing.
 */
import type { MissedRanges } from '../caches/missed-ranges.ts';
import { type Filling, type RangeCache, sizeOf } from '../caches/range-cache.ts';
import { textSpan } from '../caches/text-span.ts';
import { MAX_KEPT_VALUE_BYTES, type Version } from '../layout/row-values.ts';
import { type RowSource, withSmallValues } from '../sources/row-source.ts';
import type { Range } from '../types.ts';

/** The largest range that such a read caches. */
export const MAX_REPEATED_KEYS = 2048;
/** Until a version is cached, it keeps the engine's two native buffers for its row alive. */
export const ROW_OVERHEAD_BYTES = 800;
const PAGE_ROWS = 500;

export type FillTarget = {
  readonly ranges: RangeCache;
  readonly missed: MissedRanges;
  /** Returns the changes that the read's source lacks, or null if this read should not cache the range. */
  takeFilling(range: Range): Filling | null;
};

/** Whether a read can select from the range cache, which lacks history and may lack the values to sort by. */
export function isCacheable({ rangeEnd, revision, sort }: Range): boolean {
  return rangeEnd !== null && revision === 0 && sort?.target !== 'Value';
}

/**
 * Call after a read of the engine. The read itself may have stopped at its limit, so a fill scans the range again.
 *
 * @param keyCount the number of keys that the read has counted in the range
 */
export async function cacheIfRepeated(
  source: RowSource,
  range: Range,
  keyCount: number,
  caches: FillTarget,
): Promise<void> {
  if (!isCacheable(range) || keyCount > MAX_REPEATED_KEYS) return;
  const { ranges, missed } = caches;
  const { from, to } = textSpan(range);
  const filling = caches.takeFilling(range);
  // A cached range also misses if it lacks a large value, or if the response is too large.
  if (ranges.find(from, to, Number.POSITIVE_INFINITY) !== null) return;
  if (filling === null) return missed.add(range, keyCount);
  missed.chargeFill(keyCount);
  const { reader } = source;
  const versions: Version[] = [];
  let bytes = 0;
  for await (const page of source.pages(range, { descending: false, pageRows: PAGE_ROWS })) {
    const pageBytes = page.reduce((sum, version) => sum + cachedBytes(version, false), 0);
    reader.retain?.(pageBytes + ROW_OVERHEAD_BYTES * page.length);
    versions.push(...page);
    bytes += pageBytes;
    if (bytes > ranges.maxBytes) break;
  }
  if (bytes <= ranges.maxBytes) ranges.fill(filling, from, to, await withSmallValues(reader, versions));
  reader.retain?.(-bytes - ROW_OVERHEAD_BYTES * versions.length);
}

/** The size of a version in the range cache, including a small value that remains to be loaded. */
export function cachedBytes(version: Version, keysOnly: boolean): number {
  const loadsValue = !keysOnly && version.value === null && version.valueBytes <= MAX_KEPT_VALUE_BYTES;
  return sizeOf(version) + (loadsValue ? version.valueBytes : 0);
}
