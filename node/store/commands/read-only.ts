/** Recognizes transactions that write nothing in any branch and therefore need no log entry. */
import type { Txn, TxnOperation } from './types.ts';

export function isReadOnly({ success, failure }: Txn): boolean {
  return success.every(reads) && failure.every(reads);
}

function reads(operation: TxnOperation): boolean {
  return operation.kind === 'Range' || (operation.kind === 'Txn' && isReadOnly(operation));
}
