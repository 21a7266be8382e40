/** The interface from which range reads get versions, and its implementation for the newest revision. */

import { invariant } from '../../commands/errors.ts';
import { coversAllKeys, includes, keyAfter } from '../../keys/key-range.ts';
import { KeyRanges } from '../../keys/key-ranges.ts';
import type { Keys } from '../../keys/types.ts';
import type { BlockCounts } from '../block-counts.ts';
import type { EngineReader, Row } from '../engine.ts';
import { currentKey, currentRange, historyKey, keyOfCurrent } from '../layout/row-keys.ts';
import { decodeCurrent, decodeEvent, type Version } from '../layout/row-values.ts';
import { type Overlaid, overlay } from './overlay.ts';

export interface RowSource {
  readonly reader: EngineReader;
  /**
   * Yields the existing versions in key order, page by page. Their values may still have to be fetched from history.
   */
  pages(keys: Keys, order: { readonly descending: boolean; readonly pageRows: number }): AsyncIterable<Version[]>;
  count(keys: Keys): Promise<number>;
}

export type ChangedKey = Overlaid<Version> & { readonly wasStored: boolean };

const NO_KEYS = new KeyRanges([]);
const PAGE_BYTES = 1 << 20;
const COUNT_PAGE_ROWS = 1000;
const MAX_CONCURRENT_SCANS = 64;
/** Loading all values of a long list at once would block the event loop for a second, including heartbeats. */
const VALUES_PER_TRIP = 500;

/** The newest versions, overlaid with the changes of the batch in progress. */
export class CurrentSource implements RowSource {
  readonly reader: EngineReader;
  readonly #keyCount: number;
  readonly #changed: readonly ChangedKey[];
  readonly #blocks: BlockCounts | null;
  readonly #gone: KeyRanges;

  /**
   * @param keyCount the store's total number of keys, including the changes
   * @param changed the batch's changed keys, sorted by key
   * @param blocks the key counts, or null to count the keys of a range individually
   * @param gone the ranges whose keys are deleted although `reader` still has their rows
   */
  constructor(
    reader: EngineReader,
    keyCount: number,
    changed: readonly ChangedKey[],
    blocks: BlockCounts | null = null,
    gone: KeyRanges = NO_KEYS,
  ) {
    this.reader = reader;
    this.#keyCount = keyCount;
    this.#changed = changed;
    this.#blocks = blocks;
    this.#gone = gone;
  }

