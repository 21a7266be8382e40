/** Reads all rows (RocksDB key-value pairs) of an applied state, for a snapshot or a new state. */
import { type EngineReader, historyKey, type Row, SMALL_ROWS_FROM } from '../store/engine/index.ts';

const FIRST = Buffer.alloc(0);
/** Sorts after all rows, because no row key starts with this byte. */
const END = Buffer.from([0xff]);

/**
 * For a slow receiver, an open iterator would hold rows in memory, and pin files even after they are compacted. The rows
 * of a short page die in V8's young generation.
 */
const PAGE = { pageRows: 1000, pageBytes: 1 << 20, avoidsReadAhead: true };

/**
 * Yields pages of rows in key order, starting at the first key >= `first`.
 *
 * @param largeValueRevision the last revision that may have a large value, if known. Later history is fetched in larger
 * steps.
 */
export async function* allRows(
  reader: EngineReader,
  first: Buffer = FIRST,
  largeValueRevision?: number,
): AsyncGenerator<Row[], void, undefined> {
  const smallFrom = largeValueRevision === undefined ? SMALL_ROWS_FROM : historyKey(largeValueRevision + 1, 0);
  yield* reader.pages({ from: first, to: smallFrom }, PAGE);
  const from = first.compare(smallFrom) > 0 ? first : smallFrom;
  yield* reader.pages({ from, to: END }, { ...PAGE, hasSmallValues: true });
}
