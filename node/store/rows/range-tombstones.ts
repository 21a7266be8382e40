/**
 * Ranges that were deleted with more keys than a batch holds in memory. For whoever reads, their keys have gone with the entry that
 * deleted them. Each key still needs its events in history, though, and for millions that takes a minute: so the rows of a range
 * stay where they are, and are turned into history in small steps while everything else goes on.
 *
 * A row for each such range comes with the batch of its entry and goes with its last step, so a restart continues where this
 * ended. Before a key of the range is put again, the events around it are made out of turn, and two ranges are left: `splitAround`.
 * The events of a delete are numbered in order of key, so how many keys come before tells their places in history.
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
  /** The range that was deleted, or what is left of it. */
  readonly keys: Keys;
  /** The place of its first event. */
  readonly first: Position;
  /** The keys from here on have no events yet. */
  readonly next: Buffer;
  /** The place of their first event within the revision. */
  readonly nextSub: number;
  /** How many keys there were before the delete. */
  readonly counts: TombstoneCounts;
  readonly authorship: Authorship | null;
};

/** The counts of all that is left of one range, in a row of their own: they are large, and never change. */
type TombstoneCounts = { readonly first: Position; readonly counts: BlockCounts };

const PAGE_ROWS = 1000;
const STEP_BYTES = 1 << 20;
/** How many revisions with clearings are remembered for reads that had begun before them. */
const MAX_REMEMBERED = 64;

/** Ranges that were deleted at a revision. */
type Tombstoned = { readonly revision: number; readonly keys: KeyRanges };

export class RangeTombstones {
  readonly #engine: Engine;
  readonly #writeBuffer: WriteBuffer;
  readonly #steps = new Mutex();
  /** In the order of their events. */
  #open: readonly RangeTombstone[];
  #openKeys: KeyRanges;
  /** Without the counts of their keys, which may be megabytes. */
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

  /** All events through this revision are in history. */
  get completeRevision(): number {
    const [oldest] = this.#open;
    return oldest === undefined ? Number.MAX_SAFE_INTEGER : oldest.first.revision - 1;
  }

  /** Whether history lacks events of these keys, at this revision or a later one. */
  lacks(keys: Keys, revision: number): boolean {
    if (revision <= this.completeRevision + 1) return this.#openKeys.overlaps(keys);
    return keysOf(this.#open.filter(({ first }) => first.revision >= revision)).overlaps(keys);
  }

  /**
   * To be called in the moment in which a snapshot of the engine is taken.
   *
   * @returns finds the ranges whose rows are still in it, though their keys are gone at a revision
   */
  inSnapshot(): (revision: number) => KeyRanges {
    const open = this.#open;
    const openKeys = this.#openKeys;
    return (revision) => {
      const isNewest = open.length === 0 || open.at(-1)!.first.revision <= revision;
      return isNewest ? openKeys : keysOf(open.filter(({ first }) => first.revision <= revision));
    };
  }

  /** Whether the row of this key may still be there, though the key is gone. */
  includes(key: Buffer): boolean {
    return this.#openKeys.includes(key);
  }

  /**
   * Whether a row that was read is that of a key which is gone.
   *
   * @param modRevision of the row
   * @param revision the store's at the moment of the read
   */
  isGone(key: Buffer, modRevision: number, revision: number): boolean {
    return this.#remembered.some(
      (tombstoned) =>
        modRevision < tombstoned.revision && tombstoned.revision <= revision && tombstoned.keys.includes(key),
    );
  }

  /**
   * To be called in the moment in which readers see that these ranges are deleted, before that is written.
   *
   * @param begun all of one revision
   * @returns what belongs into the batch that deletes them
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

  /** Makes up to `maxKeys` events. True when there is more to do. */
  step(maxKeys: number): Promise<boolean> {
    return this.#steps.run(async () => {
      const [tombstone] = this.#open;
      if (tombstone === undefined) return false;
      // The row of the clearing must be there before its first step is.
      await this.#writeBuffer.write();
      const { keys, next, nextSub } = tombstone;
      const range = currentRange({ key: next, rangeEnd: keys.rangeEnd });
      const rows = await this.#engine.scan(range, { limit: maxKeys, maxBytes: STEP_BYTES });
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
   * Removes all rows of a deleted key except its events, so that it can be put again.
   *
   * @param leastKeys how many keys this is done for at least, since others are often put soon after
   */
  splitAround(key: Buffer, leastKeys: number): Promise<void> {
    return this.#steps.run(async () => {
      await this.#writeBuffer.write();
      // A range may have been deleted, filled again in a part, and deleted once more.
      while (this.includes(key)) {
        const at = this.#open.findIndex(({ keys }) => includes(keys, key));
        await this.#split(at, key, leastKeys);
      }
    });
  }

  /** Takes the keys from `key` on out of a clearing. */
  async #split(at: number, key: Buffer, leastKeys: number): Promise<void> {
    const tombstone = this.#open[at]!;
    const { keys, first, next, nextSub, counts } = tombstone;
    // Rows that an earlier clearing has left are none of this one.
    const rows = new CurrentSource(this.#engine, 0, [], counts.counts, keysOf(this.#open.slice(0, at)));
    if (key.compare(next) < 0) {
      const left = await leftOf(tombstone, rows, next, nextSub);
      const done = currentRange({ key: keys.key, rangeEnd: next });
      await this.#replace(tombstone, left, [{ kind: 'DeleteRange', ...done }]);
      return;
    }
    const keysBefore = key.equals(next) ? 0 : await rows.count({ key: next, rangeEnd: key });
    const sub = nextSub + keysBefore;
    // With each cut it becomes more, so that there are never more ranges than about the square root of the keys.
    const pageRows = Math.max(leastKeys, this.#open.length);
    const versions = await firstPage(rows, { key, rangeEnd: keys.rangeEnd }, pageRows);
    const before = sub > first.sub ? [{ ...tombstone, keys: { key: keys.key, rangeEnd: key } }] : [];
    const last = versions.at(-1);
    const after = last && (await leftOf(tombstone, rows, keyAfter(last.key), sub + versions.length));
    const operations = eventsOf(tombstone, versions, sub);
    for (const version of versions) operations.push({ kind: 'Delete', key: currentKey(version.key) });
    await this.#replace(tombstone, [...before, ...(after ?? [])], operations);
  }

  /** Resolves when the rows of all these ranges are gone. */
  async settle(): Promise<void> {
    while (await this.step(PAGE_ROWS));
  }

  /** Resolves when `completeRevision` has grown. */
  get nextEnd(): Promise<void> {
    return this.#ended.promise;
  }

  /** Writes what was done for a clearing, and goes on with what is left of it. */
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
 * @param first the place of the first event
 * @param all counts of the keys that there were before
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

/** The keys from `next` on as a clearing of their own. None where there are no rows: it would take the place of the one after it. */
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

/** What becomes of keys that are deleted: their events, the first with this number. */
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

/** Beside the number of an event, which has 32 bits. */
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
