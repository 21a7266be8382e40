/**
 * Reads pages of rows (key-value pairs) from one RocksDB iterator. The binding fetches more rows only when its buffer
 * is nearly empty, so it never holds more than one fetch.
 */
import type RocksDB from 'rocksdb-native';
import type { Row } from '../store/engine/index.ts';

const EMPTY = Buffer.alloc(0);

export class RowIterator {
  readonly #iterator: RocksDB.Iterator;
  #isEnded = false;
  #failure: Error | null = null;
  /** Wakes the pending `page` call. */
  #wake: () => void = () => {};

  constructor(iterator: RocksDB.Iterator) {
    this.#iterator = iterator;
    iterator.on('readable', () => this.#wake());
    iterator.on('end', () => {
      this.#isEnded = true;
      this.#wake();
    });
    iterator.on('error', (error) => {
      this.#failure = error;
      this.#wake();
    });
  }

  /** Reads until there are `pageRows` rows or they reach `pageBytes`. Returns fewer only at the end of the range. */
  async page(pageRows: number, pageBytes: number): Promise<Row[]> {
    const rows: Row[] = [];
    let bytes = 0;
    while (rows.length < pageRows && bytes < pageBytes) {
      if (this.#failure !== null) throw this.#failure;
      const row = this.#iterator.read();
      if (row !== null) {
        row.value ??= EMPTY;
        rows.push(row as Row);
        bytes += row.key.length + row.value.length;
      } else if (this.#isEnded) {
        break;
      } else {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
    }
    return rows;
  }

  /**
   * Releases the iterator.
   *
   * @param reason the error with which a pending or later `page` call fails
   */
  close(reason?: Error): void {
    this.#iterator.destroy(reason);
  }
}
