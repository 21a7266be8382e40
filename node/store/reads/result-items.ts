/** Builds the items of a range result from the selected versions, loading their values a page at a time. */
import type { EngineReader } from '../engine.ts';
import { toKeyValue, type Version } from '../layout/row-values.ts';
import { loadValues } from '../sources/row-source.ts';
import type { EncodedPage, KeyValue, RangeResult } from '../types.ts';
import { type EncodeItems, encodePage, pagesOf } from './encoded-pages.ts';

export class ResultItems {
  readonly #reader: EngineReader;
  readonly #keysOnly: boolean;
  readonly #encode: EncodeItems | undefined;
  readonly #items: KeyValue[] = [];
  readonly #encoded: EncodedPage[] = [];

  constructor(reader: EngineReader, keysOnly: boolean, encode: EncodeItems | undefined) {
    this.#reader = reader;
    this.#keysOnly = keysOnly;
    this.#encode = encode;
  }

  get fields(): Pick<RangeResult, 'items' | 'encoded'> {
    return this.#encoded.length === 0 ? { items: this.#items } : { items: [], encoded: this.#encoded };
  }

  async add(versions: readonly Version[]): Promise<void> {
    const keysOnly = this.#keysOnly;
    for (const page of pagesOf(versions, ({ key, valueBytes }) => key.length + (keysOnly ? 0 : valueBytes))) {
      const values = keysOnly ? null : await loadValues(this.#reader, page);
      const items = page.map((version, n) => toKeyValue(version, values === null ? null : values[n]!));
      if (this.#encode === undefined) {
        this.#items.push(...items);
      } else {
        const encoded = encodePage(items, keysOnly ? 'Keys' : 'KeyValues', this.#encode);
        this.#encoded.push(encoded);
        this.#reader.retain?.(encoded.bytes.length + encoded.lastKey.length);
      }
    }
  }
}
