/**
 * A change is *unlisted* if its events do not fit in memory, and are therefore missing from the batch's list of events.
 * That applies to large deletes, and to puts that keep many large values. An entry with such changes ends its batch.
 */

import type { Authorship } from '../../commands/types.ts';
import { includes, keyAfter } from '../../keys/key-range.ts';
import { KeyRanges } from '../../keys/key-ranges.ts';
import type { Keys } from '../../keys/types.ts';
import type { EngineOperation } from '../engine.ts';
import type { Position, Version } from '../layout/row-values.ts';
import type { PrewrittenDeletes } from './prewritten-deletes.ts';
import { forgetPrewrittenRows } from './prewritten-rows.ts';
import type { RemovalCounts } from './removal-counts.ts';
import type { ScannedBlocks } from './scanned-blocks.ts';

/** A range that is deleted with a range tombstone. */
export type TombstonedRange = {
  readonly keys: Keys;
  /** The position of the range's first event. */
  readonly first: Position;
  /** The number of deleted keys in the blocks that the range covers only partly, at its two ends. */
  readonly ends: RemovalCounts;
  /** Finer counts of those two ends, if they were scanned. */
  readonly scanned: readonly ScannedBlocks[];
  readonly authorship: Authorship | null;
};

export class UnlistedChanges {
  /** Their events are written after the batch (history/range-tombstones.ts). */
  readonly tombstoned: TombstonedRange[] = [];
  /** The events of these deletes and puts are written before the batch (engine/large-deletes/prewritten-rows.ts). */
  prewrittenDeletes: PrewrittenDeletes | null = null;
  readonly prewrittenPuts: Version[] = [];

  get isEmpty(): boolean {
    return this.tombstoned.length === 0 && !this.hasPrewritten;
  }

  get hasPrewritten(): boolean {
    return this.prewrittenDeletes !== null || this.prewrittenPuts.length > 0;
  }

  isTombstoned(key: Buffer): boolean {
    return this.tombstoned.some(({ keys }) => includes(keys, key));
  }

  get tombstonedKeys(): KeyRanges {
    return new KeyRanges(this.tombstoned.map(({ keys }) => keys));
  }

  /** Ranges that cover all changed keys. */
  get ranges(): KeyRanges {
    const ranges = this.tombstoned.map(({ keys }) => keys);
    for (const { key } of this.prewrittenPuts) ranges.push({ key, rangeEnd: keyAfter(key) });
    const span = this.prewrittenDeletes?.span ?? null;
    return new KeyRanges(span === null ? ranges : [...ranges, span]);
  }

  /** The operations that complete the prewritten changes. */
  operations(): EngineOperation[] {
    return this.hasPrewritten ? [forgetPrewrittenRows, ...(this.prewrittenDeletes?.operations() ?? [])] : [];
  }
}
