/** The usage of a prefix that has a quota. It is not replicated: each member counts what it has applied. */

import type { PrefixQuota } from '../../commands/types.ts';
import type { AppliedEvent } from '../../engine/applied-batch.ts';
import type { Version } from '../../engine/layout/row-values.ts';
import { keysWithPrefix } from '../../keys/key-range.ts';
import { isInSpan, type TextSpan, textSpan } from '../../keys/text-span.ts';
import type { Keys } from '../../keys/types.ts';

export type Usage = {
  readonly keys: number;
  /** The size of keys and values, excluding history. */
  readonly bytes: number;
};

type Change = Usage & { readonly keyText: string; readonly revision: number };

/** A range of keys that is being read, and the changes made to it during the read. */
export type Page = { readonly keys: Keys; readonly changes: Change[] };

export class CountedPrefix {
  readonly range: Keys;
  readonly span: TextSpan;
  /** The number of puts since this member started counting. */
  puts = 0;
  #limit: PrefixQuota;
  #keys = 0;
  #bytes = 0;
  /** The first key that is not counted yet, or null if all are counted. */
  #next: Buffer | null;
  #page: Page | null = null;
  /** A token bucket: the puts allowed as of `atMs`, a log entry's timestamp. Negative after a burst above the limit. */
  #putsLeft: { readonly count: number; readonly atMs: number };

  constructor(limit: PrefixQuota, timeMs: number) {
    this.range = keysWithPrefix(limit.prefix);
    this.span = textSpan(this.range);
    this.#limit = limit;
    this.#next = limit.prefix;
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
    if (this.#next === null || item.key.compare(this.#next) < 0) this.#add({ keys, bytes });
    else this.#page?.changes.push({ keyText, revision: item.modRevision, keys, bytes });
  }

  /** Restarts the count after a large delete, which does not report the keys that it deleted. */
  forget(): void {
    this.#keys = 0;
    this.#bytes = 0;
    this.#next = this.#limit.prefix;
    this.#page = null;
  }

  /** Starts counting the next page. Returns null if all keys are counted. */
  beginPage(): Page | null {
    if (this.#next === null) return null;
    this.#page = { keys: { key: this.#next, rangeEnd: this.range.rangeEnd }, changes: [] };
    return this.#page;
  }

  /**
   * @param versions the first keys of the page as of `revision`
   * @param next the first key after them, or null if there is none
   */
  endPage(page: Page, revision: number, versions: readonly Version[], next: Buffer | null): void {
    // The count was restarted in the meantime.
    if (this.#page !== page) return;
    this.#page = null;
    this.#next = next;
    for (const { key, valueBytes } of versions) this.#add({ keys: 1, bytes: key.length + valueBytes });
    const read = textSpan({ key: page.keys.key, rangeEnd: next ?? page.keys.rangeEnd });
    for (const change of page.changes)
      if (change.revision > revision && isInSpan(read, change.keyText)) this.#add(change);
  }

  #add({ keys, bytes }: Usage): void {
    this.#keys += keys;
    this.#bytes += bytes;
  }
}
