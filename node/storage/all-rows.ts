/** Reads all rows (RocksDB key-value pairs) of an applied state, for a snapshot or a new state. */
import type { EngineReader, KeyRange, PageOptions, Row } from '../store/engine.ts';
import { keyAfter } from '../store/key-range.ts';
import { SMALL_ROWS_FROM } from '../store/rows/row-keys.ts';

const FIRST = Buffer.alloc(0);
/** Sorts after all rows, because no row key starts with this byte. */
const END = Buffer.from([0xff]);

const PAGE = { pageRows: 4096, pageBytes: 1 << 20 };
/**
 * An iterator pins the files that it reads, even after they are compacted. A slow receiver could double the store's
 * disk usage, so the iterator is reopened periodically.
 */
const PAGES_PER_ITERATOR = 64;

/** Yields pages of rows in key order, starting at the first key >= `first`. */
export async function* allRows(reader: EngineReader, first: Buffer = FIRST): AsyncGenerator<Row[], void, undefined> {
  yield* scanRange(reader, { from: first, to: SMALL_ROWS_FROM }, PAGE);
  const from = first.compare(SMALL_ROWS_FROM) > 0 ? first : SMALL_ROWS_FROM;
  yield* scanRange(reader, { from, to: END }, { ...PAGE, hasSmallValues: true });
}

async function* scanRange(
  reader: EngineReader,
  { from, to }: KeyRange,
  options: PageOptions,
): AsyncGenerator<Row[], void, undefined> {
  for (let next = from; ; ) {
    let pagesLeft = PAGES_PER_ITERATOR;
    for await (const page of reader.pages({ from: next, to }, options)) {
      yield page;
      next = keyAfter(page.at(-1)!.key);
      pagesLeft -= 1;
      if (pagesLeft === 0) break;
    }
    if (pagesLeft > 0) return;
  }
}
