/**
 * The watches that need events of a large delete which history does not have yet (history/range-tombstones.ts).
 * They wait here, so that they do not block a reader that serves other watches. Narrow watches take turns to have their
 * events created early. The others wait for the whole delete.
 */

import { RoundRobin } from '../../admission/round-robin.ts';
import type { AppliedEvent } from '../engine/applied-batch.ts';
import type { RangeTombstones } from '../history/range-tombstones.ts';
import { startOf } from './position.ts';
import { WatchGroup } from './watch-group.ts';
import type { Watcher } from './watcher.ts';

/** Limits the watches that one step sorts and examines. */
const WATCHES_PER_SWEEP = 256;

export class WaitingWatches {
  readonly #tombstones: RangeTombstones;
  readonly #maxNarrowKeys: number;
  readonly #group = new WatchGroup(startOf(0));
  /** The watches that may be narrow. */
  #candidates = new RoundRobin<Watcher>();
  /**
   * The next candidates, in key order. A split counts the keys since the previous split and converts the keys that
   * follow, so in this order no key is counted twice, and neighboring watches share a split.
   */
  #sweep: Watcher[] = [];
  #isAwaitingEnd = false;

  constructor(tombstones: RangeTombstones, maxNarrowKeys: number) {
    this.#tombstones = tombstones;
    this.#maxNarrowKeys = maxNarrowKeys;
  }

  lacksEvents({ keys, position }: Watcher): boolean {
    return this.#tombstones.pending.lacksEvents(keys, position.revision);
  }

  add(watcher: Watcher): void {
    this.#group.add(watcher);
    this.#enqueue(watcher);
    if (!this.#isAwaitingEnd) void this.#resumeAllAtEnd();
  }

  forget(watcher: Watcher): void {
    this.#candidates.delete(watcher);
  }

  /** Resumes the watches whose keys were put again, because such a put first creates the key's delete event. */
  resumeAfter(events: readonly AppliedEvent[]): void {
    if (this.#group.size > 0) for (const watcher of this.#group.watchersOf(events)) this.#resumeIfServed(watcher);
  }

  /** Creates some events for the narrow watch whose turn it is. Returns undefined if it finds none. */
  serveNext(keysPerSplit: number): Promise<void> | undefined {
    if (this.#sweep.length === 0) this.#beginSweep();
    while (this.#sweep.length > 0) {
      const watcher = this.#sweep.shift()!;
      this.#resumeIfServed(watcher);
      if (!this.#has(watcher)) continue;
      const { key, leastKeys } = this.#tombstones.pending.firstGap(watcher.keys, watcher.position.revision);
      if (leastKeys <= this.#maxNarrowKeys) return this.#splitFor(watcher, key, keysPerSplit);
    }
    return undefined;
  }

  #beginSweep(): void {
    const length = Math.min(WATCHES_PER_SWEEP, this.#candidates.size);
    this.#sweep = Array.from({ length }, () => this.#candidates.shift()!);
    this.#sweep.sort((a, b) => a.keys.key.compare(b.keys.key));
  }

  async #splitFor(watcher: Watcher, key: Buffer, keysPerSplit: number): Promise<void> {
    await this.#tombstones.splitAround([key], keysPerSplit);
    this.#resumeIfServed(watcher);
    if (this.#has(watcher)) this.#enqueue(watcher);
  }

  #has(watcher: Watcher): boolean {
    return watcher.group === this.#group;
  }

  #enqueue(watcher: Watcher): void {
    if (!this.#candidates.has(watcher)) this.#candidates.push(watcher);
  }

  #resumeIfServed(watcher: Watcher): void {
    if (this.#has(watcher) && !this.lacksEvents(watcher)) watcher.leave();
  }

  /** A watch that also needs a later delete returns here. */
  async #resumeAllAtEnd(): Promise<void> {
    this.#isAwaitingEnd = true;
    await this.#tombstones.historyAdvanced;
    this.#isAwaitingEnd = false;
    this.#candidates = new RoundRobin();
    this.#sweep = [];
    for (const watcher of this.#group.watchers) watcher.leave();
  }
}
