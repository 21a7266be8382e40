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
 * 2. `step` converts some keys of the oldest tombstone, and advances `next`. With the last key, it removes all rows of
 *    the range, and the tombstone.
 * 3. A key in the range needs its delete event before it can be put again. `splitAround` converts such keys and
 *    some following ones early, and removes their rows. Smaller tombstones remain between them (tombstone-split.ts).
 *
 * Each conversion stores the changed tombstone in the same write as its events, so the work resumes after a restart.
 * docs/internals/large-deletes.md describes the other ways to delete many keys.
 */

import { Mutex } from '../../../platform/runtime/mutex.ts';
import type { AppliedBatch } from '../engine/applied-batch.ts';
import type { EngineOperation, EngineReader } from '../engine/engine.ts';
import type { IsolatedEngine } from '../engine/isolated-engine.ts';
import {
  PendingTombstones,
  type RangeTombstone,
  type TombstoneCounts,
} from '../engine/large-deletes/pending-tombstones.ts';
import { putCounts, putRangeTombstone } from '../engine/large-deletes/tombstone-rows.ts';
import {
  attachmentKey,
  currentKey,
  currentRange,
  historyKey,
  indexKey,
  keyOfCurrent,
  rangeTombstoneKey,
  tombstoneCountsKey,
} from '../engine/layout/row-keys.ts';
import { decodeCurrent, deleteEvent, encodeEvent, encodeIndex, type Version } from '../engine/layout/row-values.ts';
import { bytesOf, CurrentSource, type RowSource } from '../engine/sources/row-source.ts';
import type { StoreView } from '../engine/store-view.ts';
import type { WriteBuffer } from '../engine/write-buffer.ts';
import { includes, keyAfter } from '../keys/key-range.ts';
import { partitionPoint } from '../keys/partition-point.ts';
import type { KeyBlocks } from '../memory/counts/key-blocks.ts';
import { partOf, readSplit } from './tombstone-split.ts';

const PAGE_ROWS = 1000;
const STEP_BYTES = 1 << 20;
const STEPS_PER_REQUEST = 4;
/** The most keys around which one write splits tombstones. The blocks of all of them are read at once. */
export const MAX_SPLIT_KEYS = 128;
/** Long keys are split in smaller groups, because a block has hundreds of keys that are likely to be as long. */
const MAX_SPLIT_KEY_BYTES = 32 << 10;
/** Limits the events of a split while there are many tombstones. */
const MAX_SPLIT_EVENTS = 5000;

/** A tombstone's remaining parts, and the operations that convert or remove its other rows. */
type Replacement = {
  readonly tombstone: RangeTombstone;
  readonly remainder: readonly RangeTombstone[];
  readonly operations: readonly EngineOperation[];
};

