/**
 * Range tombstones mark deleted ranges that have more keys than a batch can hold in memory. For readers, the keys
 * disappear when the entry is applied. Each key still needs a delete event in history, which takes a minute for
 * millions of keys. The keys' rows (their RocksDB key-value pairs) therefore stay in place and are converted to events
 * in small background steps.
 *
 * An event's position in history is its revision and its `sub`, the index within that revision. The delete reserves
 * one position per key, in key order, so a key's position follows from the number of keys before it. Keys can
 * therefore be converted in any order, and every member still gets the same history.
 *
 *     keys.key             next                  keys.rangeEnd
 *        |--- have events ---|--- have no events ---|
 *     first.sub            nextSub
 *
 * 1. `applied` records a new tombstone, with `next` at the start of its range.
 * 2. `step` converts some keys of the oldest tombstone, and advances `next`. When no key is left, it removes all rows
 *    of the range, and the tombstone.
 * 3. A key in the range needs its delete event before it can be put again. `splitAround` converts that key and some
 *    following ones early, and removes their rows. Up to two tombstones remain, one on each side.
 *
 * Each conversion stores the changed tombstone in the same write as its events, so the work resumes after a restart.
 * docs/internals/large-deletes.md describes the other ways to delete many keys.
 */

import { Mutex } from '../../../platform/runtime/mutex.ts';
import type { AppliedBatch } from '../applied-batch.ts';
import type { KeyBlocks } from '../counts/key-blocks.ts';
import type { EngineOperation } from '../engine.ts';
import type { IsolatedEngine } from '../isolated-engine.ts';
import { includes, keyAfter } from '../key-range.ts';
import {
  attachmentKey,
  currentKey,
  currentRange,
  historyKey,
  indexKey,
  keyOfCurrent,
  rangeTombstoneKey,
  tombstoneCountsKey,
} from '../layout/row-keys.ts';
import { decodeCurrent, deleteEvent, encodeEvent, encodeIndex, type Version } from '../layout/row-values.ts';
import { CurrentSource, firstPage, type RowSource } from '../sources/row-source.ts';
import type { StoreView } from '../store-view.ts';
import type { WriteBuffer } from '../write-buffer.ts';
import { PendingTombstones, type RangeTombstone } from './pending-tombstones.ts';
import { putCounts, putRangeTombstone } from './tombstone-rows.ts';

const PAGE_ROWS = 1000;
const STEP_BYTES = 1 << 20;

export class RangeTombstones {
  readonly #engine: IsolatedEngine;
  readonly #writeBuffer: WriteBuffer;
  readonly #blocks: KeyBlocks;
  /** Serializes steps and splits, because each reads a tombstone and then replaces it. */
  readonly #conversionMutex = new Mutex();
  /** Serializes `convertAll`. Otherwise each of its callers would queue a step, and a split would wait for them all. */
  readonly #convertAllMutex = new Mutex();
  #pending: PendingTombstones;
  #historyAdvanced = Promise.withResolvers<void>();

  constructor(engine: IsolatedEngine, writeBuffer: WriteBuffer, blocks: KeyBlocks, pending: PendingTombstones) {
    this.#engine = engine;
    this.#writeBuffer = writeBuffer;
    this.#blocks = blocks;
    this.#pending = pending;
  }

  /** The tombstones of all applied entries. A view can be older, so its readers must use the view's own tombstones. */
  get pending(): PendingTombstones {
    return this.#pending;
  }

  /** Records the tombstones of a batch, and moves the key counts of their ranges from the store to the tombstones. */
  applied({ unlisted }: AppliedBatch): void {
    if (unlisted === null) return;
    const added = unlisted.tombstoned.map(({ keys, first, ends, authorship }): RangeTombstone => {
      const counts = { first, counts: this.#blocks.clear(keys, ends) };
      return { keys, first, next: keys.key, nextSub: first.sub, counts, authorship };
    });
    this.#pending = this.#pending.with(added);
    this.#writeBuffer.addTombstones(
      added,
      added.flatMap((tombstone) => [putRangeTombstone(tombstone), putCounts(tombstone.counts)]),
    );
  }

