/**
 * Keeps count of the keys that come and go, by blocks of some hundred consecutive keys, for the whole store: a few megabytes
 * for ten million keys. The counts are right at any time, whatever the blocks are. A store of which nothing is known begins
 * with a single block, and blocks that are too large are cut when somebody has read their keys (block-splitter.ts).
 */
import type { DraftEvent } from '../execute/draft.ts';
import type { Keys } from '../types.ts';
import { BlockCounts, blockAt, firstBlockFrom, type KeyBlock, wholeBlocks } from './block-counts.ts';
import type { RemovalCounts } from './removal-counts.ts';

/** How many keys blocks have. */
export type BlockSizes = {
  /** After a cut, so that most of their growth is still before them: each cut costs a look at all keys. */
  readonly split: number;
  /**
   * A block to whose end keys are added is left at this size, and another one begun: so nobody has to read it. What is much too
   * large is cut into blocks of this size.
   */
  readonly full: number;
  /** Larger blocks are cut. */
  readonly max: number;
};

const SIZES: BlockSizes = { split: 128, full: 512, max: 2048 };
/** Longer texts are not kept, as keys may be as large as requests. Keys that have this much in common stay in one block. */
const MAX_TEXT_BYTES = 1024;

/** A block whose keys are being read, with those that come and go meanwhile. */
export type Split = {
  readonly from: string;
  /** Where the next block begins; null where there is none. */
  readonly to: string | null;
  /** How many keys the pieces get. */
  readonly size: number;
  readonly changes: { readonly keyText: string; readonly revision: number; readonly difference: 1 | -1 }[];
};

export class KeyBlocks {
  readonly #sizes: BlockSizes;
  #blocks: KeyBlock[];
  #keyCount: number;
  /** What others hold of the present blocks, which are therefore copied before they change; null when nobody does. */
  #counts: BlockCounts | null = null;
  /** The beginnings of blocks that have come, changed or gone and were not taken yet. */
  #changed = new Set<string>();
  /** The beginnings of blocks that are to be cut. */
  readonly #tooLarge = new Set<string>();
  #split: Split | null = null;

  /** @param blocks in order, at least one */
  constructor(blocks: readonly KeyBlock[], sizes: BlockSizes = SIZES) {
    this.#sizes = sizes;
    this.#blocks = [...blocks];
    this.#keyCount = blocks.reduce((sum, { count }) => sum + count, 0);
    this.#noteTooLarge(blocks);
  }

  /** The counts of this moment: what changes later does not show in them. */
  get counts(): BlockCounts {
    this.#counts ??= new BlockCounts(this.#blocks);
    return this.#counts;
  }

  /** Notes everything that is applied. To be called in the moment in which readers see it. */
  change(events: readonly DraftEvent[]): void {
    for (const { event, keyText, previous } of events) {
      if (event.kind === 'Delete') this.#add(keyText, event.item.modRevision, -1);
      else if (previous === null) this.#add(keyText, event.item.modRevision, 1);
    }
  }

  /**
   * Takes away all keys of a range. To be called in the moment in which readers see it, after `change` was told of what had come
   * before. All ranges and removals of a batch must be counted by the same `counts`: one of them may join the pieces of a block that
   * was cut since, and another that took a piece for a whole block would leave its keys counted.
   *
   * @param ends those of the range's keys that `counts.within` did not count
   */
  clear(keys: Keys, ends: RemovalCounts): void {
    this.#subtract(ends);
    const { start, end } = wholeBlocks(this.#blocks, keys);
    for (let at = start; at < end; at += 1) {
      this.#keyCount -= this.#blocks[at]!.count;
      this.#set(at, 0, null);
    }
    this.#split = null;
  }

  /** Takes away keys that need not lie together, in the same moment as `clear`. */
  remove(removal: RemovalCounts): void {
    this.#subtract(removal);
    this.#split = null;
  }

  #subtract({ parts }: RemovalCounts): void {
    if (parts.length === 0) return;
    const blocks = this.#writable();
    for (const { from, to, count } of parts) {
      const at = blockAt(blocks, from);
      const end = to === null ? blocks.length : firstBlockFrom(blocks, to);
      // A block that was cut meanwhile becomes one again: nobody knows from which of its pieces the keys have gone.
      const whole = end - at > 1 ? blocks.slice(at, end).reduce(joined) : blocks[at]!;
      if (end - at > 1) this.#replace(at, end - at, [whole]);
      this.#set(at, whole.count - count, whole.last);
      this.#keyCount -= count;
    }
  }

  /** Whether `takeChanged` has something to tell. */
  get hasChanged(): boolean {
    return this.#changed.size > 0;
  }

  /** The blocks that have changed since the last call, by their beginnings, with their counts; null: there is none any more. */
  takeChanged(): ReadonlyMap<string, number | null> {
    const changed = new Map<string, number | null>();
    for (const from of this.#changed) {
      const block = this.#blocks[blockAt(this.#blocks, from)]!;
      changed.set(from, block.from === from ? block.count : null);
    }
    this.#changed = new Set();
    return changed;
  }

