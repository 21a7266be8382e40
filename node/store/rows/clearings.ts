/**
 * Ranges that were deleted with more keys than a batch holds in memory. For whoever reads, their keys have gone with the entry that
 * deleted them. Each key still needs its events in history, though, and for millions that takes a minute: so the rows of a range
 * stay where they are, and are turned into history in small steps while everything else goes on.
 *
 * A row for each such range comes with the batch of its entry and goes with its last step, so a restart continues where this
 * ended. Before a key of the range is put again, the events around it are made out of turn, and two ranges are left: `makeWay`.
 * The events of a delete are numbered in order of key, so how many keys come before tells their places in history.
 */
import { readAuthorship, writeAuthorship } from '../codec/authorship-codec.ts';
import { ByteReader } from '../codec/byte-reader.ts';
import { ByteWriter } from '../codec/byte-writer.ts';
import type { Engine, EngineOperation, EngineReader } from '../engine.ts';
import { Exclusive } from '../exclusive.ts';
import { includes, keyAfter } from '../key-range.ts';
import { KeyRanges } from '../key-ranges.ts';
import type { Authorship, Keys } from '../types.ts';
import { BlockCounts, encodeBlocks, readBlocks } from './block-counts.ts';
import {
  attachmentKey,
  clearedCountsKey,
  clearedCountsTable,
  clearingKey,
  clearingTable,
  currentKey,
  currentRange,
  historyKey,
  indexKey,
  keyOfCurrent,
  positionOfClearing,
} from './row-keys.ts';
import { CurrentSource, type RowSource } from './row-source.ts';
import { decodeCurrent, deleteEvent, encodeEvent, encodeIndex, type Position, type Version } from './row-values.ts';
import type { Unwritten } from './unwritten.ts';

export type Clearing = {
  /** The range that was deleted, or what is left of it. */
  readonly keys: Keys;
  /** The place of its first event. */
  readonly first: Position;
  /** The keys from here on have no events yet. */
  readonly next: Buffer;
  /** The place of their first event within the revision. */
  readonly nextSub: number;
  /** How many keys there were before the delete. */
  readonly counts: ClearedCounts;
  readonly authorship: Authorship | null;
};

/** The counts of all that is left of one range, in a row of their own: they are large, and never change. */
type ClearedCounts = { readonly first: Position; readonly counts: BlockCounts };

const PAGE_ROWS = 1000;
const STEP_BYTES = 1 << 20;
/** How many revisions with clearings are remembered for reads that had begun before them. */
const MAX_REMEMBERED = 64;

/** Ranges that were deleted at a revision. */
type Cleared = { readonly revision: number; readonly keys: KeyRanges };

export class Clearings {
  readonly #engine: Engine;
  readonly #unwritten: Unwritten;
  readonly #steps = new Exclusive();
  /** In the order of their events. */
  #open: readonly Clearing[];
  #openKeys: KeyRanges;
  /** Without the counts of their keys, which may be megabytes. */
  #remembered: readonly Cleared[];
  #ended = Promise.withResolvers<void>();

  private constructor(engine: Engine, unwritten: Unwritten, open: readonly Clearing[]) {
    this.#engine = engine;
    this.#unwritten = unwritten;
    this.#open = open;
    this.#openKeys = keysOf(open);
    this.#remembered = open.map(({ keys, first }) => ({ revision: first.revision, keys: new KeyRanges([keys]) }));
    unwritten.isClearing = open.length > 0;
  }

