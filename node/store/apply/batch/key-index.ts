/** Finds items by key range. It sorts them only when a range is requested, which most batches never do. */
import { includes } from '../../keys/key-range.ts';
import { partitionPoint } from '../../keys/partition-point.ts';
import type { Keys } from '../../keys/types.ts';

type Keyed = { readonly key: Buffer };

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
    const to = partitionPoint(this.#sorted, ({ key }) => key.compare(keys.key) < 0 || includes(keys, key));
    return [firstAtOrAfter(this.#sorted, keys.key), to];
  }

  #sort(): void {
    if (this.#added.length > MAX_INSERTIONS) {
      for (const item of this.#added) this.#sorted.push(item);
      this.#sorted.sort((a, b) => a.key.compare(b.key));
    } else {
      for (const item of this.#added) this.#sorted.splice(firstAtOrAfter(this.#sorted, item.key), 0, item);
    }
    this.#added = [];
  }
}

/** The position of the first item whose key is not below `key`; the length if there is none. */
export function firstAtOrAfter(sorted: readonly Keyed[], key: Buffer): number {
  return partitionPoint(sorted, (item) => item.key.compare(key) < 0);
}
