/**
 * Range tombstones mark deleted ranges that have more keys than a batch can hold in memory. For readers, the keys
 * disappear when the entry is applied. Each key still needs a delete event in history, which takes a minute for
 * millions of keys. The keys' rows (their RocksDB key-value pairs) therefore stay in place and are converted to events
 * in small background steps.
 *
 * Each tombstone is stored in a row until its last step, so the work resumes after a restart.
 *
 * A key in the range needs its delete event before it can be put again. `splitAround` therefore creates the events
 * around that key early, which splits the tombstone in two. This is possible because delete events are numbered in key
 * order: a key's position in history follows from the number of keys before it.
 */
import { readAuthorship, writeAuthorship } from '../codec/authorship-codec.ts';
import { ByteReader } from '../codec/byte-reader.ts';
import { ByteWriter } from '../codec/byte-writer.ts';
import type { Engine, EngineOperation, EngineReader } from '../engine.ts';
import { includes, keyAfter } from '../key-range.ts';
import { KeyRanges } from '../key-ranges.ts';
import { Mutex } from '../mutex.ts';
import type { Authorship, Keys } from '../types.ts';
import { BlockCounts, encodeBlocks, readBlocks } from './block-counts.ts';
import {
  attachmentKey,
  currentKey,
  currentRange,
  historyKey,
  indexKey,
  keyOfCurrent,
  positionOfRangeTombstone,
  rangeTombstoneKey,
  rangeTombstoneTable,
  tombstoneCountsKey,
  tombstoneCountsTable,
} from './row-keys.ts';
import { CurrentSource, type RowSource } from './row-source.ts';
import { decodeCurrent, deleteEvent, encodeEvent, encodeIndex, type Position, type Version } from './row-values.ts';
import type { WriteBuffer } from './write-buffer.ts';

export type RangeTombstone = {
  /** The deleted range, or its remaining part. */
  readonly keys: Keys;
  /** The position of the range's first event. */
  readonly first: Position;
  /** The first key that has no event yet. */
  readonly next: Buffer;
  /** The position of that key's event within the revision. */
  readonly nextSub: number;
  /** The key counts before the delete. */
  readonly counts: TombstoneCounts;
  readonly authorship: Authorship | null;
};

/**
 * The key counts (block-counts.ts) that all parts of a split tombstone share. They have their own row, because they are
 * large and never change.
 */
type TombstoneCounts = { readonly first: Position; readonly counts: BlockCounts };

const PAGE_ROWS = 1000;
const STEP_BYTES = 1 << 20;
/** How many revisions with range tombstones are remembered, for reads that started before those tombstones. */
const MAX_REMEMBERED = 64;

/** The ranges deleted at a revision. */
type Tombstoned = { readonly revision: number; readonly keys: KeyRanges };

export class RangeTombstones {
  readonly #engine: Engine;
  readonly #writeBuffer: WriteBuffer;
  readonly #steps = new Mutex();
  /** Without this, a put into a deleted range would wait for one step of every pending snapshot or hash. */
  readonly #settling = new Mutex();
  /** The unfinished tombstones, sorted by the position of their events. */
  #open: readonly RangeTombstone[];
  #openKeys: KeyRanges;
  /** The recently deleted ranges, without their key counts, which can take megabytes. */
  #remembered: readonly Tombstoned[];
  #ended = Promise.withResolvers<void>();

  private constructor(engine: Engine, writeBuffer: WriteBuffer, open: readonly RangeTombstone[]) {
    this.#engine = engine;
    this.#writeBuffer = writeBuffer;
    this.#open = open;
    this.#openKeys = keysOf(open);
    this.#remembered = open.map(({ keys, first }) => ({ revision: first.revision, keys: new KeyRanges([keys]) }));
    writeBuffer.hasRangeTombstones = open.length > 0;
  }