export class RangeTombstones {
  readonly #engine: IsolatedEngine;
  readonly #writeBuffer: WriteBuffer;
  readonly #blocks: KeyBlocks;
  /** Serializes steps and splits, because each reads a tombstone and then replaces it. */
  readonly #conversionMutex = new Mutex();
  /** Serializes `convertAll` and `convertSome`. Otherwise each caller would queue a step, and a split would wait for them all. */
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
    const added = unlisted.tombstoned.map(({ keys, first, ends, scanned, authorship }): RangeTombstone => {
      const whole = this.#blocks.clear(keys, ends);
      const counts = { first, counts: scanned.reduce((coarse, blocks) => blocks.refine(coarse), whole) };
      return { keys, first, next: keys.key, nextSub: first.sub, counts, authorship };
    });
    this.#pending = this.#pending.with(added);
    this.#writeBuffer.addTombstones(
      added,
      added.flatMap((tombstone) => [putRangeTombstone(tombstone), putCounts(tombstone.counts)]),
    );
  }

  /** Creates up to `maxKeys` events of the oldest delete. Returns true while a tombstone remains. */
  step(maxKeys: number): Promise<boolean> {
    return this.#conversionMutex.run(async () => {
      if (this.#pending.isEmpty) return false;
      await this.#writeBuffer.readView(async ({ reader, tombstones }) => {
        const parts = oldestParts(tombstones.all, maxKeys);
        const page = { limit: maxKeys + 1, maxBytes: Math.ceil(STEP_BYTES / parts.length) };
        await this.#replace(await Promise.all(parts.map((part) => convertNext(reader, part, page))));
      });
      return !this.#pending.isEmpty;
    });
  }

  /**
   * Converts the rows of deleted keys to their delete events, so that the keys can be put again or their watches can
   * resume. Keys that no tombstone covers are ignored.
   *
   * @param minEvents how many events the keys share, because nearby keys are often put soon afterwards
   */
  splitAround(keys: readonly Buffer[], minEvents: number): Promise<void> {
    return this.#conversionMutex.run(async () => {
      const isCovered = (key: Buffer): boolean => this.#pending.keys.includes(key);
      let left = keys.toSorted(Buffer.compare).filter((key, n, sorted) => n === 0 || !key.equals(sorted[n - 1]!));
      for (left = left.filter(isCovered); left.length > 0; left = left.filter(isCovered)) {
        const { some, rowsPerKey } = nextSplit(left, minEvents, this.#pending.all.length);
        await this.#writeBuffer.readView(async (view) => this.#replace(await splitAll(view, some, rowsPerKey)));
      }
    });
  }

  /** Resolves when all tombstoned rows have been converted. `convertSome` gets its turn between two steps. */
  async convertAll(): Promise<void> {
    while (await this.#convertAllMutex.run(() => this.step(PAGE_ROWS)));
  }

  /** Converts as many rows as a client's request can wait for. */
  async convertSome(keysPerStep: number): Promise<void> {
    if (this.#pending.isEmpty) return;
    await this.#convertAllMutex.run(async () => {
      for (let steps = 1; (await this.step(keysPerStep)) && steps < STEPS_PER_REQUEST; steps += 1);
    });
  }

  /** Resolves when the oldest pending delete has all of its events, so that `pending.completeRevision` advances. */
  get historyAdvanced(): Promise<void> {
    return this.#historyAdvanced.promise;
  }

  /** Replaces tombstones with their remaining parts, in one write with their progress. */
  async #replace(replacements: readonly Replacement[]): Promise<void> {
    const remainders = new Map(replacements.map(({ tombstone, remainder }) => [tombstone, remainder]));
    const operations = replacements.flatMap(({ tombstone, remainder, operations }): EngineOperation[] => [
      ...operations,
      { kind: 'Delete', key: rangeTombstoneKey(tombstone.first) },
      ...remainder.map(putRangeTombstone),
    ]);
    // All parts of a split tombstone share one row of key counts.
    const unused = new Set(replacements.map(({ tombstone }) => tombstone.counts));
    for (const one of this.#pending.all) if (remainders.get(one)?.length !== 0) unused.delete(one.counts);
    for (const { first } of unused) operations.push({ kind: 'Delete', key: tombstoneCountsKey(first) });
    await this.#engine.write(({ tombstones }) => [operations, { tombstones: tombstones.replacing(remainders) }]);
    const { completeRevision } = this.#pending;
    this.#pending = this.#pending.replacing(remainders);
    if (this.#pending.completeRevision === completeRevision) return;
    this.#historyAdvanced.resolve();
    this.#historyAdvanced = Promise.withResolvers();
  }
}

/**
 * The oldest tombstone, and the following parts of the same range as long as all have at most `maxKeys` rows left.
 * Splits can leave thousands of small parts.
 */
function oldestParts(all: readonly RangeTombstone[], maxKeys: number): readonly RangeTombstone[] {
  const { counts, nextSub } = all[0]!;
  // The rows of a part end before the first position of the next part.
  const fitting = partitionPoint(all, (one) => one.counts === counts && one.first.sub <= nextSub + maxKeys) - 1;
  return all.slice(0, Math.max(1, fitting));
}

/**
 * Converts a page of rows, and removes the tombstone if no row is left. Where tombstones overlap, a row belongs to the
 * oldest, so no earlier tombstone may overlap this one.
 *
 * @param page the limits of the scan. The last row that they allow only shows that rows are left.
 */
