/** Reads past events in slices, and the values that they replaced. */
import type { EngineReader } from '../engine/engine.ts';
import { historyKey, positionOfHistory } from '../engine/layout/row-keys.ts';
import { decodeEvent, type Position, type StoredEvent } from '../engine/layout/row-values.ts';
import type { KeyValue } from '../keys/types.ts';

/** Limited because decoding a slice blocks the event loop. */
const SLICE_ROWS = 1000;
const SLICE_BYTES = 1 << 20;

/**
 * Yields all events from `first` through revision `last`, in order and in slices.
 *
 * @param hasSmallValues whether no value is larger than a few KiB, which makes reading several times faster
 */
export async function* historySlices(
  reader: EngineReader,
  first: Position,
  last: number,
  hasSmallValues = false,
): AsyncGenerator<StoredEvent[], void, undefined> {
  const range = { from: historyKey(first.revision, first.sub), to: historyKey(last + 1, 0) };
  const pages = reader.pages(range, { pageRows: SLICE_ROWS, pageBytes: SLICE_BYTES, hasSmallValues });
  for await (const rows of pages) yield rows.map(({ key, value }) => decodeEvent(positionOfHistory(key), value));
}

/** The versions put at these positions, with null for each compacted version. */
export async function versionsAt(reader: EngineReader, positions: readonly Position[]): Promise<(KeyValue | null)[]> {
  const rows = await reader.getMany(positions.map(({ revision, sub }) => historyKey(revision, sub)));
  return rows.map((row, n) => (row === null ? null : decodeEvent(positions[n]!, row).item));
}