  /** Creates up to `maxKeys` events, or removes a fully converted tombstone. Returns true while a tombstone remains. */
  step(maxKeys: number): Promise<boolean> {
    return this.#conversionMutex.run(async () => {
      if (!this.#pending.isEmpty) await this.#writeBuffer.readView((view) => this.#convertOldest(view, maxKeys));
      return !this.#pending.isEmpty;
    });
  }

  async #convertOldest({ reader, tombstones }: StoreView, maxKeys: number): Promise<void> {
    // Where tombstones overlap, a row belongs to the oldest, so this one owns every row in its range.
    const tombstone = tombstones.all[0]!;
    const { keys, next, nextSub } = tombstone;
    const range = currentRange({ key: next, rangeEnd: keys.rangeEnd });
    const rows = await reader.scan(range, { limit: maxKeys, maxBytes: STEP_BYTES, hasSmallValues: true });
    const last = rows.at(-1);
    if (last === undefined) return this.#replace(tombstone, [], [{ kind: 'DeleteRange', ...currentRange(keys) }]);
    const versions = rows.map(({ key, value }) => decodeCurrent(keyOfCurrent(key), value));
    const continued = { ...tombstone, next: keyAfter(keyOfCurrent(last.key)), nextSub: nextSub + rows.length };
    await this.#replace(tombstone, [continued], eventsOf(tombstone, versions, nextSub));
  }

  /**
   * Converts a deleted key's rows to its delete event, so that the key can be put again or its watches can resume.
   *
   * @param minKeys the minimum number of keys to convert, because nearby keys are often put soon afterwards
   */
  splitAround(key: Buffer, minKeys: number): Promise<void> {
    return this.#conversionMutex.run(async () => {
      // Several tombstones can cover a key if its range was deleted, partly refilled and deleted again.
      while (this.#pending.keys.includes(key)) {
        await this.#writeBuffer.readView((view) => this.#split(view, key, minKeys));
      }
    });
  }

  /** Splits the oldest tombstone that covers `key`, so that it no longer covers this key and some neighboring ones. */
  async #split({ reader, tombstones: { all } }: StoreView, key: Buffer, minKeys: number): Promise<void> {
    const at = all.findIndex(({ keys }) => includes(keys, key));
    const tombstone = all[at]!;
    const { keys, first, next, nextSub, counts } = tombstone;
    // Rows covered by an earlier tombstone do not belong to this one.
    const rows = new CurrentSource(reader, 0, [], counts.counts, new PendingTombstones(all.slice(0, at)).keys);
    if (key.compare(next) < 0) {
      // The key already has its event, so it is enough to drop the converted part of the range.
      const remainder = await remainderFrom(tombstone, rows, next, nextSub);
      const converted = currentRange({ key: keys.key, rangeEnd: next });
      await this.#replace(tombstone, remainder, [{ kind: 'DeleteRange', ...converted }]);
      return;
    }
    const keysBefore = key.equals(next) ? 0 : await rows.count({ key: next, rangeEnd: key });
    const sub = nextSub + keysBefore;
    // Convert more keys per split as the number of tombstones grows. This limits the number of tombstones to about the
    // square root of the number of keys.
    const pageRows = Math.max(minKeys, all.length);
    const versions = await firstPage(rows, { key, rangeEnd: keys.rangeEnd }, pageRows);
    // The left part stays if it has any rows, even converted ones, because only the tombstone hides them.
    const before = sub > first.sub ? [{ ...tombstone, keys: { key: keys.key, rangeEnd: key } }] : [];
    const last = versions.at(-1);
    const after = last && (await remainderFrom(tombstone, rows, keyAfter(last.key), sub + versions.length));
    const operations = eventsOf(tombstone, versions, sub);
    for (const version of versions) operations.push({ kind: 'Delete', key: currentKey(version.key) });
    await this.#replace(tombstone, [...before, ...(after ?? [])], operations);
  }

  /** Resolves when all tombstoned rows have been converted. */
  convertAll(): Promise<void> {
    return this.#convertAllMutex.run(async () => {
      while (await this.step(PAGE_ROWS));
    });
  }

  /** Resolves when the oldest pending delete has all of its events, so that `pending.completeRevision` advances. */
  get historyAdvanced(): Promise<void> {
    return this.#historyAdvanced.promise;
  }

  /** Writes a tombstone's progress and replaces the tombstone with its remaining parts. */
  async #replace(
    tombstone: RangeTombstone,
    remainder: readonly RangeTombstone[],
    operations: EngineOperation[],
  ): Promise<void> {
    operations.push({ kind: 'Delete', key: rangeTombstoneKey(tombstone.first) }, ...remainder.map(putRangeTombstone));
    // All parts of a split tombstone share one row of key counts.
    const areCountsNeeded =
      remainder.length > 0 || this.#pending.all.some((one) => one !== tombstone && one.counts === tombstone.counts);
    if (!areCountsNeeded) operations.push({ kind: 'Delete', key: tombstoneCountsKey(tombstone.counts.first) });
    await this.#engine.write(({ tombstones }) => [
      operations,
      { tombstones: tombstones.replacing(tombstone, remainder) },
    ]);
    const { completeRevision } = this.#pending;
    this.#pending = this.#pending.replacing(tombstone, remainder);
    if (this.#pending.completeRevision === completeRevision) return;
    this.#historyAdvanced.resolve();
    this.#historyAdvanced = Promise.withResolvers();
  }
}

/**
 * The tombstone for the keys from `next` on. None is created if no rows remain: tombstones are stored by the position
 * of their first event, so an empty one would collide with the next.
 */
async function remainderFrom(
  tombstone: RangeTombstone,
  rows: RowSource,
  next: Buffer,
  nextSub: number,
): Promise<RangeTombstone[]> {
  const keys = { key: next, rangeEnd: tombstone.keys.rangeEnd };
  if ((await firstPage(rows, keys, 1)).length === 0) return [];
  return [{ ...tombstone, keys, first: { revision: tombstone.first.revision, sub: nextSub }, next, nextSub }];
}

/** The operations that convert deleted keys to events, numbered from `sub`. */
function eventsOf({ first, authorship }: RangeTombstone, versions: readonly Version[], sub: number): EngineOperation[] {
  const { revision } = first;
  const operations: EngineOperation[] = [];
  for (const [n, version] of versions.entries()) {
    const { key, lease } = version;
    const event = deleteEvent(version, revision, sub + n);
    operations.push(
      { kind: 'Put', key: historyKey(revision, event.sub), value: encodeEvent(event, authorship) },
      { kind: 'Put', key: indexKey(key, revision), value: encodeIndex(event, version) },
    );
    if (lease !== 0n) operations.push({ kind: 'Delete', key: attachmentKey(lease, key) });
  }
  return operations;
}
