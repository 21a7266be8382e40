import { isOpenEnded } from '../../keys/key-range.ts';
import type { Keys } from '../../keys/types.ts';
import { BlockCounts, MAX_TEXT_BYTES } from '../block-counts.ts';

/**
 * Counts the keys of a range in blocks while a large delete scans it. The range can lie in one oversized block of the
 * store, which each split of the range tombstone would otherwise scan again.
 */
export class ScannedBlocks {
  readonly keys: Keys;
  readonly #size: number;
  readonly #blocks: { readonly from: string; count: number; readonly last: null }[];

  /** @param size the number of keys per block */
  constructor(keys: Keys, size: number) {
    this.keys = keys;
    this.#size = size;
    this.#blocks = [{ from: keys.key.toString('latin1'), count: 0, last: null }];
  }

  /** @param keyTexts the next keys of the range as latin1 strings, sorted */
  add(keyTexts: readonly string[]): void {
    for (const from of keyTexts) {
      const block = this.#blocks.at(-1)!;
      if (block.count < this.#size || from.length > MAX_TEXT_BYTES) block.count += 1;
      else this.#blocks.push({ from, count: 1, last: null });
    }
  }

  /**
   * Replaces the blocks of this range in a tombstone's counts.
   *
   * @param counts from `wholeBlocksIn`. Each end of this range is an end of the tombstone, or the start of a block.
   */
  refine({ blocks }: BlockCounts): BlockCounts {
    const before = blocks.filter(({ from }) => from < this.#blocks[0]!.from);
    const end = this.keys.rangeEnd!.toString('latin1');
    const after = isOpenEnded(this.keys) ? [] : blocks.filter(({ from }) => from >= end);
    return new BlockCounts([...before, ...this.#blocks, ...after]);
  }
}
