/**
 * Deletes keys whose events would not fit in memory. A range gets a range tombstone (large-deletes/range-tombstones.ts). The keys
 * of ended leases, or of a revision that a standby copies, can be scattered, so their events may have to be written
 * ahead of the batch instead (prewritten-deletes.ts). See docs/internals/large-deletes.md.
 */

import { RemovalCounts } from '../counts/removal-counts.ts';
import type { Keys } from '../types.ts';
import { rangeAround } from './contiguous-keys.ts';
import { PrewrittenDeletes } from './prewritten-deletes.ts';
import { keyTextOf } from './read-set.ts';
import type { WriteBatch } from './write-batch.ts';

/** A range delete gets a tombstone if the deleted keys exceed this total size, however few they are. */
export const MAX_DELETED_KEY_BYTES: number = 4 << 20;
/** Other work can run between two chunks of this size. */
export const KEYS_PER_CHUNK = 1000;

/** How many keys a large delete holds at once. A key takes much less memory than its event. */
export function maxHeldKeys({ thresholds }: WriteBatch): number {
  return 4 * thresholds.maxHeldEvents;
}

/** Whether the current command cannot hold the events of this many more deletes. */
export function exceedsHeldEvents({ point, thresholds }: WriteBatch, count: number): boolean {
  return point.nextEvent.sub + count > thresholds.maxHeldEvents;
}

/** Deletes a range with a range tombstone, and returns the number of keys. */
export async function tombstoneRange(batch: WriteBatch, keys: Keys): Promise<number> {
  const source = await batch.source(0, keys);
  const count = await source.count(keys);
  // Write no tombstone for an empty range. A tombstone is stored under the position of its first event, so it would
  // collide with the next range's tombstone.
  if (count === 0) return 0;
  const { counts } = batch.bounds;
  // The store counts keys per block. Only the partly covered blocks at the two ends of the range need a scan.
  const ends = new RemovalCounts(counts);
  for (const part of counts.within(keys).parts) {
    for await (const page of source.pages(part, { descending: false, pageRows: KEYS_PER_CHUNK })) {
      ends.add(page.map(({ key }) => keyTextOf(key)));
    }
  }
  addTombstone(batch, keys, count, ends);
  return count;
}

/** Like `tombstoneRange`, but reads nothing, because the caller knows all keys of the range. */
function tombstoneRun(batch: WriteBatch, keyTexts: readonly string[]): void {
  const keys = rangeAround(keyTexts);
  const { counts } = batch.bounds;
  const ends = new RemovalCounts(counts);
  for (const part of counts.within(keys).parts) {
    const [from, to] = [keyTextOf(part.key), keyTextOf(part.rangeEnd!)];
    ends.add(keyTexts.filter((keyText) => from <= keyText && keyText < to));
  }
  addTombstone(batch, keys, keyTexts.length, ends);
}

function addTombstone(batch: WriteBatch, keys: Keys, count: number, ends: RemovalCounts): void {
  batch.unlisted.tombstoned.push({ keys, first: batch.point.nextEvent, ends, authorship: batch.authorship });
  batch.countDeletes(count);
}

/**
 * Deletes existing keys, outside a transaction. A run is a sequence of keys with no other key between them, so one
 * range tombstone can delete it. Each tombstone slows reads, so there is at most one per `minRunKeys` keys:
 *
 * - If the number of runs is within that limit, every run of two or more keys gets a tombstone.
 * - Otherwise, only the runs of at least `minRunKeys` keys get one.
 *
 * The events of all other keys are prewritten, which delays later entries.
 *
 * @param runs from `splitIntoRuns`. Their keys must sort after all keys that the command has deleted so far.
 */
export async function deleteRuns(batch: WriteBatch, runs: readonly (readonly string[])[]): Promise<void> {
  const { minRunKeys } = batch.thresholds;
  const keyCount = runs.reduce((sum, { length }) => sum + length, 0);
  const areRunsFew = runs.length <= Math.ceil(keyCount / minRunKeys);
  const scattered: string[] = [];
  for (const run of runs) {
    if (run.length > 1 && (areRunsFew || run.length >= minRunKeys)) {
      await deleteScattered(batch, scattered.splice(0));
      tombstoneRun(batch, run);
    } else {
      scattered.push(...run);
    }
  }
  await deleteScattered(batch, scattered);
}

async function deleteScattered(batch: WriteBatch, keyTexts: readonly string[]): Promise<void> {
  for (let start = 0; start < keyTexts.length; start += KEYS_PER_CHUNK) {
    await prewriteDeletes(batch, buffersOf(keyTexts.slice(start, start + KEYS_PER_CHUNK)));
  }
}

async function prewriteDeletes(batch: WriteBatch, keys: readonly Buffer[]): Promise<void> {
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
