/** Reads each page with its own scan. An open RocksDB iterator buffers dozens of rows, however large they are. */
import type { EngineReader, KeyRange, PageOptions, Row } from '../store/engine.ts';
import { keyAfter } from '../store/key-range.ts';

const FIRST_PAGE_ROWS = 2;
const MAX_GROWTH_FACTOR = 8;

export async function* scannedPages(
  reader: Pick<EngineReader, 'scan'>,
  { from, to }: KeyRange,
  { pageRows, pageBytes = Number.POSITIVE_INFINITY, ...options }: PageOptions,
): AsyncGenerator<Row[], void, undefined> {
  for (let limit = Math.min(pageRows, FIRST_PAGE_ROWS); ; ) {
    const page = await reader.scan({ from, to }, { ...options, limit, maxBytes: pageBytes });
    if (page.length === 0) return;
    if (options.reverse) to = page.at(-1)!.key;
    else from = keyAfter(page.at(-1)!.key);
    // A scan discards the rows that it has fetched beyond `maxBytes`, so request only as many as are likely to fit.
    const bytes = page.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    limit = Math.min(pageRows, Math.ceil(page.length * Math.min(MAX_GROWTH_FACTOR, pageBytes / bytes)));
    yield page;
  }
}
