/**
 * Deletes keys whose events would not fit in memory. A range gets a range tombstone (large-deletes/range-tombstones.ts). The keys
 * of ended leases, or of a revision that a standby copies, can be scattered, so their events may have to be written
 * ahead of the batch instead (prewritten-deletes.ts).
 */

import { RemovalCounts } from '../counts/removal-counts.ts';
import { keyAfter } from '../key-range.ts';
import { currentRange } from '../layout/row-keys.ts';
import type { Keys } from '../types.ts';
import { PrewrittenDeletes } from './prewritten-deletes.ts';
import { keyTextOf } from './read-set.ts';
import type { WriteBatch } from './write-batch.ts';

/** A command that deletes keys of a larger total size makes a large delete, as if there were too many. */
export const MAX_DELETED_KEY_BYTES: number = 4 << 20;
/** Other work can run between two chunks of this size. */
export const KEYS_PER_CHUNK = 1000;
/** `clearBetween` reads only the two blocks at the ends of a range, which together hold fewer keys than this. */
const MAX_KEYS_LOOKED_AT = 5000;

/** How many keys a large delete holds at once. A key takes much less memory than its event. */
export function maxHeldKeys({ thresholds }: WriteBatch): number {
  return 4 * thresholds.maxHeldEvents;
}

/** Whether the current command cannot hold the events of this many more deletes. */
export function isTooMany({ point, thresholds }: WriteBatch, count: number): boolean {
  return point.nextEvent.sub + count > thresholds.maxHeldEvents;
}

/** Deletes a range with a range tombstone, and returns the number of keys. */
export async function clear(batch: WriteBatch, keys: Keys): Promise<number> {
  const source = await batch.source(0, keys);
  const count = await source.count(keys);
  // Write no tombstone for an empty range. A tombstone is stored under the position of its first event, so it would
  // collide with the next range's tombstone.
  if (count === 0) return 0;
  const { counts } = batch.bounds;
  const ends = new RemovalCounts(counts);
  for (const part of counts.within(keys).parts) {
    for await (const page of source.pages(part, { descending: false, pageRows: KEYS_PER_CHUNK })) {
      ends.add(page.map(({ key }) => keyTextOf(key)));
    }
  }
  batch.unlisted.tombstoned.push({ keys, first: batch.point.nextEvent, ends, authorship: batch.authorship });
  batch.countDeletes(count);
  return count;
}

/**
 * Deletes the keys from `firstText` through `lastText` as `clear` does. Returns false, and deletes nothing, if:
 * - the range holds rows other than those of the `count` keys to delete;
 * - the batch has changed a key in the range, which would be deleted too; or
 * - checking would read too many keys.
 */
export async function clearBetween(
  batch: WriteBatch,
  firstText: string,
  lastText: string,
  count: number,
): Promise<boolean> {
  const [first, last] = buffersOf([firstText, lastText]) as [Buffer, Buffer];
  const keys = { key: first, rangeEnd: keyAfter(last) };
  if (batch.hasChangedIn(keys)) return false;
  const known = batch.bounds.counts.within(keys);
  let left = count - known.count;
  if (left > MAX_KEYS_LOOKED_AT) return false;
  const { reader } = await batch.view();
  for (const part of known.parts) {
    if (left < 0) return false;
    left -= (await reader.scan(currentRange(part), { limit: left + 1, keysOnly: true })).length;
  }
  if (left !== 0) return false;
  await clear(batch, keys);
  return true;
}

/**
 * Deletes existing keys, outside a transaction. Usually no other key lies between them, so one range tombstone deletes
 * them all without blocking. Otherwise the list is halved until each part is contiguous, or small enough to prewrite.
 *
 * @param keyTexts sorted latin1 strings, which follow all keys that the command has deleted so far
 */
export async function deleteMany(batch: WriteBatch, keyTexts: readonly string[]): Promise<void> {
  if (await clearBetween(batch, keyTexts[0]!, keyTexts.at(-1)!, keyTexts.length)) return;
  if (keyTexts.length <= KEYS_PER_CHUNK) return deleteAhead(batch, buffersOf(keyTexts));
  const middle = keyTexts.length >>> 1;
  await deleteMany(batch, keyTexts.slice(0, middle));
  await deleteMany(batch, keyTexts.slice(middle));
}

async function deleteAhead(batch: WriteBatch, keys: readonly Buffer[]): Promise<void> {
  batch.unlisted.prewrittenDeletes ??= new PrewrittenDeletes(batch.bounds.counts, batch.authorship, maxHeldKeys(batch));
  const deletes = batch.unlisted.prewrittenDeletes;
  const stored = await deletes.find((await batch.view()).reader, keys);
  for (const [n, key] of keys.entries()) {
    const keyText = keyTextOf(key);
    if (batch.isLoaded(keyText)) {
      batch.delete(key);
    } else {
      deletes.add(stored[n]!, keyText, batch.point.nextEvent);
      batch.countDeletes(1);
    }
  }
  await batch.prewrite(deletes.takeRows());
}

export function buffersOf(keyTexts: readonly string[]): Buffer[] {
  return keyTexts.map((keyText) => Buffer.from(keyText, 'latin1'));
}
