/**
 * Maintains key counts for the whole store in blocks of a few hundred consecutive keys, with one count per block. That
 * takes a few megabytes for ten million keys. The counts are always exact; block sizes affect only speed. A store
 * without saved counts starts with a single block, and oversized blocks are split after their keys have been read
 * (block-splitter.ts).
 */

import type { AppliedBatch, AppliedEvent } from '../../engine/applied-batch.ts';
import {
  BlockCounts,
  blockAt,
  firstBlockFrom,
  type KeyBlock,
  MAX_TEXT_BYTES,
  wholeBlocks,
} from '../../engine/block-counts.ts';
import type { RemovalCounts } from '../../engine/large-deletes/removal-counts.ts';
import { THRESHOLDS } from '../../engine/thresholds.ts';
import type { TextSpan } from '../../keys/text-span.ts';
import type { Keys } from '../../keys/types.ts';
import { Fill, type KeyChange } from '../fill.ts';

/** Block sizes, in keys. */
export type BlockSizes = {
  /** The size after a split. It leaves space to grow, because each split reads all keys of the block. */
  readonly split: number;
  /**
   * When appended keys fill a block to this size, a new block is started, which needs no read. Greatly oversized blocks
   * are also split to this size.
   */
  readonly full: number;
  /** Larger blocks are split. */
  readonly max: number;
};

/** An oversized block, and the number of keys in each of its new blocks. */
export type Split = TextSpan & { readonly size: number };

/** A key that was created or deleted. */
type CountChange = KeyChange & { readonly difference: 1 | -1 };

export class KeyBlocks {
  /** Reads the block that is being split. It is canceled if the block's bounds change, or a large delete removes keys. */
  readonly fill: Fill<CountChange> = new Fill();
  readonly #sizes: BlockSizes;
  #blocks: KeyBlock[];
  #keyCount: number;
  /**
   * The snapshot that `counts` last returned, or null if the blocks have changed since. It shares `#blocks`, so the
   * next change must copy the array.
   */
  #counts: BlockCounts | null = null;
  /** The start keys of the blocks that were added, changed or removed since the last `takeChanged`. */
  #changed = new Set<string>();
  /** The start keys of the blocks that must be split. */
  readonly #tooLarge = new Set<string>();

  /** @param blocks the initial blocks in key order, at least one */
  constructor(blocks: readonly KeyBlock[], sizes: BlockSizes = THRESHOLDS.blockSizes) {
    this.#sizes = sizes;
    this.#blocks = [...blocks];
    this.#keyCount = blocks.reduce((sum, { count }) => sum + count, 0);
    this.#noteTooLarge(blocks);
  }

  /** A snapshot of the current counts, unaffected by later changes. */
  get counts(): BlockCounts {
    this.#counts ??= new BlockCounts(this.#blocks);
    return this.#counts;
  }

  /** The ranges of new range tombstones are subtracted afterward, with `clear`. */
  applied({ events, unlisted }: AppliedBatch): void {
    this.change(events);
    if (unlisted?.prewrittenDeletes) this.remove(unlisted.prewrittenDeletes.removal);
  }

  change(events: readonly AppliedEvent[]): void {
    for (const { event, keyText, previous } of events) {
      if (event.kind === 'Delete') this.#add(keyText, event.item.modRevision, -1);
      else if (previous === null) this.#add(keyText, event.item.modRevision, 1);
    }
  }

