/**
 * Deletes a list of keys whose delete events would not fit in memory. The keys belong to ended leases, or to a revision
 * that a standby copies from its source cluster.
 */
import type { Draft } from './draft.ts';

/** Other work can run between two chunks of this size. */
export const KEYS_PER_BATCH = 1000;

/**
 * Deletes the keys. Usually no other key lies between them, so one range tombstone deletes them all without blocking.
 * Otherwise the list is halved until each part is contiguous, or small enough to delete key by key.
 */
export async function deleteMany(draft: Draft, keyTexts: readonly string[]): Promise<void> {
  const [first, last] = buffersOf([keyTexts[0]!, keyTexts.at(-1)!]) as [Buffer, Buffer];
  if (await draft.clearBetween(first, last, keyTexts.length)) return;
  if (keyTexts.length <= KEYS_PER_BATCH) return draft.deleteAhead(buffersOf(keyTexts));
  const middle = keyTexts.length >>> 1;
  await deleteMany(draft, keyTexts.slice(0, middle));
  await deleteMany(draft, keyTexts.slice(middle));
}

export function buffersOf(keyTexts: readonly string[]): Buffer[] {
  return keyTexts.map((keyText) => Buffer.from(keyText, 'latin1'));
}