  static async load(engine: Engine, writeBuffer: WriteBuffer): Promise<RangeTombstones> {
    return new RangeTombstones(engine, writeBuffer, await readRangeTombstones(engine));
  }

  get isEmpty(): boolean {
    return this.#open.length === 0;
  }

  /** History has all events up to and including this revision. */
  get completeRevision(): number {
    const [oldest] = this.#open;
    return oldest === undefined ? Number.MAX_SAFE_INTEGER : oldest.first.revision - 1;
  }

  /** Whether history lacks events of these keys at or after this revision. */
  lacks(keys: Keys, revision: number): boolean {
    if (revision <= this.completeRevision + 1) return this.#openKeys.overlaps(keys);
    return keysOf(this.#open.filter(({ first }) => first.revision >= revision)).overlaps(keys);
  }

  /**
   * Call when an engine snapshot is taken.
   *
   * @returns a function that gives the ranges that are deleted as of a revision but still have rows in the snapshot
   */
  inSnapshot(): (revision: number) => KeyRanges {
    const open = this.#open;
    const openKeys = this.#openKeys;
    return (revision) => {
      const isNewest = open.length === 0 || open.at(-1)!.first.revision <= revision;
      return isNewest ? openKeys : keysOf(open.filter(({ first }) => first.revision <= revision));
    };
  }

  /** Whether the key is deleted but may still have a row. */
  includes(key: Buffer): boolean {
    return this.#openKeys.includes(key);
  }

  /**
   * Whether a row that was read belongs to a deleted key.
   *
   * @param modRevision the row's modification revision
   * @param revision the store's revision at the time of the read
   */
  isGone(key: Buffer, modRevision: number, revision: number): boolean {
    return this.#remembered.some(
      (tombstoned) =>
        modRevision < tombstoned.revision && tombstoned.revision <= revision && tombstoned.keys.includes(key),
    );
  }

  /**
   * Call when the deletes become visible to readers, before they are written.
   *
   * @param begun the new tombstones, which must all belong to one revision
   * @returns the operations to add to the batch that deletes the ranges
   */
  begin(begun: readonly RangeTombstone[]): EngineOperation[] {
    const revision = begun[0]?.first.revision;
    if (revision === undefined) return [];
    this.#setOpen([...this.#open, ...begun]);
    this.#writeBuffer.hasRangeTombstones = true;
    const { completeRevision } = this;
    const finished = this.#remembered.filter((one) => one.revision <= completeRevision);
    const unfinished = this.#remembered.filter((one) => one.revision > completeRevision);
    this.#remembered = [...finished.slice(-MAX_REMEMBERED), ...unfinished, { revision, keys: keysOf(begun) }];
    return begun.flatMap((tombstone) => [putRangeTombstone(tombstone), putCounts(tombstone.counts)]);
  }

