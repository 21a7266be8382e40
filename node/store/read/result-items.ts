/** Builds the items of a range result from the selected versions, loading their values a page at a time. */

import type { EncodedPage, RangeResult } from '../commands/types.ts';
import type { EngineReader } from '../engine/engine.ts';
import { toKeyValue, type Version } from '../engine/layout/row-values.ts';
import { loadValues } from '../engine/sources/row-source.ts';
import type { KeyValue } from '../keys/types.ts';
import { type EncodeItems, encodePage, pagesOf } from './encoded-pages.ts';

/** Returns what the result keeps instead of an encoded page, given its versions. */
export type ReplacePage = (versions: readonly Version[], page: EncodedPage) => EncodedPage;

export class ResultItems {
  readonly #reader: EngineReader;
  readonly #keysOnly: boolean;
  readonly #encode: EncodeItems | undefined;
  readonly #replace: ReplacePage | undefined;
  readonly #items: KeyValue[] = [];
  readonly #encoded: EncodedPage[] = [];

  constructor(reader: EngineReader, keysOnly: boolean, encode: EncodeItems | undefined, replace?: ReplacePage) {
    this.#replace = replace;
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
      const items = await loadItems(this.#reader, page, keysOnly);
      if (this.#encode === undefined) {
        this.#items.push(...items);
      } else {
        const encoded = encodePage(items, keysOnly ? 'Keys' : 'KeyValues', this.#encode);
        this.#encoded.push(this.#replace?.(page, encoded) ?? encoded);
        if (this.#replace === undefined) this.#reader.retain?.(encoded.bytes.length + encoded.lastKey.length, 'result');
      }
    }
  }
}

export async function loadItems(
  reader: EngineReader,
  versions: readonly Version[],
  keysOnly: boolean,
): Promise<KeyValue[]> {
  const values = keysOnly ? null : await loadValues(reader, versions);
  return versions.map((version, n) => toKeyValue(version, values === null ? null : values[n]!));
}
