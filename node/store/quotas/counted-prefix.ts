/** What one member counts below a prefix that has limits. Members do not agree on it: each counts what it has applied. */
import type { DraftEvent } from '../execute/draft.ts';
import { keysWithPrefix } from '../key-range.ts';
import { isInSpan, type TextSpan, textSpan } from '../reads/text-span.ts';
import type { Version } from '../rows/row-values.ts';
import type { Keys, PrefixLimit } from '../types.ts';

export type Usage = {
  readonly keys: number;
  /** Of keys and values, without history. */
  readonly bytes: number;
};

type Change = Usage & { readonly keyText: string; readonly revision: number };

/** Keys that are being read, with those that have changed meanwhile. */
export type Page = { readonly keys: Keys; readonly changes: Change[] };

export class CountedPrefix {
  readonly range: Keys;
  readonly span: TextSpan;
  /** How many keys were put since this member began to count. */
  puts = 0;
  #limit: PrefixLimit;
  #keys = 0;
  #bytes = 0;
  /** The first key that is not counted yet; null: all are. */
  #next: Buffer | null;
  #page: Page | null = null;
  /** How many puts were left at a moment of leader time; below 0 after more than the limit allows. */
  #putsLeft: { readonly count: number; readonly atMs: number };

  constructor(limit: PrefixLimit, timeMs: number) {
    this.range = keysWithPrefix(limit.prefix);
    this.span = textSpan(this.range);
    this.#limit = limit;
    this.#next = limit.prefix;
    this.#putsLeft = { count: limit.writesPerSecond ?? 0, atMs: timeMs };
  }

  get limit(): PrefixLimit {
    return this.#limit;
  }

  /** Takes another limit of the same prefix: what is counted stays. */
  setLimit(limit: PrefixLimit, timeMs: number): void {
    if (limit.writesPerSecond !== this.#limit.writesPerSecond)
      this.#putsLeft = { count: limit.writesPerSecond ?? 0, atMs: timeMs };
    this.#limit = limit;
  }

  /** Null until all keys are counted. */
  get usage(): Usage | null {
    return this.#next === null ? { keys: this.#keys, bytes: this.#bytes } : null;
  }

  /**
   * How many more keys may be put at a moment of leader time. What one second allows may come at once, and what was put beyond that
   * is waited for.
   */
  putsLeft(timeMs: number): number {
    const { writesPerSecond } = this.#limit;
    if (writesPerSecond === null) return Number.POSITIVE_INFINITY;
    const { count, atMs } = this.#putsLeft;
    return Math.min(writesPerSecond, count + (Math.max(0, timeMs - atMs) * writesPerSecond) / 1000);
  }

  /** Notes a change of one of its keys. To be called in the moment in which readers see it. */
  changed({ event, keyText, previous }: DraftEvent, timeMs: number): void {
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

  /** Counts anew: keys have gone that nobody has a list of. */
  forget(): void {
    this.#keys = 0;
    this.#bytes = 0;
    this.#next = this.#limit.prefix;
    this.#page = null;
  }

  /** Begins to count the next keys; null where all are counted. */
  beginPage(): Page | null {
    if (this.#next === null) return null;
    this.#page = { keys: { key: this.#next, rangeEnd: this.range.rangeEnd }, changes: [] };
    return this.#page;
  }

  /**
   * @param versions the first ones of the page's keys, as they were at `revision`
   * @param next the first key after them; null where there is none
   */
  endPage(page: Page, revision: number, versions: readonly Version[], next: Buffer | null): void {
    // The count has begun anew since.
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
