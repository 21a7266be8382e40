/** Reads the versions that the range cache holds. */

import type { EngineReader } from '../engine/engine.ts';
import type { Version } from '../engine/layout/row-values.ts';
import type { RowSource } from '../engine/sources/row-source.ts';
import { textSpan } from '../keys/text-span.ts';
import type { Keys } from '../keys/types.ts';
import type { HeldRange } from '../memory/ranges/held-range.ts';

const PAGE_BYTES = 512 << 10;

export type HeldLeaves = {
  readonly held: HeldRange;
  /** If only the first keys of a range are held, the number of the others. Each count includes them. */
  readonly laterKeys: number;
};

/** Serves any range within the one that it holds. */
export class ResidentSource implements RowSource {
  readonly reader: EngineReader;
  readonly #held: HeldRange;
  readonly #laterKeys: number;

  /** @param reader supplies the values that are too large to cache */
  constructor(reader: EngineReader, { held, laterKeys }: HeldLeaves) {
    this.reader = reader;
    this.#held = held;
    this.#laterKeys = laterKeys;
  }

  async *pages(keys: Keys, order: { descending: boolean; pageRows: number }): AsyncGenerator<Version[]> {
    const { descending, pageRows } = order;
    const parts = this.#held.within(textSpan(keys));
    let page: Version[] = [];
    let bytes = 0;
    try {
      for (const { leaf, start, end } of descending ? parts.reverse() : parts) {
        for (let n = start; n < end; n += 1) {
          const version = leaf.versionAt(descending ? start + end - 1 - n : n);
          page.push(version);
          bytes += version.key.length + version.valueBytes;
          if (page.length < pageRows && bytes < PAGE_BYTES) continue;
          const rows = page.length;
          yield page;
          page = [];
          bytes = 0;
          await this.reader.yieldTurn(rows);
        }
      }
      if (page.length > 0) yield page;
    } finally {
      // The last page, or the one at which the caller has stopped.
      this.reader.countUnpacedRows?.(page.length);
    }
  }

  async count(keys: Keys): Promise<number> {
    return this.#held.within(textSpan(keys)).reduce((count, { start, end }) => count + end - start, this.#laterKeys);
  }
}

/** A reader for a source that has all its values. */
export function withoutEngine(yieldTurn: EngineReader['yieldTurn']): EngineReader {
  const fail = (): never => {
    throw new Error('a read from memory has reached the engine');
  };
  return { get: fail, getMany: fail, scan: fail, pages: fail, yieldTurn };
}