  /**
   * Subtracts all keys of a range. Call when the delete becomes visible to readers, after passing earlier events to
   * `change`.
   *
   * All deletes of a batch must be counted with the same `counts` snapshot. Otherwise this could happen:
   * 1. Delete A is counted, and then a block that it touches is split.
   * 2. Delete B is counted, and covers one of the new blocks entirely, so those keys are not in its `ends`.
   * 3. Subtracting A merges the new blocks again.
   * 4. B no longer covers a whole block there, so its keys are never subtracted.
   *
   * @param ends the keys of the range that `counts.within` did not count
   * @returns the counts of the range's whole blocks before the delete
   */
  clear(keys: Keys, ends: RemovalCounts): BlockCounts {
    // Using `counts` would copy all blocks for each range.
    const before = new BlockCounts(this.#blocks).wholeBlocksIn(keys);
    this.#subtract(ends);
    const { start, end } = wholeBlocks(this.#blocks, keys);
    for (let at = start; at < end; at += 1) {
      this.#keyCount -= this.#blocks[at]!.count;
      this.#set(at, 0, null);
    }
    this.fill.cancel();
    return before;
  }

  /** Subtracts keys that need not be contiguous. Call when the delete becomes visible to readers. */
  remove(removal: RemovalCounts): void {
    this.#subtract(removal);
    this.fill.cancel();
  }

  #subtract({ parts }: RemovalCounts): void {
    if (parts.length === 0) return;
    const blocks = this.#writable();
    for (const { from, to, count } of parts) {
      const at = blockAt(blocks, from);
      const end = to === null ? blocks.length : firstBlockFrom(blocks, to);
      // Merge a block that was split in the meantime, because it is unknown which of its parts held the deleted keys.
      const whole = end - at > 1 ? blocks.slice(at, end).reduce(joined) : blocks[at]!;
      if (end - at > 1) this.#replace(at, end - at, [whole]);
      this.#set(at, whole.count - count, whole.last);
      this.#keyCount -= count;
    }
  }

  /** Whether `takeChanged` would return any block. */
  get hasChanged(): boolean {
    return this.#changed.size > 0;
  }

  /** The counts of the blocks that changed since the last call, by start key. Null marks a removed block. */
  takeChanged(): ReadonlyMap<string, number | null> {
    const changed = new Map<string, number | null>();
    for (const from of this.#changed) {
      const block = this.#blocks[blockAt(this.#blocks, from)]!;
      changed.set(from, block.from === from ? block.count : null);
    }
    this.#changed = new Set();
    return changed;
  }

  /** An oversized block, or null if there is none. */
  nextSplit(): Split | null {
    for (const from of this.#tooLarge) {
      const at = blockAt(this.#blocks, from);
      const block = this.#blocks[at]!;
      if (block.from === from && block.count > this.#sizes.max) {
        const { split, full, max } = this.#sizes;
        const size = Math.min(full, Math.max(split, Math.floor((block.count * split) / max)));
        return { from, to: this.#blocks[at + 1]?.from ?? null, size };
      }
      this.#tooLarge.delete(from);
    }
    return null;
  }

  /**
   * @param keys the first keys of the block, before `changes`
   * @param lastKey the last key of the block
   */
  split(split: Split, keys: readonly Buffer[], lastKey: Buffer, changes: readonly CountChange[]): void {
    this.#tooLarge.delete(split.from);
    const pieces = chunksOf(split.from, keys, split.size);
    let last = lastKey.toString('latin1');
    for (const { keyText, difference } of changes) {
      pieces[blockAt(pieces, keyText)]!.count += difference;
      if (last < keyText) last = keyText;
    }
    // The last new block also includes all keys that were not read.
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
    this.fill.record({ keyText, revision, difference });
    this.#set(at, count + difference, isAtEnd ? shortOrNull(keyText) : last);
  }

  #set(at: number, count: number, last: string | null): void {
    const { from } = this.#blocks[at]!;
    // Clamp at 0 instead of crashing. A member with corrupt data may delete keys that were never counted, and it must
    // keep running so that the corruption is detected.
    this.#writable()[at] = { from, count: Math.max(0, count), last };
    this.#changed.add(from);
    // A split fails if the keys share a very long prefix, so retry only each time the count reaches a multiple of the
    // split size.
    if (count > this.#sizes.max && count % this.#sizes.split === 0) this.#tooLarge.add(from);
  }

  /** Replaces some blocks with others that cover the same keys. */
  #replace(at: number, length: number, blocks: readonly KeyBlock[]): void {
    const replaced = this.#writable().splice(at, length, ...blocks);
    for (const { from } of replaced) {
      this.#changed.add(from);
      this.#tooLarge.delete(from);
      if (this.fill.span?.from === from) this.fill.cancel();
    }
    for (const { from } of blocks) this.#changed.add(from);
    this.#noteTooLarge(blocks);
  }

  #noteTooLarge(blocks: readonly KeyBlock[]): void {
    for (const { from, count } of blocks) if (count > this.#sizes.max) this.#tooLarge.add(from);
  }

  /**
   * Merges small adjacent blocks. It waits until merging would halve their number, which amortizes the cost over many
   * deletes. Call only between batches: blocks must not be merged between counting a range and passing it to `clear`.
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
    this.fill.cancel();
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

/** Splits after every `size` keys, or before the last key if there are fewer. */
function chunksOf(from: string, keys: readonly Buffer[], size: number): { readonly from: string; count: number }[] {
  const pieces = [{ from, count: 0 }];
  const step = Math.min(size, keys.length - 1);
  keys.forEach((key, n) => {
    const parting = n > 0 && pieces.at(-1)!.count >= step ? separatorOf(keys[n - 1]!, key) : null;
    if (parting !== null) pieces.push({ from: parting, count: 0 });
    pieces.at(-1)!.count += 1;
  });
  return pieces;
}

/** The shortest string that is greater than `key` and not greater than `next`, or null if it would be too long. */
function separatorOf(key: Buffer, next: Buffer): string | null {
  let common = 0;
  while (common < key.length && key[common] === next[common]) {
    common += 1;
    if (common === MAX_TEXT_BYTES) return null;
  }
  return next.toString('latin1', 0, common + 1);
}