  /** Creates up to `maxKeys` events, and returns true if more remain. */
  step(maxKeys: number): Promise<boolean> {
    return this.#steps.run(async () => {
      const [tombstone] = this.#open;
      if (tombstone === undefined) return false;
      // The tombstone's row must be written before its first step.
      await this.#writeBuffer.write();
      const { keys, next, nextSub } = tombstone;
      const range = currentRange({ key: next, rangeEnd: keys.rangeEnd });
      const rows = await this.#engine.scan(range, { limit: maxKeys, maxBytes: STEP_BYTES, hasSmallValues: true });
      const last = rows.at(-1);
      if (last === undefined) {
        await this.#replace(tombstone, [], [{ kind: 'DeleteRange', ...currentRange(keys) }]);
        return !this.isEmpty;
      }
      const versions = rows.map(({ key, value }) => decodeCurrent(keyOfCurrent(key), value));
      const continued = { ...tombstone, next: keyAfter(keyOfCurrent(last.key)), nextSub: nextSub + rows.length };
      await this.#replace(tombstone, [continued], eventsOf(tombstone, versions, nextSub));
      return true;
    });
  }

  /**
   * Converts a deleted key's rows to its delete event, so that the key can be put again.
   *
   * @param leastKeys the minimum number of keys to convert, because nearby keys are often put soon afterwards
   */
  splitAround(key: Buffer, leastKeys: number): Promise<void> {
    return this.#steps.run(async () => {
      await this.#writeBuffer.write();
      // Several tombstones can cover a key if its range was deleted, partly refilled and deleted again.
      while (this.includes(key)) {
        const at = this.#open.findIndex(({ keys }) => includes(keys, key));
        await this.#split(at, key, leastKeys);
      }
    });
  }

  /** Splits a tombstone so that it no longer covers `key` and some neighboring keys. */
  async #split(at: number, key: Buffer, leastKeys: number): Promise<void> {
    const tombstone = this.#open[at]!;
    const { keys, first, next, nextSub, counts } = tombstone;
    // Rows covered by an earlier tombstone do not belong to this one.
    const rows = new CurrentSource(this.#engine, 0, [], counts.counts, keysOf(this.#open.slice(0, at)));
    if (key.compare(next) < 0) {
      const left = await leftOf(tombstone, rows, next, nextSub);
      const done = currentRange({ key: keys.key, rangeEnd: next });
      await this.#replace(tombstone, left, [{ kind: 'DeleteRange', ...done }]);
      return;
    }
    const keysBefore = key.equals(next) ? 0 : await rows.count({ key: next, rangeEnd: key });
    const sub = nextSub + keysBefore;
    // Convert more keys per split as the number of tombstones grows. This limits the number of tombstones to about the
    // square root of the number of keys.
    const pageRows = Math.max(leastKeys, this.#open.length);
    const versions = await firstPage(rows, { key, rangeEnd: keys.rangeEnd }, pageRows);
    const before = sub > first.sub ? [{ ...tombstone, keys: { key: keys.key, rangeEnd: key } }] : [];
    const last = versions.at(-1);
    const after = last && (await leftOf(tombstone, rows, keyAfter(last.key), sub + versions.length));
    const operations = eventsOf(tombstone, versions, sub);
    for (const version of versions) operations.push({ kind: 'Delete', key: currentKey(version.key) });
    await this.#replace(tombstone, [...before, ...(after ?? [])], operations);
  }

  /** Resolves when all tombstoned rows have been converted. */
  settle(): Promise<void> {
    return this.#settling.run(async () => {
      while (await this.step(PAGE_ROWS));
    });
  }

  /** Resolves when `completeRevision` advances. */
  get nextEnd(): Promise<void> {
    return this.#ended.promise;
  }

  /** Writes a tombstone's progress and replaces the tombstone with its remaining parts. */
  async #replace(
    tombstone: RangeTombstone,
    left: readonly RangeTombstone[],
    operations: EngineOperation[],
  ): Promise<void> {
    operations.push({ kind: 'Delete', key: rangeTombstoneKey(tombstone.first) }, ...left.map(putRangeTombstone));
    const areCountsNeeded =
      left.length > 0 || this.#open.some((one) => one !== tombstone && one.counts === tombstone.counts);
    if (!areCountsNeeded) operations.push({ kind: 'Delete', key: tombstoneCountsKey(tombstone.counts.first) });
    await this.#writeBuffer.writeBeside((written) => {
      this.#writeBuffer.hasRangeTombstones = this.#open.length > 1 || left.length > 0;
      return left.length > 0 ? operations : [...operations, this.#writeBuffer.putApplied(written)];
    });
    const { completeRevision } = this;
    this.#setOpen(this.#open.flatMap((one) => (one === tombstone ? left : [one])));
    if (this.completeRevision === completeRevision) return;
    this.#ended.resolve();
    this.#ended = Promise.withResolvers();
  }

  #setOpen(open: readonly RangeTombstone[]): void {
    this.#open = open;
    this.#openKeys = keysOf(open);
  }
}

