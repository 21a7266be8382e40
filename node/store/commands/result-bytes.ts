import type { KeyValue } from '../keys/types.ts';
import type { Result } from './types.ts';

/** The size of the keys and values in a result. */
export function resultBytes(result: Result): number {
  switch (result.kind) {
    case 'Range':
      return result.encoded ? sumOf(result.encoded, (page) => page.payloadBytes) : sumOf(result.items, itemBytes);
    case 'DeleteRange':
      return sumOf(result.previous, itemBytes);
    case 'Put':
      return result.previous === null ? 0 : itemBytes(result.previous);
    case 'Txn':
      return sumOf(result.results, resultBytes);
    case 'Increment':
    case 'Compact':
    case 'Lease':
    case 'Leases':
    case 'Membership':
    case 'Format':
    case 'Auth':
    case 'Corrupt':
    case 'OverQuota':
    case 'Time':
    case 'Follow':
    case 'Limit':
    case 'Failed':
      return 0;
  }
}

/** The approximate size of an item's other fields in a response. */
export const ITEM_OVERHEAD_BYTES = 64;

/** The approximate size of the response for a result. */
export function responseBytes(result: Result): number {
  if (result.kind === 'Txn') return sumOf(result.results, responseBytes);
  if (result.kind !== 'Range' && result.kind !== 'DeleteRange') return resultBytes(result);
  if (result.encoded) return sumOf(result.encoded, (page) => page.bytes.length);
  return resultBytes(result) + ITEM_OVERHEAD_BYTES * (result.kind === 'Range' ? result.items : result.previous).length;
}

export function itemBytes({ key, value }: KeyValue): number {
  return key.length + value.length;
}

function sumOf<T>(all: readonly T[], bytesOf: (one: T) => number): number {
  let bytes = 0;
  for (const one of all) bytes += bytesOf(one);
  return bytes;
}
