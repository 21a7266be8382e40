/**
 * Measures the memory that the whole store would take in the range cache. An estimate from some of the keys would not
 * do, because values of different prefixes differ in size by orders of magnitude.
 *
 * Background steps add up the keys in order, without reading large values, and each batch adjusts the sum. The steps
 * pause while the sum exceeds the budget, so their work does not grow with the store.
 */

import type { AppliedBatch } from '../../engine/applied-batch.ts';
import type { ReadView } from '../../engine/store-view.ts';
import { keysOf } from '../../keys/text-span.ts';
import { Fill, type KeyChange, readPage } from '../fill.ts';
import { cachedBytes } from './leaf.ts';

type Change = KeyChange & { readonly addedBytes: number };

export class StoreSize {
  #bytes = 0;
  /** The sum covers the keys before this one, or all keys if null. */
  #next: string | null;
  /** The sum may still include the keys of a large delete, whose sizes are unknown. */
  #isOutdated = false;
  readonly #fill = new Fill<Change>();

  constructor(keyCount: number) {
    this.#next = keyCount === 0 ? null : '';
  }

  /** The size of the whole store. It is infinite until all keys are measured. */
  get bytes(): number {
    return this.#next === null ? this.#bytes : Number.POSITIVE_INFINITY;
  }

  applied({ events, unlisted }: AppliedBatch): void {
    for (const { event, keyText, previous } of events) {
      const addedBytes =
        (event.kind === 'Delete' ? 0 : cachedBytes(keyText.length, event.item.value.length)) -
        (previous === null ? 0 : cachedBytes(keyText.length, previous.valueBytes));
      if (this.#next === null || keyText < this.#next) this.#bytes += addedBytes;
      else this.#fill.record({ keyText, revision: event.item.modRevision, addedBytes });
    }
    if (unlisted?.ranges.overlaps(keysOf({ from: '', to: this.#fill.span === null ? this.#next : null })))
      this.#isOutdated = true;
  }

  /** Measures up to `maxRows` keys. Returns false if that cannot show that the store fits. Calls must not overlap. */
  async step(readView: ReadView, maxBytes: number, maxRows: number): Promise<boolean> {
    if (this.#next === null || this.#bytes >= maxBytes) {
      if (!this.#isOutdated) return false;
      this.#isOutdated = false;
      this.#bytes = 0;
      this.#next = '';
    }
    const span = { from: this.#next, to: null };
    await this.#fill.step(
      readView,
      span,
      (view) => readPage(view, span, maxRows),
      ({ versions, to }, changes) => {
        this.#next = to;
        for (const { key, valueBytes } of versions) this.#bytes += cachedBytes(key.length, valueBytes);
        for (const { addedBytes } of changes) this.#bytes += addedBytes;
      },
    );
    return true;
  }
}
