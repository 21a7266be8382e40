/**
 * Executes transactions in three phases: evaluate all comparisons, including nested ones, to choose the branches; check
 * every reason for rejection; then write. A rejected transaction therefore changes nothing on any member (etcd issue
 * 18667).
 */

import { invariant } from '../../commands/errors.ts';
import type { Compare, Failed, Range, RangeResult, Txn, TxnOperation, TxnResult } from '../../commands/types.ts';
import { satisfies } from '../../read/compare.ts';
import { pointResult, type ReadCaches, readRange, resultItemsOf } from '../../read/range-read.ts';
import { isPlan, type OperationResult, type Plan, type PlannedTxn } from '../batch/planned-result.ts';
import type { ReadSet } from '../batch/read-set.ts';
import type { WriteBatch } from '../batch/write-batch.ts';
import { refuseIncrement, runIncrement } from './execute-increment.ts';
import { refusePut, refuseRange, runOperation } from './execute-key.ts';
import { failureAmong, RangeComparisons } from './range-comparisons.ts';
import { ResultBudget } from './result-budget.ts';

/** A transaction whose branches have been chosen. */
export type Path = { readonly succeeded: boolean; readonly steps: readonly Step[] };
type Step = Exclude<TxnOperation, Txn> | { readonly kind: 'Path'; readonly path: Path };

export async function executeTxn(batch: WriteBatch, txn: Txn): Promise<TxnResult | PlannedTxn | Failed> {
  const path = await decide(batch, txn);
  return (await refuse(batch, path, new ResultBudget(batch, txn))) ?? (await run(batch, path));
}

/**
 * Executes a read-only transaction. There is nothing to undo, so the result size is checked while reading instead of
 * beforehand, and each range is read only once.
 */
export async function readTxn(readSet: ReadSet, txn: Txn, caches: ReadCaches): Promise<TxnResult | Failed> {
  return readPath(readSet, await decide(readSet, txn), new ResultBudget(readSet, txn), caches);
}

async function readPath(
  readSet: ReadSet,
  path: Path,
  budget: ResultBudget,
  caches: ReadCaches,
): Promise<TxnResult | Failed> {
  const results: TxnResult['results'][number][] = [];
  for (const step of path.steps) {
    invariant(step.kind === 'Range' || step.kind === 'Path', () => `${step.kind} does not only read`);
    const result =
      step.kind === 'Path'
        ? await readPath(readSet, step.path, budget, caches)
        : await readStep(readSet, step, budget, caches);
    if (result.kind === 'Failed') return result;
    results.push(result);
  }
  return { kind: 'Txn', revision: readSet.revision, succeeded: path.succeeded, results };
}

async function readStep(
  readSet: ReadSet,
  range: Range,
  budget: ResultBudget,
  caches: ReadCaches,
): Promise<RangeResult | Failed> {
  const refusal = refuseRange(readSet, range);
  if (refusal !== null) return refusal;
  if (range.rangeEnd === null && range.revision === 0)
    return (await budget.refuse(range)) ?? readKey(readSet, range, caches);
  const isNewest = range.revision === 0 || range.revision === readSet.revision;
  const listing = readSet.readAhead.listing(isNewest ? 0 : range.revision, range);
  if (readSet.countListed(listing)) await readSet.yieldTurn();
  const state = { kind: 'View', view: await readSet.view(), listing } as const;
  const result = await readRange({ ...range, maxBytes: budget.left + 1 }, state, caches);
  // A short read from memory never waits.
  if (readSet.countItems(result.count)) await readSet.yieldTurn();
  return budget.refuseResult(result) ?? result;
}

async function readKey(readSet: ReadSet, range: Range, caches: ReadCaches): Promise<RangeResult> {
  const version = readSet.version(range.key);
  const result = pointResult(range, version, readSet.revision);
  if (version === null || result.items.length === 0) return result;
  const { reader, meta } = await readSet.view();
  caches.found(range.key, version, meta.applied.index);
  const items = resultItemsOf(reader, range, caches);
  await items.add([version]);
  return { ...result, ...items.fields };
}

export async function decide(
  readSet: ReadSet,
  txn: Txn,
  ranges: RangeComparisons = new RangeComparisons(readSet, txn),
): Promise<Path> {
  let succeeded = true;
  for (const compare of txn.compares) {
    const holds = compare.rangeEnd === null ? keySatisfies(readSet, compare) : ranges.holds(compare);
    if (!(holds instanceof Promise ? await holds : holds)) {
      succeeded = false;
      break;
    }
  }
  const steps: Step[] = [];
  for (const operation of succeeded ? txn.success : txn.failure) {
    steps.push(operation.kind === 'Txn' ? { kind: 'Path', path: await decide(readSet, operation, ranges) } : operation);
  }
  return { succeeded, steps };
}

function keySatisfies(readSet: ReadSet, compare: Compare): boolean | Promise<boolean> {
  const version = readSet.version(compare.key);
  const lacksValue = compare.target === 'Value' && version?.value === null;
  return lacksValue
    ? failureAmong(readSet, compare, [version]).then((key) => key === null)
    : satisfies(compare, version);
}

export async function refuse(readSet: ReadSet, path: Path, budget: ResultBudget): Promise<Failed | null> {
  for (const step of path.steps) {
    if (readSet.countOperation()) await readSet.yieldTurn();
    let refusal: Failed | null = null;
    if (step.kind === 'Put') refusal = refusePut(readSet, step);
    else if (step.kind === 'Increment') refusal = await refuseIncrement(readSet, step);
    else if (step.kind === 'Range') refusal = refuseRange(readSet, step);
    refusal ??= await (step.kind === 'Path' ? refuse(readSet, step.path, budget) : budget.refuse(step));
    if (refusal !== null) return refusal;
  }
  return null;
}

async function run(batch: WriteBatch, { steps, succeeded }: Path): Promise<TxnResult | PlannedTxn> {
  const results: (OperationResult | Plan)[] = [];
  for (const step of steps) {
    if (batch.countOperation()) await batch.yieldTurn();
    const result = runStep(batch, step);
    results.push(result instanceof Promise ? await result : result);
  }
  const revision = batch.readRevision;
  if (results.every((result) => !isPlan(result))) return { kind: 'Txn', revision, succeeded, results };
  return { kind: 'PlannedTxn', revision, succeeded, results };
}

function runStep(batch: WriteBatch, step: Step): OperationResult | Plan | Promise<OperationResult | Plan> {
  if (step.kind === 'Path') return run(batch, step.path);
  return step.kind === 'Increment' ? runIncrement(batch, step) : runOperation(batch, step);
}
