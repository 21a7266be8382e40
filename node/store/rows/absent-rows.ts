/**
 * Tells of keys and of remembered answers that there are certainly none: so the first put of a key costs no trip to the
 * engine. Nobody can take anything out of a Bloom filter. When half of what it has is deleted, another one is made from the
 * rows that are left, in small steps while the old one serves; so it is after a start.
 */
import type { Engine, KeyRange } from '../engine.ts';
import { keyAfter } from '../key-range.ts';
import { BloomFilter } from './bloom-filter.ts';
import type { Applied } from './meta.ts';
import { currentTable, keyOfCurrent, storedResultTable } from './row-keys.ts';
import type { WriteBuffer } from './write-buffer.ts';

/** 32 KiB: a small store stays small. */
const MIN_CAPACITY = 1 << 14;
/** Some 32 MiB. A store with more rows than that has the engine asked each time. */
const MAX_ROWS = 1 << 23;

type RowCounts = Pick<Applied, 'keyCount' | 'answers'>;

/** Rows that are still to be looked at, and the text that a row is known by. */
type Part = { readonly range: KeyRange; readonly textOf: (rowKey: Buffer) => string };

const ALL: readonly Part[] = [
  { range: currentTable(), textOf: (rowKey) => keyOfCurrent(rowKey).toString('latin1') },
  { range: storedResultTable(), textOf: (rowKey) => rowKey.toString('latin1') },
];

/** A filter in the making: it has all rows but those that are left, and all that came since it was begun. */
type Filling = { readonly filter: BloomFilter; readonly left: readonly Part[] };

export class AbsentRows {
  readonly #engine: Engine;
  readonly #writeBuffer: Pick<WriteBuffer, 'write'>;
  readonly #minCapacity: number;
  /** Has all rows there are; null while there is no such filter. */
  #filter: BloomFilter | null;
  #filling: Filling | null = null;

  constructor(
    engine: Engine,
    writeBuffer: Pick<WriteBuffer, 'write'>,
    counts: RowCounts,
    minCapacity: number = MIN_CAPACITY,
  ) {
    this.#engine = engine;
    this.#writeBuffer = writeBuffer;
    this.#minCapacity = minCapacity;
    this.#filter = rowCount(counts) === 0 ? new BloomFilter(minCapacity) : null;
  }

  /** @param text the latin1 text of a key, or of an answer's row key */
  includes(text: string): boolean {
    return this.#filter !== null && !this.#filter.mayHave(text);
  }

  /** To be told of each row in the moment in which readers see it. */
  added(text: string): void {
    this.#filter?.add(text);
    this.#filling?.filter.add(text);
  }

  /** Looks at up to `maxRows` rows, where another filter is needed. True when there is more to do. Called one at a time. */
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
      // What was applied before this moment is read from the engine.
      await this.#writeBuffer.write();
    }
    const { filter, left } = this.#filling;
    const [{ range, textOf }, ...others] = left as [Part, ...Part[]];
    const rows = await this.#engine.scan(range, { limit: maxRows, keysOnly: true });
    for (const { key } of rows) filter.add(textOf(key));
    if (rows.length === maxRows) others.unshift({ range: { from: keyAfter(rows.at(-1)!.key), to: range.to }, textOf });
    if (others.length > 0) {
      this.#filling = { filter, left: others };
      return true;
    }
    this.#filling = null;
    this.#filter = filter;
    return false;
  }
}

function rowCount({ keyCount, answers }: RowCounts): number {
  return keyCount + answers[0].keys + answers[1].keys;
}
