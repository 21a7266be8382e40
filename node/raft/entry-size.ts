/** The size of an entry for the limits on messages, in-flight windows and uncommitted entries. */
import type { Entry } from './types.ts';

/** Per-entry memory overhead. Counting it makes the limits effective against a flood of tiny entries. */
export const ENTRY_OVERHEAD_BYTES = 32;

export function entrySizeBytes(entry: Entry): number {
  return entry.data.length + ENTRY_OVERHEAD_BYTES;
}

export function totalSizeBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entrySizeBytes(entry);
  return bytes;
}
