/**
 * A Bloom filter that identifies keys and idempotent results that certainly do not exist, so that the first put of a
 * key needs no engine read. A Bloom filter does not support removal. Once half of the rows (RocksDB key-value pairs) in
 * the filter are deleted, a new filter is built in small steps while the old one keeps serving. The first filter after
 * startup is built the same way, and its scan also finds the size of the largest item.
 */

import type { KeyRange } from '../engine/engine.ts';
import type { Applied } from '../engine/layout/meta.ts';
import { currentTable, keyOfCurrent, storedResultTable } from '../engine/layout/row-keys.ts';
import { decodeCurrent } from '../engine/layout/row-values.ts';
import type { ReadView } from '../engine/store-view.ts';
import { keyAfter } from '../keys/key-range.ts';
import { BloomFilter } from './bloom-filter.ts';
import { LargestItem } from './largest-item.ts';

/** 32 KiB, so that a small store uses little memory. */
const MIN_CAPACITY = 1 << 14;
/** About 32 MiB. A store with more rows always reads the engine. */
const MAX_ROWS = 1 << 23;

type RowCounts = Pick<Applied, 'revision' | 'keyCount' | 'storedResults'>;

/** A range of rows that remains to be scanned, and the function that maps a row to its filter key. */
type Part = { readonly range: KeyRange; readonly keyTextOf: (rowKey: Buffer) => string };

const ALL: readonly Part[] = [
  { range: currentTable(), keyTextOf: (rowKey) => keyOfCurrent(rowKey).toString('latin1') },
  { range: storedResultTable(), keyTextOf: (rowKey) => rowKey.toString('latin1') },
];

/** A filter under construction. It contains all rows outside `left`, and all rows added since it was started. */
type Filling = { readonly filter: BloomFilter; readonly left: readonly Part[] };

export class AbsentRows {
  readonly largestItem: LargestItem = new LargestItem();
  readonly #readView: ReadView;
  readonly #minCapacity: number;
  /** Contains every existing row. Null while no complete filter exists. */
  #filter: BloomFilter | null;
  #filling: Filling | null = null;

  constructor(readView: ReadView, counts: RowCounts, minCapacity: number = MIN_CAPACITY) {
    this.#readView = readView;
    this.#minCapacity = minCapacity;
    this.#filter = rowCount(counts) === 0 ? new BloomFilter(minCapacity) : null;
    if (counts.keyCount === 0) this.largestItem.completeAt(counts.revision);
  }

  /** @param text a user key or the row key of an idempotent result, as a latin1 string */
  includes(text: string): boolean {
    return this.#filter !== null && !this.#filter.mayHave(text);
  }

  /** Call for each new row when it becomes visible to readers. */
  added(text: string): void {
    this.#filter?.add(text);
    this.#filling?.filter.add(text);
  }

  /** Scans up to `maxRows` rows if a new filter is needed, and returns true if more remain. Calls must not overlap. */
  async fillStep(counts: RowCounts, maxRows: number): Promise<boolean> {
    if (this.#filling === null) {
      const rows = rowCount(counts);
      if (rows > MAX_ROWS) {
        this.#filter = null;
        return false;
      }
      if (this.#filter !== null && this.#filter.count <= Math.max(this.#minCapacity, 2 * rows)) return false;
      const capacity = Math.max(this.#minCapacity, 2 ** Math.ceil(Math.log2(rows)));
      this.#filling = { filter: new BloomFilter(capacity), left: ALL };
    }
    const { filter, left } = this.#filling;
    const [{ range, keyTextOf }, ...others] = left as [Part, ...Part[]];
    const rows = await this.#readView(async ({ reader, revision }) => {
      const { largestItem } = this;
      const found = await reader.scan(range, { limit: maxRows, keysOnly: largestItem.isKnown });
      if (largestItem.isKnown) return found;
      // The current versions are scanned first.
      for (const { key, value } of found) largestItem.add(decodeCurrent(keyOfCurrent(key), value));
      // The scan has missed the versions that were replaced between its steps, so earlier revisions are not covered.
      if (found.length < maxRows) largestItem.completeAt(revision);
      return found;
    });
    for (const { key } of rows) filter.add(keyTextOf(key));
    if (rows.length === maxRows)
      others.unshift({ range: { from: keyAfter(rows.at(-1)!.key), to: range.to }, keyTextOf });
    if (others.length > 0) {
      this.#filling = { filter, left: others };
      return true;
    }
    this.#filling = null;
    this.#filter = filter;
    return false;
  }
}

function rowCount({ keyCount, storedResults }: RowCounts): number {
  return keyCount + storedResults[0].keys + storedResults[1].keys;
}