/**
 * @param first the position of the first event
 * @param all the key counts before the delete
 */
export function rangeTombstoneOf(
  keys: Keys,
  first: Position,
  all: BlockCounts,
  authorship: Authorship | null = null,
): RangeTombstone {
  const counts = { first, counts: all.wholeBlocksIn(keys) };
  return { keys, first, next: keys.key, nextSub: first.sub, counts, authorship };
}

function keysOf(tombstones: readonly RangeTombstone[]): KeyRanges {
  return new KeyRanges(tombstones.map(({ keys }) => keys));
}

/**
 * The tombstone for the keys from `next` on. None is created if no rows remain: tombstones are stored by the position
 * of their first event, so an empty one would collide with the next.
 */
async function leftOf(
  tombstone: RangeTombstone,
  rows: RowSource,
  next: Buffer,
  nextSub: number,
): Promise<RangeTombstone[]> {
  const keys = { key: next, rangeEnd: tombstone.keys.rangeEnd };
  if ((await firstPage(rows, keys, 1)).length === 0) return [];
  return [{ ...tombstone, keys, first: { revision: tombstone.first.revision, sub: nextSub }, next, nextSub }];
}

async function firstPage(rows: RowSource, keys: Keys, pageRows: number): Promise<readonly Version[]> {
  for await (const page of rows.pages(keys, { descending: false, pageRows })) return page;
  return [];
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

/** A flag that is stored in the same integer as `nextSub`, above its 32 bits. */
const HAS_AUTHOR = 2 ** 32;

function putRangeTombstone({ keys, first, next, nextSub, authorship }: RangeTombstone): EngineOperation {
  const writer = new ByteWriter(32 + keys.key.length + next.length + (keys.rangeEnd?.length ?? 0));
  writer.varint(nextSub + (authorship === null ? 0 : HAS_AUTHOR));
  if (authorship !== null) writeAuthorship(writer, authorship);
  writer.bytes(next);
  writer.bytes(keys.key);
  writer.raw(keys.rangeEnd!);
  return { kind: 'Put', key: rangeTombstoneKey(first), value: writer.finish() };
}

function putCounts({ first, counts }: TombstoneCounts): EngineOperation {
  const blocks = new Map(counts.blocks.map(({ from, count }) => [from, count]));
  return { kind: 'Put', key: tombstoneCountsKey(first), value: encodeBlocks(blocks) };
}

export async function readRangeTombstones(reader: EngineReader): Promise<readonly RangeTombstone[]> {
  const all: TombstoneCounts[] = [];
  for await (const rows of reader.pages(tombstoneCountsTable(), { pageRows: PAGE_ROWS, pageBytes: STEP_BYTES })) {
    for (const { key, value } of rows) {
      const blocks = new Map<string, number>();
      readBlocks(value, blocks);
      const counts = new BlockCounts([...blocks].map(([from, count]) => ({ from, count, last: null })));
      all.push({ first: positionOfRangeTombstone(key), counts });
    }
  }
  const tombstones: RangeTombstone[] = [];
  for await (const rows of reader.pages(rangeTombstoneTable(), { pageRows: PAGE_ROWS, pageBytes: STEP_BYTES })) {
    for (const { key, value } of rows) {
      const fields = new ByteReader(value);
      const numbered = fields.varint();
      const authorship = numbered < HAS_AUTHOR ? null : readAuthorship(fields);
      const next = fields.bytes();
      const keys = { key: fields.bytes(), rangeEnd: fields.rest() };
      const first = positionOfRangeTombstone(key);
      const counts = all.findLast((one) => !isAfter(one.first, first))!;
      tombstones.push({ keys, first, next, nextSub: numbered % HAS_AUTHOR, counts, authorship });
    }
  }
  return tombstones;
}

function isAfter(one: Position, other: Position): boolean {
  return one.revision > other.revision || (one.revision === other.revision && one.sub > other.sub);
}
