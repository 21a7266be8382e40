/**
 * Upper bounds on the size of a range, computed without reading it. They differ between members, so they may decide
 * how a result is computed, but never what it is.
 */

import type { Range } from '../../commands/types.ts';
import { type BlockCounts, blockAt } from '../../engine/block-counts.ts';
import { isEmpty, isOpenEnded, overlap } from '../../keys/key-range.ts';
import type { Keys } from '../../keys/types.ts';
import type { LargestItem } from '../../memory/largest-item.ts';

type Progress = {
  readonly revision: number;
  readonly events: readonly unknown[];
  /** The number of keys in a range that the batch has changed. */
  countChangedIn?(keys: Keys): number;
};

export class SizeBounds {
  readonly #blocks: { readonly counts: BlockCounts };
  readonly #largestItem: LargestItem;
  readonly #batch: Progress;
  #counts: BlockCounts | null = null;

  /** @param batch the batch in progress, whose changes `blocks` does not include */
  constructor(blocks: { readonly counts: BlockCounts }, largestItem: LargestItem, batch: Progress) {
    this.#blocks = blocks;
    this.#largestItem = largestItem;
    this.#batch = batch;
  }

  /**
   * A snapshot of the key counts per block. `KeyBlocks.clear` requires the whole batch to use the same snapshot, even
   * if blocks are split meanwhile. It is taken lazily, because a snapshot forces the next change to copy all blocks.
   */
  get counts(): BlockCounts {
    this.#counts ??= this.#blocks.counts;
    return this.#counts;
  }

  /** The keys of a range at the start of the batch. */
  mostKeys(keys: Keys): number {
    return this.counts.most(keys);
  }

  /** A lower bound on the same number. */
  fewestKeys(keys: Keys): number {
    return keys.rangeEnd === null ? 0 : this.counts.within(keys).count;
  }

  /** The total of several ranges at the start of the batch. Disjoint ranges in one block share its keys. */
  mostKeysOfAll(ranges: readonly Keys[]): number {
    const { blocks } = this.counts;
    const blockOf = (key: Buffer): number => blockAt(blocks, key.toString('latin1'));
    const sorted = ranges.filter((keys) => !isEmpty(keys)).sort((a, b) => a.key.compare(b.key));
    let count = 0;
    let uncounted = 0;
    for (const [n, keys] of sorted.entries()) {
      if (n > 0 && overlap(sorted[n - 1]!, keys)) uncounted = 0;
      const end = isOpenEnded(keys) ? blocks.length : blockOf(keys.rangeEnd ?? keys.key) + 1;
      for (let at = Math.max(uncounted, blockOf(keys.key)); at < end; at += 1) count += blocks[at]!.count;
      uncounted = end;
    }
    return count;
  }

  /** The size of a read's keys and values. It may be infinite. */
  mostBytes(range: Range): number {
    const mostKeys = range.revision === 0 ? this.mostKeys(range) + this.#changedKeys(range) : Number.POSITIVE_INFINITY;
    return this.#bytesOf(Math.min(mostKeys, range.limit ?? mostKeys), range.revision, range.keysOnly);
  }

  /** The total size of several reads. It may be infinite. */
  mostBytesOfAll(ranges: readonly Range[]): number {
    const separately = ranges.reduce((bytes, range) => bytes + this.mostBytes(range), 0);
    if (ranges.length < 2 || ranges.some(({ revision }) => revision !== 0)) return separately;
    const keys = ranges.reduce((count, range) => count + this.#changedKeys(range), this.mostKeysOfAll(ranges));
    return Math.min(separately, this.#bytesOf(keys, 0, false));
  }

  /** The size of one key with its value, in any version from this revision on. It may be infinite. */
  mostItemBytes(revision: number): number {
    return this.#bytesOf(1, revision, false);
  }

  /** The size of this many stored keys, and of those of the batch. */
  mostKeyBytes(count: number): number {
    return (count + this.#batch.events.length) * this.#largestItem.bytesAt(this.#batch.revision, true);
  }

  #changedKeys(keys: Keys): number {
    return this.#batch.countChangedIn?.(keys) ?? 0;
  }

  #bytesOf(items: number, revision: number, keysOnly: boolean): number {
    return items === 0 ? 0 : items * this.#largestItem.bytesAt(revision || this.#batch.revision, keysOnly);
  }
}
