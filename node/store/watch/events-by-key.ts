/**
 * Finds the events of some keys in a list that grows at its end. One watch looks through the list. Thousands that come back together
 * would each do that, so the list is sorted by key once looking through it has cost about as much as sorting does.
 */
import type { DraftEvent } from '../execute/draft.ts';
import { type Bounds, isWithin } from './watch-index.ts';

/** To sort some thousand events takes about as many comparisons as to look through them so many times. */
const SCANS_PER_SORT = 16;

export class EventsByKey {
  readonly #events: readonly DraftEvent[];
  /** The places of the list's first events, in order of key. */
  #sorted: readonly number[] = [];
  /** How many events were looked at since the last sorting because they came after it. */
  #scanned = 0;

  /** @param events the list, to which its owner goes on adding */
  constructor(events: readonly DraftEvent[]) {
    this.#events = events;
  }

  /** The events of these keys from place `first` on, in the order of the list. */
  within(bounds: Bounds, first: number): DraftEvent[] {
    const events = this.#events;
    this.#scanned += events.length - Math.max(first, this.#sorted.length);
    if (this.#scanned > SCANS_PER_SORT * events.length) this.#sort();
    const sorted = this.#sorted;
    const from = this.#rankOf(bounds.from);
    const to = bounds.to === null ? sorted.length : this.#rankOf(bounds.to);
    // A wide range has more events than there are after a late place.
    if (first >= sorted.length || to - from >= sorted.length - first) return this.#scan(bounds, first);
    const places = sorted.slice(from, to).filter((place) => place >= first);
    const found = places.sort((a, b) => a - b).map((place) => events[place]!);
    return found.concat(this.#scan(bounds, sorted.length));
  }

  #scan(bounds: Bounds, first: number): DraftEvent[] {
    return this.#events.slice(first).filter(({ keyText }) => isWithin(bounds, keyText));
  }

  #sort(): void {
    const keys = this.#events.map(({ keyText }) => keyText);
    this.#sorted = [...keys.keys()].sort((a, b) => (keys[a]! < keys[b]! ? -1 : keys[a] === keys[b] ? 0 : 1));
    this.#scanned = 0;
  }

  /** How many of the sorted events have a lower key. */
  #rankOf(keyText: string): number {
    let low = 0;
    let high = this.#sorted.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#events[this.#sorted[middle]!]!.keyText < keyText) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
