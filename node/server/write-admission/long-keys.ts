/**
 * Limits the memory of RocksDB's indexes. An index holds up to one whole key for each 8 KiB of rows, so long keys can
 * make it as large as the data. The member that receives a write checks it before proposing, so applying an entry never
 * depends on a member's memory.
 */

import { overloaded } from '../../admission/limit-error.ts';
import type { Engine } from '../../store/engine/index.ts';
import type { Footprint } from './footprint.ts';

const LONG_KEY_BYTES = 512;
/** Writes reach an index only when they are flushed, and a compaction holds the old and the new index. */
const BUDGET_SHARE = 1 / 2;
/** The indexes of ordinary keys stay below this share of the store, and must not use up the total. */
const STORE_SHARE = 1 / 100;

export function putsLongKey({ longestKeyBytes }: Footprint): boolean {
  return longestKeyBytes > LONG_KEY_BYTES;
}

/** @throws LimitError */
export async function assertIndexesFit(engine: Engine | null, budgetBytes: number): Promise<void> {
  // A snapshot can replace the engine during the calls.
  const sizes = await Promise.all([engine?.indexBytes?.(), engine?.sizeBytes()]).catch(() => []);
  const [indexBytes = 0, storeBytes = 0] = sizes;
  const limitBytes = Math.floor(Math.min(budgetBytes, budgetBytes * BUDGET_SHARE + storeBytes * STORE_SHARE));
  if (indexBytes <= limitBytes) return;
  throw overloaded(
    'key_indexes',
    `its key indexes exceed ${limitBytes} bytes, so it accepts no keys longer than ${LONG_KEY_BYTES} bytes ` +
      '(delete long keys, compact and defragment, or raise --memory-limit)',
  );
}