  static async load(engine: Engine, unwritten: Unwritten): Promise<Clearings> {
    return new Clearings(engine, unwritten, await readClearings(engine));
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
      (cleared) => modRevision < cleared.revision && cleared.revision <= revision && cleared.keys.includes(key),
    );
  }

  /**
   * To be called in the moment in which readers see that these ranges are deleted, before that is written.
   *
   * @param begun all of one revision
   * @returns what belongs into the batch that deletes them
   */
  begin(begun: readonly Clearing[]): EngineOperation[] {
    const revision = begun[0]?.first.revision;
    if (revision === undefined) return [];
    this.#setOpen([...this.#open, ...begun]);
    this.#unwritten.isClearing = true;
    const { completeRevision } = this;
    const finished = this.#remembered.filter((one) => one.revision <= completeRevision);
    const unfinished = this.#remembered.filter((one) => one.revision > completeRevision);
    this.#remembered = [...finished.slice(-MAX_REMEMBERED), ...unfinished, { revision, keys: keysOf(begun) }];
    return begun.flatMap((clearing) => [putClearing(clearing), putCounts(clearing.counts)]);
  }

  /** Makes up to `maxKeys` events. True when there is more to do. */
  step(maxKeys: number): Promise<boolean> {
    return this.#steps.run(async () => {
      const [clearing] = this.#open;
      if (clearing === undefined) return false;
      // The row of the clearing must be there before its first step is.
      await this.#unwritten.write();
      const { keys, next, nextSub } = clearing;
      const range = currentRange({ key: next, rangeEnd: keys.rangeEnd });
      const rows = await this.#engine.scan(range, { limit: maxKeys, maxBytes: STEP_BYTES });
      const last = rows.at(-1);
      if (last === undefined) {
        await this.#replace(clearing, [], [{ kind: 'DeleteRange', ...currentRange(keys) }]);
        return !this.isEmpty;
      }
      const versions = rows.map(({ key, value }) => decodeCurrent(keyOfCurrent(key), value));
      const continued = { ...clearing, next: keyAfter(keyOfCurrent(last.key)), nextSub: nextSub + rows.length };
      await this.#replace(clearing, [continued], eventsOf(clearing, versions, nextSub));
      return true;
    });
  }

  /**
   * Removes all rows of a deleted key except its events, so that it can be put again.
   *
   * @param leastKeys how many keys this is done for at least, since others are often put soon after
   */
  makeWay(key: Buffer, leastKeys: number): Promise<void> {
    return this.#steps.run(async () => {
      await this.#unwritten.write();
      // A range may have been deleted, filled again in a part, and deleted once more.
      while (this.includes(key)) {
        const at = this.#open.findIndex(({ keys }) => includes(keys, key));
        await this.#split(at, key, leastKeys);
      }
    });
  }

  /** Takes the keys from `key` on out of a clearing. */
  async #split(at: number, key: Buffer, leastKeys: number): Promise<void> {
    const clearing = this.#open[at]!;
    const { keys, first, next, nextSub, counts } = clearing;
    // Rows that an earlier clearing has left are none of this one.
    const rows = new CurrentSource(this.#engine, 0, [], counts.counts, keysOf(this.#open.slice(0, at)));
    if (key.compare(next) < 0) {
      const left = await leftOf(clearing, rows, next, nextSub);
      const done = currentRange({ key: keys.key, rangeEnd: next });
      await this.#replace(clearing, left, [{ kind: 'DeleteRange', ...done }]);
      return;
    }
    const keysBefore = key.equals(next) ? 0 : await rows.count({ key: next, rangeEnd: key });
    const sub = nextSub + keysBefore;
    // With each cut it becomes more, so that there are never more ranges than about the square root of the keys.
    const pageRows = Math.max(leastKeys, this.#open.length);
    const versions = await firstPage(rows, { key, rangeEnd: keys.rangeEnd }, pageRows);
    const before = sub > first.sub ? [{ ...clearing, keys: { key: keys.key, rangeEnd: key } }] : [];
    const last = versions.at(-1);
    const after = last && (await leftOf(clearing, rows, keyAfter(last.key), sub + versions.length));
    const operations = eventsOf(clearing, versions, sub);
    for (const version of versions) operations.push({ kind: 'Delete', key: currentKey(version.key) });
    await this.#replace(clearing, [...before, ...(after ?? [])], operations);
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
  async #replace(clearing: Clearing, left: readonly Clearing[], operations: EngineOperation[]): Promise<void> {
    operations.push({ kind: 'Delete', key: clearingKey(clearing.first) }, ...left.map(putClearing));
    const areCountsNeeded =
      left.length > 0 || this.#open.some((one) => one !== clearing && one.counts === clearing.counts);
    if (!areCountsNeeded) operations.push({ kind: 'Delete', key: clearedCountsKey(clearing.counts.first) });
    await this.#unwritten.writeBeside((written) => {
      this.#unwritten.isClearing = this.#open.length > 1 || left.length > 0;
      return left.length > 0 ? operations : [...operations, this.#unwritten.putApplied(written)];
    });
    const { completeRevision } = this;
    this.#setOpen(this.#open.flatMap((one) => (one === clearing ? left : [one])));
    if (this.completeRevision === completeRevision) return;
    this.#ended.resolve();
    this.#ended = Promise.withResolvers();
  }

  #setOpen(open: readonly Clearing[]): void {
    this.#open = open;
    this.#openKeys = keysOf(open);
  }
}

