/** Finds items by key range. It sorts them only when a range is requested, which most batches never do. */
import { partitionPoint } from '../../keys/partition-point.ts';
import { textSpan } from '../../keys/text-span.ts';
import type { Keys } from '../../keys/types.ts';

/** The key as a latin1 string, because each comparison of two buffers is a native call. */
type Keyed = { readonly keyText: string };

/** Up to this many new items are inserted one by one, which is cheaper than sorting everything again. */
const MAX_INSERTIONS = 64;

export class KeyIndex<T extends Keyed> {
  readonly #sorted: T[] = [];
  #added: T[] = [];

  add(item: T): void {
    this.#added.push(item);
  }

  within(keys: Keys): T[] {
    return this.#sorted.slice(...this.#positionsOf(keys));
  }

  countWithin(keys: Keys): number {
    const [from, to] = this.#positionsOf(keys);
    return to - from;
  }

  #positionsOf(keys: Keys): [from: number, to: number] {
    this.#sort();
    const { from, to } = textSpan(keys);
    const start = this.#firstAtOrAfter(from);
    return [start, to === null ? this.#sorted.length : Math.max(start, this.#firstAtOrAfter(to))];
  }

  #sort(): void {
    if (this.#added.length > MAX_INSERTIONS) {
      for (const item of this.#added) this.#sorted.push(item);
      this.#sorted.sort((a, b) => (a.keyText < b.keyText ? -1 : Number(a.keyText > b.keyText)));
    } else {
      for (const item of this.#added) this.#sorted.splice(this.#firstAtOrAfter(item.keyText), 0, item);
    }
    this.#added = [];
  }

  #firstAtOrAfter(keyText: string): number {
    return partitionPoint(this.#sorted, (item) => item.keyText < keyText);
  }
}
