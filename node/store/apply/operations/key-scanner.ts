import type { KeyScanner } from '../../engine/leases/attached-keys.ts';
import type { WriteBatch } from '../batch/write-batch.ts';

/**
 * Scans rows whose names end in a current key, without their values. A byte limit makes the engine fetch few rows at a
 * time, and each fetch waits for a turn of the event loop. The limit is therefore dropped if no keys can reach it.
 */
export async function openKeyScanner(batch: WriteBatch): Promise<KeyScanner> {
  const { reader, tombstones } = await batch.view();
  // The bounds may omit the keys under a range tombstone, which still have rows.
  const mostBytes = (keys: number): number =>
    tombstones.isEmpty ? batch.bounds.mostKeyBytes(keys) : Number.POSITIVE_INFINITY;
  return {
    mostKeyBytes: mostBytes(1),
    scan(range, { maxBytes, ...options }) {
      const isLimitReachable = maxBytes !== undefined && mostBytes(options.limit) > maxBytes;
      return reader.scan(range, { ...options, ...(isLimitReachable && { maxBytes }), keysOnly: true });
    },
  };
}
