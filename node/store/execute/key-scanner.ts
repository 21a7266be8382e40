import type { RowScanner } from '../engine.ts';
import type { WriteBatch } from './write-batch.ts';

/**
 * Scans rows whose names end in a current key, without their values. A byte limit makes the engine fetch few rows at a
 * time, and each fetch waits for a turn of the event loop. The limit is therefore dropped if no keys can reach it.
 */
export async function openKeyScanner(batch: WriteBatch): Promise<RowScanner> {
  const { reader } = await batch.view();
  return {
    scan(range, { maxBytes, ...options }) {
      const isLimitReachable = maxBytes !== undefined && batch.bounds.mostKeyBytes(options.limit) > maxBytes;
      return reader.scan(range, { ...options, ...(isLimitReachable && { maxBytes }), keysOnly: true });
    },
  };
}
