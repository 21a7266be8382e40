/**
 * Finds a key that one execution of a transaction could write twice. The two branches of a transaction never both
 * run, so they may write the same key. Deletes may overlap each other, and an increment counts as a put.
 *
 * There is one exception, as in etcd: a nested transaction may delete a key that an earlier one in the same branch puts.
 *
 * A transaction can hold 100,000 writes, and every enclosing branch checks them again. So the keys are sorted once, and
 * the branches compare only their ranks in that order.
 */
import { PUT_THEN_DELETE_FORMAT } from '../../formats/data-formats.ts';
import { includes } from '../keys/key-range.ts';
import { partitionPoint } from '../keys/partition-point.ts';
import { flattenTxn } from './flatten-txn.ts';
import type { Increment, Put, Txn, TxnOperation } from './types.ts';

type Write = {
  /** The ranks of the written keys. The end is exclusive. */
  readonly rank: number;
  readonly endRank: number;
  /** The position of its operation in the branch that is being checked. Writes with the same one do not conflict. */
  position: number;
};
type Writes = { readonly puts: Write[]; readonly deletes: Write[] };
type Search = {
  readonly sorted: readonly (Put | Increment)[];
  readonly ranks: ReadonlyMap<Put | Increment, number>;
  readonly allowsPutThenDelete: boolean;
};

export function findDuplicateWrite(txn: Txn, format: number): Buffer | null {
  if (isPlainlyDistinct(txn.success) && isPlainlyDistinct(txn.failure)) return null;
  const sorted = flattenTxn(txn)
    .filter(isPut)
    .sort((a, b) => a.key.compare(b.key));
  const ranks = new Map<Put | Increment, number>();
  let rank = 0;
  for (const [n, put] of sorted.entries()) {
    if (!put.key.equals(sorted[rank]!.key)) rank = n;
    ranks.set(put, rank);
  }
  const search = { sorted, ranks, allowsPutThenDelete: format >= PUT_THEN_DELETE_FORMAT };
  const duplicate = findIn(txn, 0, search, { puts: [], deletes: [] });
  return duplicate === null ? null : sorted[duplicate.rank]!.key;
}

function isPut(operation: TxnOperation): operation is Put | Increment {
  return operation.kind === 'Put' || operation.kind === 'Increment';
}

/** Recognizes the usual branches without sorting: one operation, or puts of different keys. */
function isPlainlyDistinct(branch: readonly TxnOperation[]): boolean {
  if (branch.length < 2) return branch[0]?.kind !== 'Txn';
  if (!branch.every(isPut)) return false;
  return new Set(branch.map(({ key }) => key.toString('latin1'))).size === branch.length;
}

/** Finds a duplicate within the operation, or adds the operation's writes to those of its branch. */
function findIn(operation: TxnOperation, position: number, search: Search, writes: Writes): Write | null {
  if (isPut(operation)) {
    const rank = search.ranks.get(operation)!;
    writes.puts.push({ rank, endRank: rank + 1, position });
  } else if (operation.kind === 'DeleteRange') {
    const rank = partitionPoint(search.sorted, ({ key }) => key.compare(operation.key) < 0);
    const endRank = partitionPoint(
      search.sorted,
      ({ key }) => key.compare(operation.key) < 0 || includes(operation, key),
    );
    if (rank < endRank) writes.deletes.push({ rank, endRank, position });
  } else if (operation.kind === 'Txn') {
    for (const branch of [operation.success, operation.failure]) {
      const nested: Writes = { puts: [], deletes: [] };
      const duplicate = findInBranch(branch, search, nested);
      if (duplicate !== null) return duplicate;
      moveWrites(nested.puts, position, writes.puts);
      moveWrites(nested.deletes, position, writes.deletes);
    }
  }
  return null;
}

function moveWrites(from: readonly Write[], position: number, to: Write[]): void {
  for (const write of from) {
    write.position = position;
    to.push(write);
  }
}

function findInBranch(operations: readonly TxnOperation[], search: Search, writes: Writes): Write | null {
  for (const [position, operation] of operations.entries()) {
    const duplicate = findIn(operation, position, search, writes);
    if (duplicate !== null) return duplicate;
  }
  if (operations.length < 2) return null;
  // Nested branches are sorted already, so this only merges them.
  const puts = writes.puts.sort((a, b) => a.rank - b.rank);
  const repeated = puts.find(
    ({ rank, position }, n) => puts[n + 1]?.rank === rank && puts[n + 1]!.position !== position,
  );
  if (repeated !== undefined) return repeated;
  const deletes = writes.deletes.sort((a, b) => a.endRank - b.endRank);
  if (search.allowsPutThenDelete) {
    const nestedOr =
      (otherwise: number) =>
      ({ position }: Write): number =>
        operations[position]!.kind === 'Txn' ? position : otherwise;
    return findHigherPut(puts, deletes, nestedOr(Number.POSITIVE_INFINITY), nestedOr(Number.NEGATIVE_INFINITY));
  }
  const later = ({ position }: Write): number => position;
  const earlier = ({ position }: Write): number => -position;
  return findHigherPut(puts, deletes, later, later) ?? findHigherPut(puts, deletes, earlier, earlier);
}

/**
 * Finds a put in the range of a delete that has a lower score.
 *
 * @param puts sorted by `rank`
 * @param deletes sorted by `endRank`
 */
function findHigherPut(
  puts: readonly Write[],
  deletes: readonly Write[],
  scoreOfPut: (put: Write) => number,
  scoreOfDelete: (deleted: Write) => number,
): Write | null {
  // The puts before the delete's end that score higher than all following ones. The first in its range is the highest.
  const peaks: Write[] = [];
  let next = 0;
  for (const deleted of deletes) {
    for (; next < puts.length && puts[next]!.rank < deleted.endRank; next += 1) {
      while (peaks.length > 0 && scoreOfPut(peaks.at(-1)!) <= scoreOfPut(puts[next]!)) peaks.pop();
      peaks.push(puts[next]!);
    }
    const highest = peaks[partitionPoint(peaks, ({ rank }) => rank < deleted.rank)];
    if (highest !== undefined && scoreOfPut(highest) > scoreOfDelete(deleted)) return highest;
  }
  return null;
}
