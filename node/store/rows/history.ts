/** Reads events of the past in slices, and the values that they replaced. */
import type { EngineReader } from '../engine.ts';
import type { Keys, KeyValue } from '../types.ts';
import { eventsOfKeys } from './key-events.ts';
import { historyKey, positionOfHistory } from './row-keys.ts';
import { decodeEvent, type Position, type StoredEvent } from './row-values.ts';

/** A slice is decoded in one piece, for which everybody else waits. */
const SLICE_ROWS = 1000;
const SLICE_BYTES = 1 << 20;

/** Which events history does not have yet: those of large deletes come later, see range-tombstones.ts. */
export type Completeness = {
  /** Whether it lacks events of these keys, at this revision or a later one. */
  lacks(keys: Keys, revision: number): boolean;
  /** Resolves when it has more. */
  readonly nextEnd: Promise<void>;
};

const COMPLETE: Completeness = { lacks: () => false, nextEnd: Promise.resolve() };

export class History {
  readonly completeness: Completeness;
  readonly #reader: EngineReader;

  constructor(reader: EngineReader, completeness: Completeness = COMPLETE) {
    this.completeness = completeness;
    this.#reader = reader;
  }

  /**
   * All events from `first` through revision `last`, in order, a slice after the other.
   *
   * @param hasSmallValues whether no value among them is larger than some KiB: reading is several times as quick then
   */
  async *slices(first: Position, last: number, hasSmallValues = false): AsyncGenerator<StoredEvent[], void, undefined> {
    const range = { from: historyKey(first.revision, first.sub), to: historyKey(last + 1, 0) };
    const pages = this.#reader.pages(range, { pageRows: SLICE_ROWS, pageBytes: SLICE_BYTES, hasSmallValues });
    for await (const rows of pages) yield rows.map(({ key, value }) => decodeEvent(positionOfHistory(key), value));
  }

  /** The events of some keys since a revision: see `eventsOfKeys`. */
  eventsOf(keys: Keys, revision: number): Promise<StoredEvent[] | null> {
    return eventsOfKeys(this.#reader, keys, revision);
  }

  /** The versions that were put at these positions, null for each that is compacted. */
  async items(positions: readonly Position[]): Promise<(KeyValue | null)[]> {
    const rows = await this.#reader.getMany(positions.map(({ revision, sub }) => historyKey(revision, sub)));
    return rows.map((row, n) => (row === null ? null : decodeEvent(positions[n]!, row).item));
  }
}
