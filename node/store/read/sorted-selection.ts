/** Selects the versions of any read, including one that has revision filters or is not in key order. */

import type { Range, RangeResult } from '../commands/types.ts';
import type { Version } from '../engine/layout/row-values.ts';
import type { RowSource } from '../engine/sources/row-source.ts';
import { PageBudget } from './page-budget.ts';
import { isWithinBounds, selectInOrder } from './selection.ts';
import { SortCandidates } from './sort-candidates.ts';

const PAGE_ROWS = 1000;

/** `count` is the number of keys in the range, or null if the selection did not read all of them. */
type Visited = { readonly count: number | null; readonly more: boolean };
type Visit = (versions: readonly Version[]) => Promise<void> | void;

/** Calls `visit` with the versions of the result, in order and page by page. Their values may not be loaded. */
export async function visitSelected(source: RowSource, range: Range, visit: Visit): Promise<Visited> {
  const { sort } = range;
  if (range.countOnly) return { count: null, more: false };
  // Only the newest state can be read in reverse. See `RevisionSource`.
  if (sort === null || (sort.target === 'Key' && (!sort.descending || range.revision === 0))) {
    return visitInKeyOrder(source, range, visit);
  }
  const candidates = new SortCandidates(source.reader, range, sort);
  let count = 0;
  for await (const page of source.pages(range, { descending: false, pageRows: PAGE_ROWS })) {
    count += page.length;
    await candidates.add(page.filter((version) => isWithinBounds(range, version)));
  }
  for await (const page of candidates.pages()) await visit(page);
  return { count, more: candidates.hasDropped };
}

/** Like `visitSelected`, but always counts the keys of the range. */
export async function selectAndCount(
  source: RowSource,
  range: Range,
  visit: Visit,
): Promise<Pick<RangeResult, 'count' | 'more'>> {
  const { count, more } = await visitSelected(source, range, visit);
  return { count: count ?? (await source.count(range)), more };
}

async function visitInKeyOrder(source: RowSource, range: Range, visit: Visit): Promise<Visited> {
  const budget = new PageBudget(range);
  const pageRows = Math.min(Math.max((range.limit ?? PAGE_ROWS) + 1, PAGE_ROWS / 10), PAGE_ROWS);
  let count = 0;
  for await (const page of source.pages(range, { descending: range.sort?.descending ?? false, pageRows })) {
    count += page.length;
    const { selected, next } = selectInOrder(page, range, budget);
    await visit(selected);
    if (next !== undefined) return { count: null, more: true };
  }
  return { count, more: false };
}