  pages(keys: Keys, order: { descending: boolean; pageRows: number }): AsyncIterable<Version[]> {
    return overlay(this.#stored(keys, order.descending, order.pageRows), within(this.#changed, keys), order.descending);
  }

  async count(keys: Keys): Promise<number> {
    if (coversAllKeys(keys)) return this.#keyCount;
    const known = keys.rangeEnd === null ? null : this.#blocks?.within(keys);
    let count = known?.count ?? 0;
    for (const { row, wasStored } of within(this.#changed, keys)) {
      count += (row === null ? 0 : 1) - (wasStored ? 1 : 0);
    }
    const options = { descending: false, pageRows: COUNT_PAGE_ROWS, keysOnly: true };
    const parts = (known?.parts ?? [keys]).flatMap((each) => this.#gone.partsWithout(each));
    for await (const rows of scanPages(this.reader, parts, options)) count += rows.length;
    return count;
  }

  async *#stored(keys: Keys, descending: boolean, pageRows: number): AsyncGenerator<Version[]> {
    const parts = this.#gone.partsWithout(keys);
    if (descending) parts.reverse();
    for await (const rows of scanPages(this.reader, parts, { descending, pageRows, keysOnly: false })) {
      yield rows.map((row) => decodeCurrent(keyOfCurrent(row.key), row.value));
    }
  }
}

export async function firstPage(source: RowSource, keys: Keys, pageRows: number): Promise<readonly Version[]> {
  for await (const page of source.pages(keys, { descending: false, pageRows })) if (page.length > 0) return page;
  return [];
}

/** The values of `versions`. Large values are stored only in history, and are read from there. */
export async function loadValues(reader: EngineReader, versions: readonly Version[]): Promise<Buffer[]> {
  const absent = versions.filter(({ value }) => value === null);
  if (absent.length === 0) return versions.map(({ value }) => value!);
  const loaded: Buffer[] = [];
  const loadedBytes = absent.reduce((bytes, { valueBytes }) => bytes + valueBytes, 0);
  reader.retain?.(loadedBytes);
  for (let from = 0; from < absent.length; from += VALUES_PER_TRIP) {
    for (const value of await valuesInHistory(reader, absent.slice(from, from + VALUES_PER_TRIP))) loaded.push(value);
  }
  reader.retain?.(-loadedBytes);
  let next = 0;
  return versions.map(({ value }) => value ?? loaded[next++]!);
}

/** Reads the values in one round trip. */
export async function valuesInHistory(reader: EngineReader, versions: readonly Version[]): Promise<Buffer[]> {
  const rows = await reader.getMany(versions.map(({ modRevision, sub }) => historyKey(modRevision, sub)));
  return versions.map(({ modRevision, sub }, n) => {
    const row = rows[n];
    invariant(row != null, `the value of event ${modRevision}.${sub} is not in history`);
    return decodeEvent({ revision: modRevision, sub }, row).item.value;
  });
}

type PageOptions = { readonly descending: boolean; readonly pageRows: number; readonly keysOnly: boolean };

/**
 * Yields the rows of some ranges, in their order. A split range tombstone leaves thousands of gaps with a few rows each,
 * so as many ranges are scanned concurrently as are likely to fill one page.
 */
async function* scanPages(reader: EngineReader, parts: readonly Keys[], options: PageOptions): AsyncGenerator<Row[]> {
  const { descending, pageRows, keysOnly } = options;
  if (parts[0]?.rangeEnd === null) {
    const row = await reader.get(currentKey(parts[0].key));
    if (row !== null) yield [{ key: currentKey(parts[0].key), value: row }];
    return;
  }
  const how = { reverse: descending, keysOnly, hasSmallValues: true };
  for (let start = 0, width = 1; start < parts.length;) {
    const ranges = parts.slice(start, start + width).map(currentRange);
    const [limit, maxBytes] = [Math.ceil(pageRows / ranges.length), Math.ceil(PAGE_BYTES / ranges.length)];
    // Most reads need only the first page, and an iterator would prefetch rows beyond it.
    const firstPages = await Promise.all(ranges.map((range) => reader.scan(range, { ...how, limit, maxBytes })));
    let mostRows = 0;
    for (const [n, first] of firstPages.entries()) {
      if (first.length === 0) continue;
      yield first;
      let rowCount = first.length;
      if (first.length === limit || bytesOf(first) >= maxBytes) {
        const [{ from, to }, last] = [ranges[n]!, first.at(-1)!.key];
        const rest = descending ? { from, to: last } : { from: keyAfter(last), to };
        for await (const rows of reader.pages(rest, { ...how, pageRows, pageBytes: PAGE_BYTES })) {
          yield rows;
          rowCount += rows.length;
        }
      }
      mostRows = Math.max(mostRows, rowCount);
    }
    start += width;
    width = Math.min(2 * width, MAX_CONCURRENT_SCANS, Math.ceil(pageRows / (2 * mostRows)));
  }
}

export function bytesOf(rows: readonly Row[]): number {
  return rows.reduce((bytes, { key, value }) => bytes + key.length + value.length, 0);
}

/** The items of `sorted` whose keys are in `keys`. */
export function within<T extends { readonly key: Buffer }>(sorted: readonly T[], keys: Keys): readonly T[] {
  return sorted.length === 0 ? sorted : sorted.filter(({ key }) => includes(keys, key));
}
