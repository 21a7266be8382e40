/**
 * Measures the memory that the whole store would take in the range cache. An estimate from some of the keys would not
 * do, because values of different prefixes differ in size by orders of magnitude.
 *
 * Background steps add up the keys in order, without reading large values, and each batch adjusts the sum. A large
 * delete does not name its keys, so the steps start again. They then pause while the sum exceeds the budget, unless the
 * delete has removed much of the store. Frequent large deletes therefore do not cause frequent scans of the whole store.
 */

import type { AppliedBatch } from '../../engine/applied-batch.ts';
import type { ReadView } from '../../engine/store-view.ts';
import { keysOf } from '../../keys/text-span.ts';
import { Fill, type KeyChange, readPage } from '../fill.ts';
import { cachedBytes } from './leaf.ts';

/** The last complete sum remains a useful estimate while its key count is wrong by less than this share. */
const MAX_ERROR_SHARE = 0.1;

type Sum = { bytes: number; keys: number };
type Change = KeyChange & Readonly<Sum>;

export class StoreSize {
  #sum: Sum = { bytes: 0, keys: 0 };
  /** The sum covers the keys before this one, or all keys if null. */
  #next: string | null;
  /** The sum may still include the keys of a large delete, whose sizes are unknown. */
  #isOutdated = false;
  /** The last complete sum, if the steps have started again. Batches still adjust it. */
  #earlier: Sum | null = null;
  #keyCount: number;
  readonly #fill = new Fill<Change>();

  constructor(keyCount: number) {
    this.#keyCount = keyCount;
    this.#next = keyCount === 0 ? null : '';
  }

  /** At least the size of the whole store. It is infinite until all keys are measured. */
  get bytes(): number {
    return this.#next === null ? this.#sum.bytes : Number.POSITIVE_INFINITY;
  }

  /** About the size of the whole store, or null until that is measured. */
  get estimatedBytes(): number | null {
    const sum = this.#next === null ? this.#sum : this.#earlier;
    return sum !== null && Math.abs(sum.keys - this.#keyCount) <= MAX_ERROR_SHARE * sum.keys ? sum.bytes : null;
  }

  applied({ meta, events, unlisted }: AppliedBatch): void {
    this.#keyCount = meta.applied.keyCount;
    for (const { event, keyText, previous } of events) {
      const exists = event.kind !== 'Delete';
      const keys = Number(exists) - Number(previous !== null);
      const bytes =
        (exists ? cachedBytes(keyText.length, event.item.value.length) : 0) -
        (previous === null ? 0 : cachedBytes(keyText.length, previous.valueBytes));
      if (this.#earlier !== null) add(this.#earlier, bytes, keys);
      if (this.#next === null || keyText < this.#next) add(this.#sum, bytes, keys);
      else this.#fill.record({ keyText, revision: event.item.modRevision, bytes, keys });
    }
    if (unlisted?.ranges.overlaps(keysOf({ from: '', to: this.#fill.span === null ? this.#next : null })))
      this.#isOutdated = true;
  }

  /** Measures up to `maxRows` keys. Returns false if the size is known well enough. Calls must not overlap. */
  async step(readView: ReadView, maxBytes: number, maxRows: number): Promise<boolean> {
    if (this.#next === null || (this.#sum.bytes >= maxBytes && this.estimatedBytes !== null)) {
      if (!this.#isOutdated) return false;
      if (this.#next === null) this.#earlier = this.#sum;
      this.#isOutdated = false;
      this.#sum = { bytes: 0, keys: 0 };
      this.#next = '';
    }
    const span = { from: this.#next, to: null };
    await this.#fill.step(
      readView,
      span,
      (view) => readPage(view, span, maxRows),
      ({ versions, to }, changes) => {
        this.#next = to;
        for (const { key, valueBytes } of versions) add(this.#sum, cachedBytes(key.length, valueBytes), 1);
        for (const { bytes, keys } of changes) add(this.#sum, bytes, keys);
      },
    );
    return true;
  }
}

function add(sum: Sum, bytes: number, keys: number): void {
  sum.bytes += bytes;
  sum.keys += keys;
}
