/** Wraps a `RowSource`, from which range reads get their keys, to hide the keys of some ranges. */

import type { KeyRanges } from '../../keys/key-ranges.ts';
import type { Keys } from '../../keys/types.ts';
import type { EngineReader } from '../engine.ts';
import type { Version } from '../layout/row-values.ts';
import type { RowSource } from './row-source.ts';

export function withoutRanges(source: RowSource, ranges: KeyRanges): RowSource {
  return ranges.isEmpty ? source : new MaskedSource(source, ranges);
}

class MaskedSource implements RowSource {
  readonly reader: EngineReader;
  readonly #source: RowSource;
  readonly #ranges: KeyRanges;

  constructor(source: RowSource, ranges: KeyRanges) {
    this.reader = source.reader;
    this.#source = source;
    this.#ranges = ranges;
  }

  async *pages(keys: Keys, order: { descending: boolean; pageRows: number }): AsyncGenerator<Version[]> {
    const parts = this.#ranges.partsWithout(keys);
    for (const part of order.descending ? parts.reverse() : parts) yield* this.#source.pages(part, order);
  }

  async count(keys: Keys): Promise<number> {
    let count = 0;
    for (const part of this.#ranges.partsWithout(keys)) count += await this.#source.count(part);
    return count;
  }
}
