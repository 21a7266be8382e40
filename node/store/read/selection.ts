/** Filters, sorts and limits versions in memory. A cached read does this once, and a scan for each of its pages. */

import type { Range, SortTarget } from '../commands/types.ts';
import type { Version } from '../engine/layout/row-values.ts';
import { PageBudget } from './page-budget.ts';

export type Selection = {
  readonly selected: Version[];
  /** The first matching version beyond the read's limits. */
  readonly next: Version | undefined;
};

export type Order = (a: Version, b: Version) => number;

/** Up to this limit, one pass over the versions is cheaper than sorting them. Locks and queues have a limit of 1. */
const MAX_ONE_PASS_LIMIT = 8;

const ORDERS: Record<SortTarget, Order> = {
  Key: (a, b) => a.key.compare(b.key),
  Version: (a, b) => a.version - b.version,
  Create: (a, b) => a.createRevision - b.createRevision,
  Mod: (a, b) => a.modRevision - b.modRevision,
  Value: (a, b) => a.value!.compare(b.value!),
};

export function orderOf({ target, descending }: NonNullable<Range['sort']>): Order {
  const order = ORDERS[target];
  return descending ? (a, b) => order(b, a) : order;
}

/**
 * Selects from versions that are already in the order of the result.
 *
 * @param budget shared by all pages of a scan
 */
export function selectInOrder(
  versions: readonly Version[],
  range: Range,
  budget: PageBudget = new PageBudget(range),
): Selection {
  const selected: Version[] = [];
  for (const version of versions) {
    if (!isWithinBounds(range, version)) continue;
    if (budget.isFull) return { selected, next: version };
    budget.take(version);
    selected.push(version);
  }
  return { selected, next: undefined };
}

/** Versions that tie keep their order. */
export function sortAndSelect(versions: readonly Version[], range: Range, order: Order): Selection {
  const { limit } = range;
  if (limit === null || limit > MAX_ONE_PASS_LIMIT) return selectInOrder(versions.toSorted(order), range);
  // An insertion sort that keeps only the result and the version after it.
  const first: Version[] = [];
  for (const version of versions) {
    if (!isWithinBounds(range, version)) continue;
    let at = first.length;
    for (; at > 0 && order(version, first[at - 1]!) < 0; at -= 1) if (at <= limit) first[at] = first[at - 1]!;
    if (at <= limit) first[at] = version;
  }
  return selectInOrder(first, range);
}

/** The approximate number of steps to select from `count` versions in key order. A step examines or compares a version. */
export function selectionSteps({ sort, limit }: Range, count: number): number {
  const isOnePass = sort === null || sort.target === 'Key' || (limit !== null && limit <= MAX_ONE_PASS_LIMIT);
  return isOnePass ? count : count * Math.log2(count + 1);
}

export function isWithinBounds(range: Range, { modRevision, createRevision }: Version): boolean {
  return (
    modRevision >= range.minModRevision &&
    (range.maxModRevision === null || modRevision <= range.maxModRevision) &&
    createRevision >= range.minCreateRevision &&
    (range.maxCreateRevision === null || createRevision <= range.maxCreateRevision)
  );
}

/** Whether the range cache can serve a read only if it has all keys of the range, and not just the first ones. */
export function needsWholeRange(range: Range): boolean {
  return !isStreamable(range) || range.sort?.descending === true;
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
