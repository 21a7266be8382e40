/**
 * Finds a key that one execution of a transaction could write twice. The two branches of a transaction never both
 * run, so they may write the same key. Deletes may overlap each other.
 */
import { includes } from '../key-range.ts';
import type { Keys, Txn, TxnOperation } from '../types.ts';
import { firstAtOrAfter } from './key-index.ts';

/** A write, and the position of its operation in the branch. Writes with the same position do not conflict. */
type Write = Keys & { readonly position: number };
type Writes = { readonly puts: Write[]; readonly deletes: Write[] };

export function findDuplicateWrite({ success, failure }: Txn): Buffer | null {
  return findInBranch(success) ?? findInBranch(failure);
}

/** Sorts the puts instead of comparing all pairs, because a branch can hold tens of thousands of operations. */
function findInBranch(operations: readonly TxnOperation[]): Buffer | null {
  const writes: Writes = { puts: [], deletes: [] };
  for (const [position, operation] of operations.entries()) {
    const duplicate = operation.kind === 'Txn' ? findDuplicateWrite(operation) : null;
    if (duplicate !== null) return duplicate;
    collect(operation, position, writes);
  }
  if (operations.length < 2) return null;
  const puts = writes.puts.sort((a, b) => a.key.compare(b.key));
  // For each put, the next put in key order that belongs to another operation.
  const nextOfOther = Array.from<Write | undefined>({ length: puts.length });
  for (let n = puts.length - 2; n >= 0; n -= 1) {
    nextOfOther[n] = puts[n + 1]!.position === puts[n]!.position ? nextOfOther[n + 1] : puts[n + 1];
    if (nextOfOther[n]?.key.equals(puts[n]!.key)) return puts[n]!.key;
  }
  for (const deleted of writes.deletes) {
    const first = firstAtOrAfter(puts, deleted.key);
    const candidate = puts[first]?.position === deleted.position ? nextOfOther[first] : puts[first];
    if (candidate !== undefined && includes(deleted, candidate.key)) return candidate.key;
  }
  return null;
}

function collect(operation: TxnOperation, position: number, writes: Writes): void {
  if (operation.kind === 'Put') writes.puts.push({ key: operation.key, rangeEnd: null, position });
  else if (operation.kind === 'DeleteRange')
    writes.deletes.push({ key: operation.key, rangeEnd: operation.rangeEnd, position });
  else if (operation.kind === 'Txn') {
    for (const nested of [...operation.success, ...operation.failure]) collect(nested, position, writes);
  }
}
