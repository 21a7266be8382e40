/** Reads past events in slices, and the values that they replaced. */
import type { EngineReader } from '../engine.ts';
import type { Keys, KeyValue } from '../types.ts';
import { eventsOfKeys } from './key-events.ts';
import { historyKey, positionOfHistory } from './row-keys.ts';
import { decodeEvent, type Position, type StoredEvent } from './row-values.ts';

/** Limited because decoding a slice blocks the event loop. */
const SLICE_ROWS = 1000;
const SLICE_BYTES = 1 << 20;

/**
 * Reports which events are still missing from history. A large delete writes its events in the background
 * (range-tombstones.ts).
 */
export type Completeness = {
  /** Whether events of these keys are missing at or after this revision. */
  lacks(keys: Keys, revision: number): boolean;
  /** Resolves when missing events have been added. */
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
   * Yields all events from `first` through revision `last`, in order and in slices.
   *
   * @param hasSmallValues whether no value is larger than a few KiB, which makes reading several times faster
   */
  async *slices(first: Position, last: number, hasSmallValues = false): AsyncGenerator<StoredEvent[], void, undefined> {
    const range = { from: historyKey(first.revision, first.sub), to: historyKey(last + 1, 0) };
    const pages = this.#reader.pages(range, { pageRows: SLICE_ROWS, pageBytes: SLICE_BYTES, hasSmallValues });
    for await (const rows of pages) yield rows.map(({ key, value }) => decodeEvent(positionOfHistory(key), value));
  }

  /** The events of some keys since a revision. See `eventsOfKeys`. */
  eventsOf(keys: Keys, revision: number): Promise<StoredEvent[] | null> {
    return eventsOfKeys(this.#reader, keys, revision);
  }

  /** The versions put at these positions, with null for each compacted version. */
  async items(positions: readonly Position[]): Promise<(KeyValue | null)[]> {
    const rows = await this.#reader.getMany(positions.map(({ revision, sub }) => historyKey(revision, sub)));
    return rows.map((row, n) => (row === null ? null : decodeEvent(positions[n]!, row).item));
  }
}
