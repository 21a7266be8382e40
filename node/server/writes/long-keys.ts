/**
 * Limits the memory of RocksDB's indexes. An index holds up to one whole key for each 8 KiB of rows, so long keys can
 * make it as large as the data. The member that receives a write checks it before proposing, so applying an entry never
 * depends on a member's memory.
 */
import { overloaded } from '../../admission/limit-error.ts';
import type { Command } from '../../store/types.ts';

const LONG_KEY_BYTES = 512;
/** Writes reach an index only when they are flushed, and a compaction holds the old and the new index. */
const BUDGET_SHARE = 1 / 2;

export function putsLongKey(command: Command): boolean {
  if (command.kind === 'Txn') return command.success.some(putsLongKey) || command.failure.some(putsLongKey);
  return command.kind === 'Put' && command.key.length > LONG_KEY_BYTES;
}

/** @throws LimitError */
export function admitLongKey(indexBytes: number, budgetBytes: number): void {
  const limit = Math.floor(budgetBytes * BUDGET_SHARE);
  if (indexBytes <= limit) return;
  throw overloaded(
    `its key indexes exceed ${limit} bytes, so it accepts no keys longer than ${LONG_KEY_BYTES} bytes ` +
      '(delete long keys, compact and defragment, or raise --memory-limit)',
  );
}
