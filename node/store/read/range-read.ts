/**
 * Reads a range from the source that source-for.ts chooses, in the same order of steps as etcd: count, filter, sort,
 * limit.
 */

import type { EncodedPage, Range, RangeResult } from '../commands/types.ts';
import type { EngineReader } from '../engine/engine.ts';
import { toKeyValue, type Version } from '../engine/layout/row-values.ts';
import type { RowSource } from '../engine/sources/row-source.ts';
import { coversAllKeys, keyAfter, rangeAfter, rangeBefore } from '../keys/key-range.ts';
import type { Keys } from '../keys/types.ts';
import type { CountCache } from '../memory/counts/count-cache.ts';
import type { RangeCache } from '../memory/ranges/range-cache.ts';
import { type RangeLoader, sampleOf } from '../memory/ranges/range-loader.ts';
import type { EncodeItems } from './encoded-pages.ts';
import { PageBudget } from './page-budget.ts';
import { ResultItems } from './result-items.ts';
import { isStreamable, isWithinBounds, selectInOrder } from './selection.ts';
import { selectAndCount } from './sorted-selection.ts';
import { type ListState, sourceFor } from './source-for.ts';

const PAGE_ROWS = 1000;

/** The caches that reads populate, so that later reads can skip the engine. */
export type ReadCaches = {
  readonly counts: CountCache;
  readonly ranges: RangeCache;
  readonly loader: RangeLoader;
  /** The approximate number of keys in a range. Reads nothing. */
  readonly estimateKeys: (keys: Keys) => number;
  /** Receives a single key's version, as of applied index `index`. */
  readonly found: (key: Buffer, version: Version | null, index: number) => void;
  readonly encode?: EncodeItems | undefined;
  /** Present if the result is too large to hold (deferred-pages.ts). */
  readonly deferred?: {
    defer(reader: EngineReader, range: Range, versions: readonly Version[], page: EncodedPage): EncodedPage;
  };
};

export function resultItemsOf(reader: EngineReader, range: Range, caches: ReadCaches): ResultItems {
  const { encode, deferred } = caches;
  const defer = deferred?.defer.bind(deferred, reader, range);
  return new ResultItems(reader, range.keysOnly, encode, defer);
}

/** @throws StoreError with `compacted` or `future_revision` */
export async function readRange(range: Range, state: ListState, caches: ReadCaches): Promise<RangeResult> {
  using holds = new DisposableStack();
  const { source, revision } = await sourceFor(range, state, caches, holds);
  if (range.countOnly) {
    const count = await source.count(range);
    if (range.rangeEnd !== null && isNewest(range, revision)) caches.counts.setNewest(range, revision, count);
    return { kind: 'Range', revision, items: [], count, more: false };
  }
  const items = resultItemsOf(source.reader, range, caches);
  // A sort keeps the small values of its result. Without a byte limit, it selects the same versions without them.
  const omitsValues = caches.deferred !== undefined && range.maxBytes === undefined;
  let read = sampleOf([]);
  const emit: Emit = (versions) => {
    read = sampleOf(versions, read);
    return items.add(versions);
  };
  const { count, more, nextKey }: Totals = await (isStreamable(range)
    ? selectInKeyOrder(source, range, revision, caches, emit)
    : selectAndCount(source, omitsValues ? { ...range, keysOnly: true } : range, emit));
  if (isNewest(range, revision)) {
    const keyCount = more && range.skipsCount ? Math.max(count, caches.estimateKeys(range)) : count;
    // The head of a long queue is worth caching by itself.
    if (!caches.loader.missed(range, keyCount, read) && nextKey !== undefined)
      caches.loader.missed({ key: range.key, rangeEnd: keyAfter(nextKey) }, read.keyCount, read);
  }
  return { kind: 'Range', revision, ...items.fields, count, more };
}

/** The result of a single-key read. The value must already be loaded. */
export function pointResult(range: Range, version: Version | null, revision: number): RangeResult {
  const count = version === null ? 0 : 1;
  const isWanted = version !== null && !range.countOnly && isWithinBounds(range, version);
  const items = isWanted ? [toKeyValue(version, range.keysOnly ? null : version.value)] : [];
  return { kind: 'Range', revision, items, count, more: false };
}

/** Receives the selected versions in result order, some at a time. */
type Emit = (versions: readonly Version[]) => Promise<void> | void;
/** `nextKey` is the first key beyond the limit of a read in ascending order. */
type Totals = Pick<RangeResult, 'count' | 'more'> & { readonly nextKey?: Buffer | undefined };

/** Stops reading at the limit. The remaining keys are only counted. */
async function selectInKeyOrder(
  source: RowSource,
  range: Range,
  revision: number,
  caches: ReadCaches,
  emit: Emit,
): Promise<Totals> {
  const descending = range.sort?.descending ?? false;
  const pageRows = range.limit === null ? PAGE_ROWS : Math.min(range.limit + 1, PAGE_ROWS);
  const budget = new PageBudget(range);
  let selectedCount = 0;
  let lastKey = range.key;
  let next: Version | undefined;
  for await (const page of source.pages(range, { descending, pageRows })) {
    const selection = selectInOrder(page, range, budget);
    next = selection.next;
    selectedCount += selection.selected.length;
    lastKey = selection.selected.at(-1)?.key ?? lastKey;
    await emit(selection.selected);
    if (next !== undefined) break;
  }
  if (next === undefined) return { count: selectedCount, more: false };
  const nextKey = descending ? undefined : next.key;
  if (range.skipsCount) return { count: selectedCount, more: true, nextKey };
  const rest = descending ? rangeBefore(range, lastKey) : rangeAfter(range, lastKey);
  const readRevision = range.revision === 0 ? revision : range.revision;
  // The store's total key count is known without a scan.
  const count =
    caches.counts.get(range, readRevision) ??
    (coversAllKeys(range) ? await source.count(range) : selectedCount + (await source.count(rest)));
  caches.counts.set(rest, readRevision, count - selectedCount);
  if (isNewest(range, revision)) caches.counts.setNewest(range, revision, count);
  return { count, more: true, nextKey };
}

function isNewest(range: Range, revision: number): boolean {
  return range.revision === 0 || range.revision === revision;
}
