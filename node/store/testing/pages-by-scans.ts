/** Implements `EngineReader.pages` for test engines. */
import type { KeyRange, PageOptions, Row, ScanOptions } from '../engine/engine.ts';
import { keyAfter } from '../keys/key-range.ts';

/** @param scan a function like `EngineReader.scan`, over a point-in-time view */
export async function* pagesByScans(
  scan: (range: KeyRange, options: ScanOptions) => Promise<Row[]>,
  { from, to }: KeyRange,
  { pageRows, pageBytes, ...how }: PageOptions,
): AsyncGenerator<Row[], void, undefined> {
  const options = { ...how, limit: pageRows, ...(pageBytes === undefined ? {} : { maxBytes: pageBytes }) };
  for (let left = { from, to }; ;) {
    const page = await scan(left, options);
    const last = page.at(-1);
    if (last === undefined) return;
    yield page;
    left = how.reverse ? { from, to: last.key } : { from: keyAfter(last.key), to };
  }
}