  /** Begins to cut a block that is too large; null when there is none. One cut at a time. */
  beginSplit(): Split | null {
    for (const from of this.#tooLarge) {
      const at = blockAt(this.#blocks, from);
      const block = this.#blocks[at]!;
      if (block.from === from && block.count > this.#sizes.max) {
        const { split, full, max } = this.#sizes;
        const size = Math.min(full, Math.max(split, Math.floor((block.count * split) / max)));
        this.#split = { from, to: this.#blocks[at + 1]?.from ?? null, size, changes: [] };
        return this.#split;
      }
      this.#tooLarge.delete(from);
    }
    return null;
  }

  /**
   * @param keys the first ones of the block, as they were at `revision`
   * @param lastKey the last one
   */
  endSplit(split: Split, revision: number, keys: readonly Buffer[], lastKey: Buffer): void {
    // The block may have got other bounds since, or lost keys that nobody has named. Then it is cut another time.
    if (this.#split !== split) return;
    this.#split = null;
    this.#tooLarge.delete(split.from);
    const pieces = piecesOf(split.from, keys, split.size);
    let last = lastKey.toString('latin1');
    for (const { keyText, revision: changedAt, difference } of split.changes) {
      if (changedAt <= revision) continue;
      pieces[blockAt(pieces, keyText)]!.count += difference;
      if (last < keyText) last = keyText;
    }
    // The last piece has all keys that were not read, too.
    const { from } = pieces.pop()!;
    if (pieces.length === 0) return;
    const at = blockAt(this.#blocks, split.from);
    const left = pieces.reduce((sum, piece) => sum - piece.count, this.#blocks[at]!.count);
    const rest = { from, count: Math.max(0, left), last: shortOrNull(last) };
    this.#replace(at, 1, [...pieces.map((piece) => ({ ...piece, last: null })), rest]);
  }

  #add(keyText: string, revision: number, difference: 1 | -1): void {
    this.#keyCount += difference;
    const at = blockAt(this.#blocks, keyText);
    const { from, count, last } = this.#blocks[at]!;
    const isAtEnd = difference === 1 && last !== null && last < keyText;
    if (isAtEnd && count >= this.#sizes.full) {
      const next = { from: `${last}\0`, count: 1, last: shortOrNull(keyText) };
      this.#replace(at, 1, [{ from, count, last: null }, next]);
      return;
    }
    if (this.#split?.from === from) this.#split.changes.push({ keyText, revision, difference });
    this.#set(at, count + difference, isAtEnd ? shortOrNull(keyText) : last);
  }

  #set(at: number, count: number, last: string | null): void {
    const { from } = this.#blocks[at]!;
    // A member whose rows were damaged may lose keys that were never counted. It has to live on, to be told of it.
    this.#writable()[at] = { from, count: Math.max(0, count), last };
    this.#changed.add(from);
    // Where keys cannot be parted it is tried again only when many have come.
    if (count > this.#sizes.max && count % this.#sizes.split === 0) this.#tooLarge.add(from);
  }

  /** Puts other blocks in the place of some, with the same keys. */
  #replace(at: number, length: number, blocks: readonly KeyBlock[]): void {
    const replaced = this.#writable().splice(at, length, ...blocks);
    for (const { from } of replaced) {
      this.#changed.add(from);
      this.#tooLarge.delete(from);
      if (this.#split?.from === from) this.#split = null;
    }
    for (const { from } of blocks) this.#changed.add(from);
    this.#noteTooLarge(blocks);
  }

  #noteTooLarge(blocks: readonly KeyBlock[]): void {
    for (const { from, count } of blocks) if (count > this.#sizes.max) this.#tooLarge.add(from);
  }

  /**
   * Joins small neighbours once there are twice as many blocks as would be left: then each join was paid for by many deletes. To be
   * called between two batches: `clear` relies on blocks that were whole in its range when the keys at its ends were counted.
   */
  joinIfMany(): void {
    const most = 2 * this.#sizes.split;
    if (this.#blocks.length <= 4 + (4 * this.#keyCount) / most) return;
    const blocks: KeyBlock[] = [];
    for (const block of this.#blocks) {
      const before = blocks.at(-1);
      if (before === undefined || before.count + block.count > most) blocks.push(block);
      else {
        blocks[blocks.length - 1] = joined(before, block);
        this.#changed.add(before.from).add(block.from);
      }
    }
    this.#blocks = blocks;
    this.#counts = null;
    this.#split = null;
  }

  #writable(): KeyBlock[] {
    if (this.#counts !== null) {
      this.#counts = null;
      this.#blocks = this.#blocks.slice();
    }
    return this.#blocks;
  }
}

function shortOrNull(keyText: string): string | null {
  return keyText.length < MAX_TEXT_BYTES ? keyText : null;
}

function joined(one: KeyBlock, next: KeyBlock): KeyBlock {
  return { from: one.from, count: one.count + next.count, last: next.last };
}

/** Cuts behind each `size` keys; before the last key where there are not as many. */
function piecesOf(from: string, keys: readonly Buffer[], size: number): { readonly from: string; count: number }[] {
  const pieces = [{ from, count: 0 }];
  const step = Math.min(size, keys.length - 1);
  keys.forEach((key, n) => {
    const parting = n > 0 && pieces.at(-1)!.count >= step ? partingText(keys[n - 1]!, key) : null;
    if (parting !== null) pieces.push({ from: parting, count: 0 });
    pieces.at(-1)!.count += 1;
  });
  return pieces;
}

/** The shortest text that comes after one key and not after the next; null where that is too long. */
function partingText(key: Buffer, next: Buffer): string | null {
  let common = 0;
  while (common < key.length && key[common] === next[common]) {
    common += 1;
    if (common === MAX_TEXT_BYTES) return null;
  }
  return next.toString('latin1', 0, common + 1);
}
