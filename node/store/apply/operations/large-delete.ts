/**
 * Deletes keys whose events would not fit in memory. A range gets a range tombstone (history/range-tombstones.ts). The
 * keys of ended leases, or of a revision that a standby copies, can be scattered, so their events may have to be
 * written ahead of the batch instead (prewritten-deletes.ts). See docs/internals/large-deletes.md.
 */

import { invariant } from '../../commands/errors.ts';
import type { EngineOperation } from '../../engine/engine.ts';
import { PrewrittenDeletes } from '../../engine/large-deletes/prewritten-deletes.ts';
import { RemovalCounts } from '../../engine/large-deletes/removal-counts.ts';
import { ScannedBlocks } from '../../engine/large-deletes/scanned-blocks.ts';
import type { TombstonedRange } from '../../engine/large-deletes/unlisted-changes.ts';
import type { Version } from '../../engine/layout/row-values.ts';
import { within } from '../../engine/sources/row-source.ts';
import type { StoreView } from '../../engine/store-view.ts';
import { keyAfter } from '../../keys/key-range.ts';
import { KeyRanges } from '../../keys/key-ranges.ts';
import type { Keys, LeaseId } from '../../keys/types.ts';
import { keyTextOf } from '../batch/read-set.ts';
import type { WriteBatch } from '../batch/write-batch.ts';
import { rangeAround } from './contiguous-keys.ts';

/** A range delete gets a tombstone if the deleted keys exceed this total size, however few they are. */
export const MAX_DELETED_KEY_BYTES: number = 4 << 20;
/** Other work can run between two chunks of this size. */
export const KEYS_PER_CHUNK = 1000;

/** Whether the current command cannot hold the events of this many more deletes. */
export function exceedsHeldEvents({ point, thresholds }: WriteBatch, count: number): boolean {
  return point.nextEvent.sub + count > thresholds.maxHeldEvents;
}

/**
 * Deletes a range with a range tombstone, and returns the number of keys. It reads each key at most once.
 *
 * @param first the first versions of the range, if the caller has read them
 */
export async function tombstoneRange(batch: WriteBatch, keys: Keys, first: readonly Version[] = []): Promise<number> {
  const source = await batch.source(0, keys);
  const { counts } = batch.bounds;
  const read = first.length === 0 ? [] : [{ key: keys.key, rangeEnd: keyAfter(first.at(-1)!.key) }];
  // The store counts keys per block. Only the partly covered blocks at the two ends of the range need a scan.
  const { parts } = counts.within(keys);
  let count = first.length;
  for (const middle of new KeyRanges([...read, ...parts]).partsWithout(keys)) count += await source.count(middle);
  const ends = new RemovalCounts(counts);
  const scanned = parts.map((part) => new ScannedBlocks(part, batch.thresholds.blockSizes.full));
  for (const blocks of scanned) {
    const add = (versions: readonly Version[]): void => {
      const keyTexts = versions.map(({ key }) => keyTextOf(key));
      ends.add(keyTexts);
      blocks.add(keyTexts);
    };
    add(within(first, blocks.keys));
    for (const unread of new KeyRanges(read).partsWithout(blocks.keys)) {
      for await (const page of source.pages(unread, { descending: false, pageRows: KEYS_PER_CHUNK })) {
        add(page);
        count += page.length;
      }
    }
  }
  // Write no tombstone for an empty range. A tombstone is stored under the position of its first event, so it would
  // collide with the next range's tombstone.
  if (count > 0) addTombstone(batch, { keys, ends, scanned }, count);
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
  addTombstone(batch, { keys, ends, scanned: [] }, keyTexts.length);
}

function addTombstone(batch: WriteBatch, range: Omit<TombstonedRange, 'first' | 'authorship'>, count: number): void {
  batch.unlisted.tombstoned.push({ ...range, first: batch.point.nextEvent, authorship: batch.authorship });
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
 * @param ended the leases whose keys the command deletes entirely
 */
export async function deleteRuns(
  batch: WriteBatch,
  runs: readonly (readonly string[])[],
  ended: readonly LeaseId[] = [],
): Promise<void> {
  const { minRunKeys } = batch.thresholds;
  const keyCount = runs.reduce((sum, { length }) => sum + length, 0);
  const areRunsFew = runs.length <= Math.ceil(keyCount / minRunKeys);
  const scattered: string[] = [];
  for (const run of runs) {
    if (run.length > 1 && (areRunsFew || run.length >= minRunKeys)) {
      await deleteScattered(batch, scattered.splice(0), ended);
      tombstoneRun(batch, run);
    } else {
      scattered.push(...run);
    }
  }
  await deleteScattered(batch, scattered, ended);
}

/** Prepares each chunk while the engine writes the previous one. The chunks have no key in common. */
async function deleteScattered(
  batch: WriteBatch,
  keyTexts: readonly string[],
  ended: readonly LeaseId[],
): Promise<void> {
  if (keyTexts.length === 0) return;
  const { unlisted, bounds, authorship, thresholds } = batch;
  unlisted.prewrittenDeletes ??= new PrewrittenDeletes(bounds.counts, authorship, ended, thresholds.minRunKeys);
  const view = await batch.view();
  let writing: Promise<void> | undefined;
  for (let start = 0; start < keyTexts.length; start += thresholds.keysPerPrewrite) {
    const chunk = keyTexts.slice(start, start + thresholds.keysPerPrewrite);
    const [rows] = await Promise.all([deleteChunk(batch, view, unlisted.prewrittenDeletes, chunk), writing]);
    writing = batch.prewrite('Deletes', rows);
  }
  await writing;
}

/** @returns the rows to prewrite. The keys that the batch has loaded are deleted with the batch instead. */
async function deleteChunk(
  batch: WriteBatch,
  view: StoreView,
  deletes: PrewrittenDeletes,
  keyTexts: readonly string[],
): Promise<EngineOperation[]> {
  // The previous chunk reaches the engine during this turn.
  await view.reader.yieldTurn();
  // The versions from the first key on that memory lacks. Collecting the cached ones would make V8 promote them.
  let read: Iterator<Version | null> | undefined;
  for (let n = 0; n < keyTexts.length; n += 1) {
    const keyText = keyTexts[n]!;
    const key = Buffer.from(keyText, 'latin1');
    let stored = read === undefined ? batch.caches.version(keyText, key) : undefined;
    if (stored === undefined) {
      read ??= (await view.newest(buffersOf(keyTexts.slice(n)))).values();
      stored = read.next().value;
    }
    if (batch.isLoaded(keyText)) {
      batch.delete(key);
    } else {
      invariant(stored != null, 'only an existing key can be deleted');
      deletes.add(stored, keyText, batch.point.nextEvent);
      batch.countDeletes(1);
    }
  }
  return deletes.takeRows();
}

export function buffersOf(keyTexts: readonly string[]): Buffer[] {
  return keyTexts.map((keyText) => Buffer.from(keyText, 'latin1'));
}