/**
 * @param first the place of the first event
 * @param all counts of the keys that there were before
 */
export function clearingOf(
  keys: Keys,
  first: Position,
  all: BlockCounts,
  authorship: Authorship | null = null,
): Clearing {
  const counts = { first, counts: all.wholeBlocksIn(keys) };
  return { keys, first, next: keys.key, nextSub: first.sub, counts, authorship };
}

function keysOf(clearings: readonly Clearing[]): KeyRanges {
  return new KeyRanges(clearings.map(({ keys }) => keys));
}

/** The keys from `next` on as a clearing of their own. None where there are no rows: it would take the place of the one after it. */
async function leftOf(clearing: Clearing, rows: RowSource, next: Buffer, nextSub: number): Promise<Clearing[]> {
  const keys = { key: next, rangeEnd: clearing.keys.rangeEnd };
  if ((await firstPage(rows, keys, 1)).length === 0) return [];
  return [{ ...clearing, keys, first: { revision: clearing.first.revision, sub: nextSub }, next, nextSub }];
}

async function firstPage(rows: RowSource, keys: Keys, pageRows: number): Promise<readonly Version[]> {
  for await (const page of rows.pages(keys, { descending: false, pageRows })) return page;
  return [];
}

/** What becomes of keys that are deleted: their events, the first with this number. */
function eventsOf({ first, authorship }: Clearing, versions: readonly Version[], sub: number): EngineOperation[] {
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

function putClearing({ keys, first, next, nextSub, authorship }: Clearing): EngineOperation {
  const writer = new ByteWriter(32 + keys.key.length + next.length + (keys.rangeEnd?.length ?? 0));
  writer.varint(nextSub + (authorship === null ? 0 : HAS_AUTHOR));
  if (authorship !== null) writeAuthorship(writer, authorship);
  writer.bytes(next);
  writer.bytes(keys.key);
  writer.raw(keys.rangeEnd!);
  return { kind: 'Put', key: clearingKey(first), value: writer.finish() };
}

function putCounts({ first, counts }: ClearedCounts): EngineOperation {
  const blocks = new Map(counts.blocks.map(({ from, count }) => [from, count]));
  return { kind: 'Put', key: clearedCountsKey(first), value: encodeBlocks(blocks) };
}

export async function readClearings(reader: EngineReader): Promise<readonly Clearing[]> {
  const all: ClearedCounts[] = [];
  for await (const rows of reader.pages(clearedCountsTable(), { pageRows: PAGE_ROWS, pageBytes: STEP_BYTES })) {
    for (const { key, value } of rows) {
      const blocks = new Map<string, number>();
      readBlocks(value, blocks);
      const counts = new BlockCounts([...blocks].map(([from, count]) => ({ from, count, last: null })));
      all.push({ first: positionOfClearing(key), counts });
    }
  }
  const clearings: Clearing[] = [];
  for await (const rows of reader.pages(clearingTable(), { pageRows: PAGE_ROWS, pageBytes: STEP_BYTES })) {
    for (const { key, value } of rows) {
      const fields = new ByteReader(value);
      const numbered = fields.varint();
      const authorship = numbered < HAS_AUTHOR ? null : readAuthorship(fields);
      const next = fields.bytes();
      const keys = { key: fields.bytes(), rangeEnd: fields.rest() };
      const first = positionOfClearing(key);
      const counts = all.findLast((one) => !isAfter(one.first, first))!;
      clearings.push({ keys, first, next, nextSub: numbered % HAS_AUTHOR, counts, authorship });
    }
  }
  return clearings;
}

function isAfter(one: Position, other: Position): boolean {
  return one.revision > other.revision || (one.revision === other.revision && one.sub > other.sub);
}
