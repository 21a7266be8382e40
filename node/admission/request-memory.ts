/** Estimates the memory that a request takes once it is decoded, in addition to its bytes. */
import type { Txn } from '../store/types.ts';

/** An object with a few buffers. */
const OPERATION_BYTES = 512;

/** The parsed strings, and the keys and values that are decoded from them. */
export function parsedJsonBytes(bodyBytes: number): number {
  return 2 * bodyBytes;
}

export function decodedTxnBytes({ compares, success, failure }: Txn): number {
  let bytes = compares.length * OPERATION_BYTES;
  for (const branch of [success, failure]) {
    for (const operation of branch)
      bytes += OPERATION_BYTES + (operation.kind === 'Txn' ? decodedTxnBytes(operation) : 0);
  }
  return bytes;
}
