/** Reads all rows (RocksDB key-value pairs) of an applied state, for a snapshot or a new state. */
import { type EngineReader, type Row, SMALL_ROWS_FROM } from '../store/engine/index.ts';

const FIRST = Buffer.alloc(0);
/** Sorts after all rows, because no row key starts with this byte. */
const END = Buffer.from([0xff]);

/** For a slow receiver, an open iterator would hold rows in memory, and pin files even after they are compacted. */
const PAGE = { pageRows: 4096, pageBytes: 1 << 20, avoidsReadAhead: true };

/** Yields pages of rows in key order, starting at the first key >= `first`. */
export async function* allRows(reader: EngineReader, first: Buffer = FIRST): AsyncGenerator<Row[], void, undefined> {
  yield* reader.pages({ from: first, to: SMALL_ROWS_FROM }, PAGE);
  const from = first.compare(SMALL_ROWS_FROM) > 0 ? first : SMALL_ROWS_FROM;
  yield* reader.pages({ from, to: END }, { ...PAGE, hasSmallValues: true });
}
