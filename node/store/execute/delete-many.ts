/**
 * Deletes a list of keys whose events are too many to hold in memory: the keys of ended leases or of a replayed
 * revision.
 */
import type { Draft } from './draft.ts';

/** Other work can run between two chunks of this size. */
export const KEYS_PER_BATCH = 1000;

/**
 * Deletes the keys. They are usually contiguous, so a range tombstone deletes them without blocking. Otherwise the list
 * is split in half until each part is contiguous or small enough for `deleteAhead`.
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
