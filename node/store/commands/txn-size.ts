/**
 * Limits on the size of transactions. `--max-txn-operations` applies only where a member accepts a request. When a
 * member applies the log, the limit depends on the cluster format alone, so all members reach the same result.
 */
import { LARGE_TXN_FORMAT } from '../../formats/data-formats.ts';
import type { Txn, TxnOperation } from './types.ts';

/** The default of `--max-txn-operations`, and the fixed limit before `LARGE_TXN_FORMAT`. */
export const DEFAULT_TXN_OPERATIONS = 128;
/** The highest value of `--max-txn-operations`. Changing it needs a new format. */
export const MAX_TXN_OPERATIONS = 65_536;
/** Transactions are executed recursively, and a stack overflow would not be deterministic across members. */
export const MAX_TXN_DEPTH = 128;

export function txnOperationsIn(clusterFormat: number): number {
  return clusterFormat >= LARGE_TXN_FORMAT ? MAX_TXN_OPERATIONS : DEFAULT_TXN_OPERATIONS;
}

/** The size as etcd counts it: the longest of the three lists, plus the size of the largest nested transaction. */
export function txnSize({ compares, success, failure }: Txn): number {
  let nested = 0;
  for (const operation of success) if (operation.kind === 'Txn') nested = Math.max(nested, txnSize(operation));
  for (const operation of failure) if (operation.kind === 'Txn') nested = Math.max(nested, txnSize(operation));
  return Math.max(compares.length, success.length, failure.length) + nested;
}

/** The most operations that one execution of the branch can run, including nested ones. */
export function countSteps(branch: readonly TxnOperation[]): number {
  let steps = branch.length;
  for (const operation of branch) {
    if (operation.kind === 'Txn') steps += Math.max(countSteps(operation.success), countSteps(operation.failure));
  }
  return steps;
}

/** A decoded operation is an object with a few buffers. */
export const DECODED_OPERATION_BYTES = 512;

/** Estimates the memory that a transaction takes once it is decoded, in addition to its bytes. */
export function decodedTxnBytes({ compares, success, failure }: Txn): number {
  let bytes = compares.length * DECODED_OPERATION_BYTES;
  for (const branch of [success, failure]) {
    for (const operation of branch)
      bytes += DECODED_OPERATION_BYTES + (operation.kind === 'Txn' ? decodedTxnBytes(operation) : 0);
  }
  return bytes;
}