async function convertNext(
  reader: EngineReader,
  tombstone: RangeTombstone,
  page: { readonly limit: number; readonly maxBytes: number },
): Promise<Replacement> {
  const { keys, next, nextSub } = tombstone;
  const range = currentRange({ key: next, rangeEnd: keys.rangeEnd });
  const rows = await reader.scan(range, { ...page, hasSmallValues: true });
  const versions = rows.slice(0, page.limit - 1).map(({ key, value }) => decodeCurrent(keyOfCurrent(key), value));
  const operations = eventsOf(tombstone, versions, nextSub);
  if (rows.length === page.limit || bytesOf(rows) >= page.maxBytes) {
    const continued = { ...tombstone, next: keyAfter(versions.at(-1)!.key), nextSub: nextSub + versions.length };
    return { tombstone, remainder: [continued], operations };
  }
  // Thousands of small range deletions would slow the engine's reads.
  if (next.equals(keys.key)) operations.push(...versions.map(removeRow));
  else operations.push({ kind: 'DeleteRange', ...currentRange(keys) });
  return { tombstone, remainder: [], operations };
}

function removeRow({ key }: Version): EngineOperation {
  return { kind: 'Delete', key: currentKey(key) };
}

/** Chooses the keys for one write, and how many rows to convert for each. */
function nextSplit(
  keys: readonly Buffer[],
  minEvents: number,
  tombstoneCount: number,
): { readonly some: readonly Buffer[]; readonly rowsPerKey: number } {
  // Each key can add a tombstone. Converting one row per existing tombstone keeps their number proportional to the
  // square root of the number of rows.
  const events = Math.max(minEvents, tombstoneCount);
  const share = Math.min(1, MAX_SPLIT_EVENTS / events);
  let bytes = 0;
  const some = keys.slice(0, Math.ceil(share * MAX_SPLIT_KEYS)).filter(({ length }, n) => {
    bytes += length;
    return n === 0 || bytes <= MAX_SPLIT_KEY_BYTES;
  });
  return { some, rowsPerKey: Math.ceil((share * events) / some.length) };
}

/** Splits every tombstone that covers one of the sorted keys. Several do if a range was refilled and deleted again. */
function splitAll(
  { reader, tombstones }: StoreView,
  keys: readonly Buffer[],
  rowsPerKey: number,
): Promise<Replacement[]> {
  // The parts of one tombstone do not overlap, so they share a source.
  const sources = new Map<TombstoneCounts, RowSource>();
  const splits: Promise<Replacement>[] = [];
  for (const [at, tombstone] of tombstones.all.entries()) {
    const start = partitionPoint(keys, (key) => key.compare(tombstone.keys.key) < 0);
    if (start === keys.length || !includes(tombstone.keys, keys[start]!)) continue;
    const { counts } = tombstone;
    if (!sources.has(counts)) {
      // Rows covered by an earlier tombstone do not belong to this one.
      const earlier = new PendingTombstones(tombstones.all.slice(0, at).filter((one) => one.counts !== counts));
      sources.set(counts, new CurrentSource(reader, 0, [], counts.counts, earlier.keys));
    }
    const covered = keys.slice(start).filter((key) => includes(tombstone.keys, key));
    splits.push(splitOne(tombstone, sources.get(counts)!, covered, rowsPerKey));
  }
  return Promise.all(splits);
}

async function splitOne(
  tombstone: RangeTombstone,
  rows: RowSource,
  keys: readonly Buffer[],
  rowsPerKey: number,
): Promise<Replacement> {
  const { next, nextSub } = tombstone;
  if (keys[0]!.compare(next) < 0) {
    // These keys already have their events, so the whole converted part is dropped. The hole at `next` finds out
    // whether any rows remain.
    const rest = partOf(tombstone, next, nextSub, tombstone.keys.rangeEnd!);
    const split = await splitOne(rest, rows, [next, ...keys.filter((key) => key.compare(next) > 0)], rowsPerKey);
    const converted = currentRange({ key: tombstone.keys.key, rangeEnd: next });
    return { ...split, tombstone, operations: [{ kind: 'DeleteRange', ...converted }, ...split.operations] };
  }
  const { holes, remainder } = await readSplit(tombstone, rows, keys, rowsPerKey);
  const operations = holes.flatMap(({ sub, versions }) => [
    ...eventsOf(tombstone, versions, sub),
    ...versions.map(removeRow),
  ]);
  return { tombstone, remainder, operations };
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
