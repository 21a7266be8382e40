/** Reads a range from any `RowSource`, in the same order of steps as etcd: count, filter, sort, limit. */
import { StoreError } from '../errors.ts';
import { coversAllKeys, isOpenEnded, keyAfter, rangeAfter, rangeBefore } from '../key-range.ts';
import type { Applied } from '../rows/meta.ts';
import { loadValues, type RowSource, withSmallValues } from '../rows/row-source.ts';
import { toKeyValue, type Version } from '../rows/row-values.ts';
import type { Range, RangeResult } from '../types.ts';
import type { CountCache } from './count-cache.ts';
import { PageBudget } from './page-budget.ts';
import type { Filling, RangeCache } from './range-cache.ts';
import { isWithinBounds, type Selection, selectAll } from './sorted-selection.ts';

const PAGE_ROWS = 1000;

/** The caches that reads populate, so that later reads can skip the engine. */
export type ReadMemory = {
  readonly counts: CountCache;
  readonly ranges: RangeCache;
  /** The changes made during this read. Recording must start before the engine snapshot is taken. */
  readonly filling: Filling;
};

/**
 * @param revision the store's revision, reported in the result
 * @param memory the caches to use, or null for a write transaction, whose reads see changes that have no revision yet
 */
export async function readRange(
  source: RowSource,
  range: Range,
  revision: number,
  memory: ReadMemory | null,
): Promise<RangeResult> {
  if (range.countOnly) {
    const count = await source.count(range);
    if (range.rangeEnd !== null && isNewest(range, revision)) memory?.counts.setNewest(range, revision, count);
    return { kind: 'Range', revision, items: [], count, more: false };
  }
  const { versions, count, more } = await select(source, range, revision, memory);
  const values = range.keysOnly ? null : await loadValues(source.reader, versions);
  const items = versions.map((version, n) => toKeyValue(version, values === null ? null : values[n]!));
  return { kind: 'Range', revision, items, count, more };
}

/** The size of the keys and values that a read would return. Counting stops at the item that exceeds `mostBytes`. */
export async function rangeBytes(source: RowSource, range: Range, mostBytes: number): Promise<number> {
  if (range.countOnly) return 0;
  const { versions } = await select(source, { ...range, maxBytes: mostBytes + 1 }, 0, null);
  return versions.reduce((bytes, { key, valueBytes }) => bytes + key.length + (range.keysOnly ? 0 : valueBytes), 0);
}

/** The result of a single-key read at the newest revision. The value must already be loaded. */
export function pointResult(range: Range, version: Version | null, revision: number): RangeResult {
  const count = version === null ? 0 : 1;
  const isWanted = version !== null && !range.countOnly && isWithinBounds(range, version);
  const items = isWanted ? [toKeyValue(version, range.keysOnly ? null : version.value)] : [];
  return { kind: 'Range', revision, items, count, more: false };
}

/** @throws StoreError with `compacted` or `future_revision` */
export function assertReadable(revision: number, applied: Pick<Applied, 'revision' | 'compactedRevision'>): void {
  const refusal = unreadable(revision, applied);
  if (refusal !== null) throw refusal;
}

/** Returns the reason why a revision cannot be read, or null if it can. The compacted revision itself is readable. */
export function unreadable(
  revision: number,
  applied: Pick<Applied, 'revision' | 'compactedRevision'>,
): StoreError | null {
  if (revision === 0) return null;
  if (revision > applied.revision) {
    return new StoreError(
      'future_revision',
      `revision ${revision} is not reached yet: the newest is ${applied.revision}`,
    );
  }
  if (revision < applied.compactedRevision) {
    const message = `revision ${revision} is compacted: the oldest that can be read is ${applied.compactedRevision}`;
    return new StoreError('compacted', message, applied.compactedRevision);
  }
  return null;
}

function select(source: RowSource, range: Range, revision: number, memory: ReadMemory | null): Promise<Selection> {
  if (!isStreamable(range)) return selectAll(source, range);
  return selectPage(source, range, revision, memory);
}

/** Selects versions in key order, so that reading can stop at the limit. The remaining keys are only counted. */
async function selectPage(
  source: RowSource,
  range: Range,
  revision: number,
  memory: ReadMemory | null,
): Promise<Selection> {
  const readRevision = range.revision === 0 ? revision : range.revision;
  const descending = range.sort?.descending ?? false;
  const isKept = memory !== null && !descending && isNewest(range, revision) && range.rangeEnd !== null;
  const pageRows = range.limit === null ? PAGE_ROWS : Math.min(range.limit + 1, PAGE_ROWS);
  const versions: Version[] = [];
  const budget = new PageBudget(range);
  for await (const page of source.pages(range, { descending, pageRows })) {
    for (const version of page) {
      if (budget.isFull) {
        const last = versions.at(-1)!.key;
        const rest = descending ? rangeBefore(range, last) : rangeAfter(range, last);
        // The store's total key count is known without a scan.
        const known =
          memory?.counts.get(range, readRevision) ?? (coversAllKeys(range) ? await source.count(range) : null);
        const left = known === null ? await source.count(rest) : known - versions.length;
        memory?.counts.set(rest, readRevision, left);
        if (isNewest(range, revision)) memory?.counts.setNewest(range, revision, versions.length + left);
        const count = versions.length + left;
        if (!isKept) return { versions, count, more: true };
        const kept = await remember(memory, source, range, [...versions, version], keyAfter(version.key));
        return { versions: kept.slice(0, -1), count, more: true };
      }
      budget.take(version);
      versions.push(version);
    }
  }
  const kept = isKept
    ? await remember(memory, source, range, versions, isOpenEnded(range) ? null : range.rangeEnd)
    : versions;
  return { versions: kept, count: versions.length, more: false };
}

function isNewest(range: Range, revision: number): boolean {
  return range.revision === 0 || range.revision === revision;
}

/**
 * Caches the versions from the start of the range, with their small values.
 *
 * @param to the exclusive end of the cached range, or null if it is unbounded
 * @returns the cached versions, whose values the result also needs
 */
async function remember(
  memory: ReadMemory,
  { reader }: RowSource,
  { key, keysOnly }: Range,
  versions: readonly Version[],
  to: Buffer | null,
): Promise<readonly Version[]> {
  const kept = keysOnly ? versions : await withSmallValues(reader, versions);
  memory.ranges.fill(memory.filling, key.toString('latin1'), to === null ? null : to.toString('latin1'), kept);
  return kept;
}

/**
 * Whether a read can process versions one at a time in key order. Revision filters and other sort orders need all
 * versions of the range first.
 */
export function isStreamable(range: Range): boolean {
  const hasBounds =
    range.minModRevision !== 0 ||
    range.maxModRevision !== null ||
    range.minCreateRevision !== 0 ||
    range.maxCreateRevision !== null;
  const isSorted = range.sort !== null && (range.sort.target !== 'Key' || range.sort.descending);
  // Only the newest state can be read in reverse. See `RevisionSource`.
  const isReversible = range.revision === 0 && range.sort?.target === 'Key';
  return !hasBounds && (!isSorted || isReversible);
}
