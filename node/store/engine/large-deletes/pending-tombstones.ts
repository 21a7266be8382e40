/** The range tombstones whose keys are not all converted to delete events yet (range-tombstones.ts). */

import type { Authorship } from '../../commands/types.ts';
import { overlap } from '../../keys/key-range.ts';
import { KeyRanges } from '../../keys/key-ranges.ts';
import { partitionPoint } from '../../keys/partition-point.ts';
import type { Keys } from '../../keys/types.ts';
import type { BlockCounts } from '../block-counts.ts';
import type { Position } from '../layout/row-values.ts';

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
export type TombstoneCounts = { readonly first: Position; readonly counts: BlockCounts };

/** Immutable, so that a view can keep the tombstones that match its rows. */
export class PendingTombstones {
  /** Sorted by the position of their events. */
  readonly all: readonly RangeTombstone[];
  #keys: KeyRanges | null = null;
  /** The last result of `#since`, which thousands of watches may need in a row. */
  #suffix: PendingTombstones | null = null;

  constructor(all: readonly RangeTombstone[]) {
    this.all = all;
  }

  get isEmpty(): boolean {
    return this.all.length === 0;
  }

  /** The keys that are deleted but may still have rows. */
  get keys(): KeyRanges {
    this.#keys ??= new KeyRanges(this.all.map(({ keys }) => keys));
    return this.#keys;
  }

  /** History has all events up to and including this revision. */
  get completeRevision(): number {
    const [oldest] = this.all;
    return oldest === undefined ? Number.MAX_SAFE_INTEGER : oldest.first.revision - 1;
  }

  /** Whether history lacks events of these keys at or after this revision. */
  lacksEvents(keys: Keys, revision: number): boolean {
    return this.#since(revision).keys.overlaps(keys);
  }

  /**
   * Finds the oldest delete for which `lacksEvents` holds. There must be one.
   *
   * @returns the first of `keys` that its tombstone covers, and how many of them it has deleted in whole blocks
   */
  firstGap(keys: Keys, revision: number): { readonly key: Buffer; readonly leastKeys: number } {
    if (keys.rangeEnd === null) return { key: keys.key, leastKeys: 0 };
    const { keys: covered, counts } = this.#since(revision).all.find((one) => overlap(one.keys, keys))!;
    const key = keys.key.compare(covered.key) > 0 ? keys.key : covered.key;
    return { key, leastKeys: counts.counts.within(keys).count };
  }

  /** The tombstones that had been written at this revision. */
  through(revision: number): PendingTombstones {
    const end = partitionPoint(this.all, ({ first }) => first.revision <= revision);
    return end === this.all.length ? this : new PendingTombstones(this.all.slice(0, end));
  }

  with(added: readonly RangeTombstone[]): PendingTombstones {
    return added.length === 0 ? this : new PendingTombstones([...this.all, ...added]);
  }

  /** @param remainders the remaining parts of each replaced tombstone */
  replacing(remainders: ReadonlyMap<RangeTombstone, readonly RangeTombstone[]>): PendingTombstones {
    const replaced = new PendingTombstones(this.all.flatMap((one) => remainders.get(one) ?? one));
    // Most steps keep the range, and sorting thousands of ranges again would cost as much as the step.
    if ([...remainders].every(([{ keys }, [part]]) => part?.keys === keys)) replaced.#keys = this.#keys;
    return replaced;
  }

  #since(revision: number): PendingTombstones {
    const start = partitionPoint(this.all, ({ first }) => first.revision < revision);
    if (start === 0) return this;
    if (this.#suffix === null || this.#suffix.all[0] !== this.all[start])
      this.#suffix = new PendingTombstones(this.all.slice(start));
    return this.#suffix;
  }
}
