/**
 * Finds a key that one execution of a transaction could write twice. The two branches of a transaction never both
 * run, so they may write the same key. Deletes may overlap each other.
 *
 * A transaction can hold 100,000 writes, and every enclosing branch checks them again. So the keys are sorted once, and
 * the branches compare only their ranks in that order.
 */
import { flattenTxn } from '../commands/flatten-txn.ts';
import type { Put, Txn, TxnOperation } from '../commands/types.ts';
import { includes } from '../keys/key-range.ts';
import { partitionPoint } from '../keys/partition-point.ts';

type Write = {
  /** The ranks of the written keys. The end is exclusive. */
  readonly rank: number;
  readonly endRank: number;
  /** The position of its operation in the branch that is being checked. Writes with the same one do not conflict. */
  position: number;
};
type Writes = { readonly puts: Write[]; readonly deletes: Write[] };
type KeyOrder = { readonly sorted: readonly Put[]; readonly ranks: ReadonlyMap<Put, number> };

export function findDuplicateWrite(txn: Txn): Buffer | null {
  if (isPlainlyDistinct(txn.success) && isPlainlyDistinct(txn.failure)) return null;
  const sorted = flattenTxn(txn)
    .filter((operation) => operation.kind === 'Put')
    .sort((a, b) => a.key.compare(b.key));
  const ranks = new Map<Put, number>();
  let rank = 0;
  for (const [n, put] of sorted.entries()) {
    if (!put.key.equals(sorted[rank]!.key)) rank = n;
    ranks.set(put, rank);
  }
  const duplicate = findIn(txn, 0, { sorted, ranks }, { puts: [], deletes: [] });
  return duplicate === null ? null : sorted[duplicate.rank]!.key;
}

/** Recognizes the usual branches without sorting: one operation, or puts of different keys. */
function isPlainlyDistinct(branch: readonly TxnOperation[]): boolean {
  if (branch.length < 2) return branch[0]?.kind !== 'Txn';
  if (!branch.every((operation) => operation.kind === 'Put')) return false;
  return new Set(branch.map(({ key }) => key.toString('latin1'))).size === branch.length;
}

/** Finds a duplicate within the operation, or adds the operation's writes to those of its branch. */
function findIn(operation: TxnOperation, position: number, order: KeyOrder, writes: Writes): Write | null {
  if (operation.kind === 'Put') {
    const rank = order.ranks.get(operation)!;
    writes.puts.push({ rank, endRank: rank + 1, position });
  } else if (operation.kind === 'DeleteRange') {
    const rank = partitionPoint(order.sorted, ({ key }) => key.compare(operation.key) < 0);
    const endRank = partitionPoint(
      order.sorted,
      ({ key }) => key.compare(operation.key) < 0 || includes(operation, key),
    );
    if (rank < endRank) writes.deletes.push({ rank, endRank, position });
  } else if (operation.kind === 'Txn') {
    for (const branch of [operation.success, operation.failure]) {
      const nested: Writes = { puts: [], deletes: [] };
      const duplicate = findInBranch(branch, order, nested);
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

function findInBranch(operations: readonly TxnOperation[], order: KeyOrder, writes: Writes): Write | null {
  for (const [position, operation] of operations.entries()) {
    const duplicate = findIn(operation, position, order, writes);
    if (duplicate !== null) return duplicate;
  }
  if (operations.length < 2) return null;
  // Nested branches are sorted already, so this only merges them.
  const puts = writes.puts.sort((a, b) => a.rank - b.rank);
  // For each put, the next put in key order that belongs to another operation.
  const nextOfOther = puts.map((): Write | undefined => undefined);
  for (let n = puts.length - 2; n >= 0; n -= 1) {
    nextOfOther[n] = puts[n + 1]!.position === puts[n]!.position ? nextOfOther[n + 1] : puts[n + 1];
    if (nextOfOther[n]?.rank === puts[n]!.rank) return puts[n]!;
  }
  for (const deleted of writes.deletes) {
    const first = partitionPoint(puts, ({ rank }) => rank < deleted.rank);
    const candidate = puts[first]?.position === deleted.position ? nextOfOther[first] : puts[first];
    if (candidate !== undefined && candidate.rank < deleted.endRank) return candidate;
  }
  return null;
}
