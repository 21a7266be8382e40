/** The usage of a prefix that has a quota. It is not replicated: each member counts what it has applied. */

import type { PrefixQuota } from '../../commands/types.ts';
import type { AppliedEvent } from '../../engine/applied-batch.ts';
import type { ReadView } from '../../engine/store-view.ts';
import { keysWithPrefix } from '../../keys/key-range.ts';
import { type TextSpan, textSpan } from '../../keys/text-span.ts';
import type { Keys } from '../../keys/types.ts';
import { Fill, type KeyChange, readPage } from '../fill.ts';

export type Usage = {
  readonly keys: number;
  /** The size of keys and values, excluding history. */
  readonly bytes: number;
};

export class CountedPrefix {
  readonly range: Keys;
  readonly span: TextSpan;
  /** The number of puts since this member started counting. */
  puts = 0;
  #limit: PrefixQuota;
  #keys = 0;
  #bytes = 0;
  /** The first key that is not counted yet, or null if all are counted. */
  #next: string | null;
  readonly #fill = new Fill<KeyChange & Usage>();
  /** A token bucket: the puts allowed as of `atMs`, a log entry's timestamp. Negative after a burst above the limit. */
  #putsLeft: { readonly count: number; readonly atMs: number };

  constructor(limit: PrefixQuota, timeMs: number) {
    this.range = keysWithPrefix(limit.prefix);
    this.span = textSpan(this.range);
    this.#limit = limit;
    this.#next = this.span.from;
    this.#putsLeft = { count: limit.writesPerSecond ?? 0, atMs: timeMs };
  }

  get limit(): PrefixQuota {
    return this.#limit;
  }

  /** Changes the prefix's limits and keeps the counts. */
  setLimit(limit: PrefixQuota, timeMs: number): void {
    if (limit.writesPerSecond !== this.#limit.writesPerSecond)
      this.#putsLeft = { count: limit.writesPerSecond ?? 0, atMs: timeMs };
    this.#limit = limit;
  }

  /** Null until all keys are counted. */
  get usage(): Usage | null {
    return this.#next === null ? { keys: this.#keys, bytes: this.#bytes } : null;
  }

  /**
   * The number of puts allowed at `timeMs`. A burst may use one second's allowance, and any excess delays later puts.
   */
  putsLeft(timeMs: number): number {
    const { writesPerSecond } = this.#limit;
    if (writesPerSecond === null) return Number.POSITIVE_INFINITY;
    const { count, atMs } = this.#putsLeft;
    return Math.min(writesPerSecond, count + (Math.max(0, timeMs - atMs) * writesPerSecond) / 1000);
  }

  /** Records a change to a key under the prefix. Call when the change becomes visible to readers. */
  changed({ event, keyText, previous }: AppliedEvent, timeMs: number): void {
    const { kind, item } = event;
    if (kind === 'Put') {
      this.puts += 1;
      if (this.#limit.writesPerSecond !== null)
        this.#putsLeft = { count: this.putsLeft(timeMs) - 1, atMs: Math.max(timeMs, this.#putsLeft.atMs) };
    }
    const keys = (kind === 'Put' ? 1 : 0) - (previous === null ? 0 : 1);
    const bytes = keys * item.key.length + item.value.length - (previous?.valueBytes ?? 0);
    if (this.#next === null || keyText < this.#next) this.#add({ keys, bytes });
    else this.#fill.record({ keyText, revision: item.modRevision, keys, bytes });
  }

  /** Restarts the count after a large delete, which does not report the keys that it deleted. */
  forget(): void {
    this.#keys = 0;
    this.#bytes = 0;
    this.#next = this.span.from;
    this.#fill.cancel();
  }

  /** Counts up to `maxRows` more keys. Calls must not overlap. */
  async countStep(readView: ReadView, maxRows: number): Promise<void> {
    if (this.#next === null) return;
    const span = { from: this.#next, to: this.span.to };
    await this.#fill.step(
      readView,
      span,
      (view) => readPage(view, span, maxRows),
      ({ versions, to }, changes) => {
        this.#next = to === span.to ? null : to;
        for (const { key, valueBytes } of versions) this.#add({ keys: 1, bytes: key.length + valueBytes });
        for (const change of changes) this.#add(change);
      },
    );
  }

  #add({ keys, bytes }: Usage): void {
    this.#keys += keys;
    this.#bytes += bytes;
  }
}
