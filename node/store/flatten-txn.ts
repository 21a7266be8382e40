import type { Txn, TxnOperation } from './types.ts';

/**
 * The transaction, and the operations of all its branches, in preorder. A recursive `flatMap` would copy each operation
 * once for every level above it.
 */
export function flattenTxn(txn: Txn): TxnOperation[] {
  const operations: TxnOperation[] = [];
  const add = (operation: TxnOperation): void => {
    operations.push(operation);
    if (operation.kind !== 'Txn') return;
    operation.success.forEach(add);
    operation.failure.forEach(add);
  };
  add(txn);
  return operations;
}
