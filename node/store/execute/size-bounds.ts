/**
 * Upper bounds on the size of a range, computed without reading it. They differ between members, so they may decide
 * how a result is computed, but never what it is.
 */

import type { LargestItem } from '../caches/largest-item.ts';
import type { BlockCounts } from '../counts/block-counts.ts';
import type { Keys, Range } from '../types.ts';

type Progress = { readonly revision: number; readonly events: readonly unknown[] };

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

  /** The size of a read's keys and values. It may be infinite. */
  mostBytes(range: Range): number {
    const { revision, events } = this.#batch;
    const mostKeys = range.revision === 0 ? this.mostKeys(range) + events.length : Number.POSITIVE_INFINITY;
    const items = Math.min(mostKeys, range.limit ?? mostKeys);
    return items === 0 ? 0 : items * this.#largestItem.bytesAt(range.revision || revision, range.keysOnly);
  }

  /** The size of this many stored keys, and of those of the batch. */
  mostKeyBytes(count: number): number {
    return (count + this.#batch.events.length) * this.#largestItem.bytesAt(this.#batch.revision, true);
  }
}
