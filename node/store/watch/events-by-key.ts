/**
 * Finds the events of some keys in an append-only list. For a single watch, it scans the list. Thousands of watches
 * that reconnect together would each repeat that scan, so the list is sorted by key once the scans have cost about as
 * much as a sort.
 */
import type { AppliedEvent } from '../engine/applied-batch.ts';
import { partitionPoint } from '../keys/partition-point.ts';
import { type Bounds, isWithin } from './watch-index.ts';

/** Sorting a few thousand events takes about as many comparisons as this many scans. */
const SCANS_PER_SORT = 16;

export class EventsByKey {
  readonly #events: readonly AppliedEvent[];
  /** The indexes of the events that were in the list at the last sort, ordered by key. */
  #sorted: readonly number[] = [];
  /** The number of unsorted events that were scanned since the last sort. */
  #scanned = 0;

  /** @param events the list, to which the caller keeps appending */
  constructor(events: readonly AppliedEvent[]) {
    this.#events = events;
  }

  /** The events of these keys from index `first` on, in list order. */
  within(bounds: Bounds, first: number): AppliedEvent[] {
    const events = this.#events;
    this.#scanned += events.length - Math.max(first, this.#sorted.length);
    if (this.#scanned > SCANS_PER_SORT * events.length) this.#sort();
    const sorted = this.#sorted;
    const from = this.#rankOf(bounds.from);
    const to = bounds.to === null ? sorted.length : this.#rankOf(bounds.to);
    // Scanning is cheaper if the range has more events than remain after `first`.
    if (first >= sorted.length || to - from >= sorted.length - first) return this.#scan(bounds, first);
    const places = sorted.slice(from, to).filter((place) => place >= first);
    const found = places.sort((a, b) => a - b).map((place) => events[place]!);
    return found.concat(this.#scan(bounds, sorted.length));
  }

  #scan(bounds: Bounds, first: number): AppliedEvent[] {
    return this.#events.slice(first).filter(({ keyText }) => isWithin(bounds, keyText));
  }

  #sort(): void {
    const keys = this.#events.map(({ keyText }) => keyText);
    this.#sorted = [...keys.keys()].sort((a, b) => (keys[a]! < keys[b]! ? -1 : keys[a] === keys[b] ? 0 : 1));
    this.#scanned = 0;
  }

  /** How many of the sorted events have a lower key. */
  #rankOf(keyText: string): number {
    return partitionPoint(this.#sorted, (at) => this.#events[at]!.keyText < keyText);
  }
}
