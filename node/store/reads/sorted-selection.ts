/** Selects the versions of a read that has revision filters or is not in key order. */
import { loadValues, type RowSource } from '../rows/row-source.ts';
import type { Version } from '../rows/row-values.ts';
import type { Range, SortTarget } from '../types.ts';
import { PageBudget } from './page-budget.ts';

const PAGE_ROWS = 1000;

export type Selection = { readonly versions: readonly Version[]; readonly count: number; readonly more: boolean };

export async function selectAll(source: RowSource, range: Range): Promise<Selection> {
  let versions: Version[] = [];
  let count = 0;
  for await (const page of source.pages(range, { descending: false, pageRows: PAGE_ROWS })) {
    count += page.length;
    for (const version of page) {
      if (isWithinBounds(range, version)) versions.push(version);
    }
  }
  if (range.sort?.target === 'Value') {
    const values = await loadValues(source.reader, versions);
    versions = versions.map((version, n) => ({ ...version, value: values[n]! }));
  }
  if (range.sort !== null) {
    const order = ORDERS[range.sort.target];
    const sign = range.sort.descending ? -1 : 1;
    versions.sort((a, b) => sign * order(a, b));
  }
  const budget = new PageBudget(range);
  const fitting: Version[] = [];
  for (const version of versions) {
    if (budget.isFull) break;
    budget.take(version);
    fitting.push(version);
  }
  return { versions: fitting, count, more: fitting.length < versions.length };
}

export function isWithinBounds(range: Range, { modRevision, createRevision }: Version): boolean {
  return (
    modRevision >= range.minModRevision &&
    (range.maxModRevision === null || modRevision <= range.maxModRevision) &&
    createRevision >= range.minCreateRevision &&
    (range.maxCreateRevision === null || createRevision <= range.maxCreateRevision)
  );
}

/** Ties stay in key order, so that every member returns the same result. */
const ORDERS: Record<SortTarget, (a: Version, b: Version) => number> = {
  Key: (a, b) => a.key.compare(b.key),
  Version: (a, b) => a.version - b.version,
  Create: (a, b) => a.createRevision - b.createRevision,
  Mod: (a, b) => a.modRevision - b.modRevision,
  Value: (a, b) => a.value!.compare(b.value!),
};
