import type { Txn, TxnOperation } from './types.ts';

/**
 * The transaction, and the operations of all its branches, in preorder. A recursive `flatMap` would copy each operation
 * once for every level above it.
 *
 * @param outcomeOf whether a transaction's comparisons hold, to omit its other branch; null keeps both
 */
export function flattenTxn(txn: Txn, outcomeOf?: (txn: Txn) => boolean | null): TxnOperation[] {
  const operations: TxnOperation[] = [];
  const add = (operation: TxnOperation): void => {
    operations.push(operation);
    if (operation.kind !== 'Txn') return;
    const outcome = outcomeOf?.(operation);
    if (outcome !== false) operation.success.forEach(add);
    if (outcome !== true) operation.failure.forEach(add);
  };
  add(txn);
  return operations;
}
