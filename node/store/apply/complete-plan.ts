/** Reads the ranges of a planned result. A client's response and a stored result both come from here. */

import type { DeleteRangeResult, RangeResult } from '../commands/types.ts';
import type { EngineReader } from '../engine/engine.ts';
import { type RangeLoader, sampleOf } from '../memory/ranges/range-loader.ts';
import type { EncodeItems } from '../read/encoded-pages.ts';
import { type ReplacePage, ResultItems } from '../read/result-items.ts';
import { selectAndCount } from '../read/sorted-selection.ts';
import { type BatchChanges, isPlan, type OperationResult, type Plan, sourceOf } from './batch/planned-result.ts';
import type { ReadSet } from './batch/read-set.ts';

export type Completion = {
  readonly encode: EncodeItems | undefined;
  readonly replace?: ReplacePage;
  /** Learns which ranges clients read. */
  readonly loader?: RangeLoader;
};

/** @param before its view is the store before the batch */
export async function completePlan(
  plan: Plan,
  changes: BatchChanges,
  before: ReadSet,
  completion: Completion,
): Promise<OperationResult> {
  const { revision } = plan;
  if (plan.kind === 'PlannedTxn') {
    const results: OperationResult[] = [];
    for (const inner of plan.results)
      results.push(isPlan(inner) ? await completePlan(inner, changes, before, completion) : inner);
    return { kind: 'Txn', revision, succeeded: plan.succeeded, results };
  }
  const source = await sourceOf(plan, changes, before);
  const items = itemsFor(source.reader, completion, plan.isDelete, plan.range.keysOnly);
  let read = sampleOf([]);
  const { count, more } = await selectAndCount(source, plan.range, (versions) => {
    read = sampleOf(versions, read);
    return items.add(versions);
  });
  if (plan.isDelete) return withItems({ kind: 'DeleteRange', revision, deleted: count, previous: [] }, items);
  if (plan.range.revision === 0) completion.loader?.missed(plan.range, count, read);
  return withItems({ kind: 'Range', revision, count, more, items: [] }, items);
}

export function itemsFor(
  reader: EngineReader,
  { encode, replace }: Completion,
  isDelete: boolean,
  keysOnly: boolean,
): ResultItems {
  return new ResultItems(reader, keysOnly, encode && isDelete ? (items) => encode(items, 'Deleted') : encode, replace);
}

export function withItems(
  head: RangeResult | DeleteRangeResult,
  { fields: { items, ...encoded } }: ResultItems,
): OperationResult {
  return head.kind === 'Range' ? { ...head, ...encoded, items } : { ...head, ...encoded, previous: items };
}
