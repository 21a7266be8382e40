import { includes, isEmpty, isOpenEnded, keyAfter } from './key-range.ts';
import { partitionPoint } from './partition-point.ts';
import type { TextSpan } from './text-span.ts';
import type { Keys } from './types.ts';

/** The keys in [from, to). A null `to` means unbounded. */
type Span = { readonly from: Buffer; readonly to: Buffer | null };

/** The union of up to thousands of possibly overlapping ranges. Each query costs a few comparisons. */
export class KeyRanges {
  /** Sorted. No span overlaps or adjoins the next. */
  readonly #spans: readonly Span[];

  constructor(ranges: readonly Keys[]) {
    const spans: Span[] = [];
    const sorted = ranges.filter((range) => !isEmpty(range)).map(spanOf);
    for (const span of sorted.sort((a, b) => a.from.compare(b.from))) {
      const last = spans.at(-1);
      if (last === undefined || isBefore(last, span.from)) spans.push(span);
      else if (last.to !== null && (span.to === null || span.to.compare(last.to) > 0)) {
        spans[spans.length - 1] = { from: last.from, to: span.to };
      }
    }
    this.#spans = spans;
  }

  get isEmpty(): boolean {
    return this.#spans.length === 0;
  }

  /** In order. */
  textSpans(): TextSpan[] {
    return this.#spans.map(({ from, to }) => ({ from: from.toString('latin1'), to: to?.toString('latin1') ?? null }));
  }

  includes(key: Buffer): boolean {
    const span = this.#spans[this.#firstNotBefore(key)];
    return span !== undefined && span.from.compare(key) <= 0;
  }

  /** Whether these ranges include every key of `keys`. */
  covers(keys: Keys): boolean {
    const outside = this.firstKeyOutside(keys.key);
    return outside === null || !includes(keys, outside);
  }

  /** The first key from `key` on that is outside these ranges, or null if there is none. */
  firstKeyOutside(key: Buffer): Buffer | null {
    return this.includes(key) ? this.#spans[this.#firstNotBefore(key)]!.to : key;
  }

  /** Whether `keys` can have a key in common with these ranges. */
  overlaps(keys: Keys): boolean {
    if (isEmpty(keys)) return false;
    const span = this.#spans[this.#firstNotBefore(keys.key)];
    return span !== undefined && (span.from.compare(keys.key) <= 0 || includes(keys, span.from));
  }

  /** The parts of `keys` outside these ranges, in order. */
  partsWithout(keys: Keys): Keys[] {
    if (isEmpty(keys)) return [];
    if (keys.rangeEnd === null) return this.includes(keys.key) ? [] : [keys];
    const parts: Keys[] = [];
    let start = keys.key;
    for (let at = this.#firstNotBefore(start); at < this.#spans.length; at += 1) {
      const { from, to } = this.#spans[at]!;
      if (!includes(keys, from) && from.compare(start) > 0) break;
      if (start.compare(from) < 0) parts.push({ key: start, rangeEnd: from });
      if (to === null) return parts;
      start = to;
    }
    const rest = { key: start, rangeEnd: keys.rangeEnd };
    if (!isEmpty(rest)) parts.push(rest);
    return parts;
  }

  /** The index of the first span that contains this key or later keys. */
  #firstNotBefore(key: Buffer): number {
    return partitionPoint(this.#spans, ({ to }) => to !== null && to.compare(key) <= 0);
  }
}

function spanOf({ key, rangeEnd }: Keys): Span {
  if (rangeEnd === null) return { from: key, to: keyAfter(key) };
  return { from: key, to: isOpenEnded({ key, rangeEnd }) ? null : rangeEnd };
}

function isBefore({ to }: Span, key: Buffer): boolean {
  return to !== null && to.compare(key) < 0;
}
