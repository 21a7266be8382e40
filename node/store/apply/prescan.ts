/**
 * Some writes must scan a range before their effect is known. Doing that while the entry is applied would stall every
 * other write on every member. The member that receives the write therefore scans a snapshot first, and the entry carries
 * the outcome.
 */

import { flattenTxn } from '../commands/flatten-txn.ts';
import { rangeOf } from '../commands/range-of.ts';
import type { Command, DeleteRange, Failed, Increment, Prescan, Range, Txn } from '../commands/types.ts';
import { holdsForAnyKey } from '../read/compare.ts';
import { isStreamable } from '../read/selection.ts';
import type { ReadSet } from './batch/read-set.ts';
import { decide, type Path, refuse } from './operations/execute-txn.ts';
import { RangeComparisons, rangeComparesOf } from './operations/range-comparisons.ts';
import { mayMeasure, ResultBudget, rangeReadsOf } from './operations/result-budget.ts';

/** Scanning a row takes about as long as loading this many bytes of values. */
const ROW_BYTES = 1 << 10;
const MAX_SHORT_MEASURE_KEYS = 10_000;

export function asTxn(command: Txn | DeleteRange | Increment): Txn {
  return command.kind === 'Txn' ? command : { kind: 'Txn', compares: [], success: [command], failure: [] };
}

export function namesRange(command: Command): boolean {
  if (command.kind !== 'Txn') return 'rangeEnd' in command && command.rangeEnd !== null;
  const { compares, success, failure } = command;
  return compares.some(({ rangeEnd }) => rangeEnd !== null) || success.some(namesRange) || failure.some(namesRange);
}

/**
 * Whether applying the command may need a long scan. Reads nothing.
 * @param isResultStored whether the write has an idempotency key, so that every member reads its result
 */
export function mayScanLong(
  { bounds, revision, thresholds }: Pick<ReadSet, 'bounds' | 'revision' | 'thresholds'>,
  command: Command,
  isResultStored: boolean,
): boolean {
  const compares = rangeComparesOf(command).filter((compare) => !holdsForAnyKey(compare, revision));
  const reads = isResultStored || mayMeasure({ bounds, thresholds }, command) ? rangeReadsOf(command) : [];
  if (reads.some((range) => range.revision !== 0)) return true;
  const valueCompares = compares.filter(({ target }) => target === 'Value').map((compare) => rangeOf(compare));
  const rows = bounds.mostKeysOfAll(compares) + bounds.mostKeysOfAll(reads);
  const valueBytes = bounds.mostBytesOfAll(valueCompares) + (isResultStored ? bounds.mostBytesOfAll(reads) : 0);
  return rows * ROW_BYTES + valueBytes > thresholds.maxShortScanBytes;
}

/** Whether a change of branch may need a long scan to measure the result. Reads nothing. */
export function mayMeasureLong(readSet: ReadSet, txn: Txn): boolean {
  if (!hasComparison(txn)) return false;
  const reads = rangeReadsOf(txn).filter(({ countOnly }) => !countOnly);
  // After a restart, `mostBytes` is infinite even for a read that stops at a small limit.
  const scannedKeys = (range: Range): number =>
    range.limit !== null && isStreamable(range)
      ? Math.min(range.limit, readSet.bounds.mostKeys(range))
      : readSet.bounds.mostKeys(range);
  return (
    sum(reads.map((range) => readSet.bounds.mostBytes(range))) > readSet.thresholds.maxResultBytes &&
    sum(reads.map(scannedKeys)) > MAX_SHORT_MEASURE_KEYS
  );
}

/** Evaluates the comparisons that the transaction reaches. Continues from `readSet.prescan`, if there is one. */
export async function prescanComparisons(
  readSet: ReadSet,
  txn: Txn,
): Promise<Omit<Prescan, 'result'> & { readonly path: Path }> {
  const comparisons = new RangeComparisons(readSet, txn);
  const path = await decide(readSet, txn, comparisons);
  return { revision: readSet.revision, firstFailures: new Map(comparisons.firstFailures), path };
}

/** Does the reads that applying these operations needs for their result, and returns the size of that result. */
export async function prescanResult(readSet: ReadSet, txn: Txn, path: Path, isResultStored: boolean): Promise<number> {
  const budget = new ResultBudget(readSet, txn);
  if ((await refuse(readSet, path, budget)) === null && isResultStored) await countPastRanges(readSet, path);
  return readSet.thresholds.maxResultBytes - budget.left;
}

/** The rejection that applying the transaction to this state would give. */
export async function prescanRefusal(readSet: ReadSet, txn: Txn): Promise<Failed | null> {
  return refuse(readSet, await decide(readSet, txn), new ResultBudget(readSet, txn));
}

/** Whether the previous values of the deletes in all branches fit in one result. */
export async function previousValuesFit(readSet: ReadSet, txn: Txn): Promise<boolean> {
  const steps = flattenTxn(txn).filter((operation) => operation.kind === 'DeleteRange');
  return (await refuse(readSet, { succeeded: true, steps }, new ResultBudget(readSet, txn))) === null;
}

/** A stored result has the count of each range, and counting at a past revision is a scan. */
async function countPastRanges(readSet: ReadSet, { steps }: Path): Promise<void> {
  for (const step of steps) {
    if (step.kind === 'Path') await countPastRanges(readSet, step.path);
    else if (step.kind === 'Range' && step.revision !== 0)
      await (await readSet.source(step.revision, step)).count(step);
  }
}

function hasComparison(command: Command): boolean {
  return command.kind === 'Txn' && (command.compares.length > 0 || command.success.some(hasComparison));
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
