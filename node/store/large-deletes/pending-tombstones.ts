/** The range tombstones whose keys are not all converted to delete events yet (range-tombstones.ts). */

import type { BlockCounts } from '../counts/block-counts.ts';
import { KeyRanges } from '../key-ranges.ts';
import type { Position } from '../layout/row-values.ts';
import type { Authorship, Keys } from '../types.ts';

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
    return this.#only(({ first }) => first.revision >= revision).keys.overlaps(keys);
  }

  /** The tombstones that had been written at this revision. */
  through(revision: number): PendingTombstones {
    return this.#only(({ first }) => first.revision <= revision);
  }

  with(begun: readonly RangeTombstone[]): PendingTombstones {
    return begun.length === 0 ? this : new PendingTombstones([...this.all, ...begun]);
  }

  replacing(tombstone: RangeTombstone, left: readonly RangeTombstone[]): PendingTombstones {
    return new PendingTombstones(this.all.flatMap((one) => (one === tombstone ? left : [one])));
  }

  /** @param isKept must hold for a prefix or a suffix of the tombstones */
  #only(isKept: (tombstone: RangeTombstone) => boolean): PendingTombstones {
    const areAllKept = this.isEmpty || (isKept(this.all[0]!) && isKept(this.all.at(-1)!));
    return areAllKept ? this : new PendingTombstones(this.all.filter(isKept));
  }
}
