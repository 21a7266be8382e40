/**
 * Serves all lagging watches with one scan of history, so that the cost does not grow with their number. The scan
 * starts at the watch that lags most. A new watch joins the current scan if the reader has not passed its position, and
 * otherwise waits for the next scan. The scan reads in slices, and other work can run between them.
 *
 * key-lookups.ts serves watches that are far behind, and watch-hub.ts serves slightly lagging ones from memory. See
 * watcher.ts for the guarantees of every watch.
 */
import type { History } from '../rows/history.ts';
import { isBefore, startOf } from './position.ts';
import { WatchGroup } from './watch-group.ts';
import type { Watcher } from './watcher.ts';

/** The part of the store that the reader uses. */
export type ReadStore = {
  readonly history: History;
  readonly revision: number;
  /** The last revision that may have a value larger than a few KiB. */
  readonly largeValueRevision: number;
  readonly isHeld: boolean;
  /** Moves a group's watches to the group of up-to-date watches, if all events that they lack are in memory. */
  promote(group: WatchGroup): boolean;
  /** Fails the watches of a group that need compacted events. */
  endCompacted(group: WatchGroup): void;
};

export class HistoryReader {
  readonly #store: ReadStore;
  /** The watches that wait for the next scan. */
  readonly #waiting = new Set<Watcher>();
  #group = new WatchGroup(startOf(0));
  #isReading = false;

  constructor(store: ReadStore) {
    this.#store = store;
  }

  /** Reads history for this watch until the watch has caught up, is closed, or has a full queue. */
  add(watcher: Watcher): void {
    // A scan ends when its last watch leaves, so a watch must not join an empty group.
    if (!isBefore(watcher.position, this.#group.position) && this.#group.size > 0) this.#group.add(watcher);
    else this.#waiting.add(watcher);
    if (!this.#isReading) void this.#read();
  }

  forget(watcher: Watcher): void {
    this.#waiting.delete(watcher);
  }

  async #read(): Promise<void> {
    this.#isReading = true;
    while (this.#waiting.size > 0 && !this.#store.isHeld) {
      this.#begin();
      try {
        await this.#pass(this.#group);
      } catch (error) {
        // Ignore errors from a store that is being replaced, because its watches continue in the new store.
        if (!this.#store.isHeld) for (const watcher of this.#group.watchers) watcher.fail(error as Error);
      }
    }
    this.#isReading = false;
  }

  #begin(): void {
    let first = startOf(Number.MAX_SAFE_INTEGER);
    for (const { position } of this.#waiting) if (isBefore(position, first)) first = position;
    this.#group = new WatchGroup(first);
    for (const watcher of this.#waiting) this.#group.add(watcher);
    this.#waiting.clear();
  }

  async #pass(group: WatchGroup): Promise<void> {
    const store = this.#store;
    store.endCompacted(group);
    while (group.size > 0 && !store.isHeld && !store.promote(group)) await this.#readThrough(store.revision, group);
  }

  /** Delivers events to a group up to this revision, or until none of its watches accepts more. */
  async #readThrough(last: number, group: WatchGroup): Promise<void> {
    const store = this.#store;
    const hasSmallValues = group.position.revision > store.largeValueRevision;
    for await (const events of store.history.slices(group.position, last, hasSmallValues)) {
      if (store.isHeld) return;
      // A compaction may have removed these events while they were read.
      store.endCompacted(group);
      const { item, sub } = events.at(-1)!;
      const { size } = group;
      group.position = { revision: item.modRevision, sub: sub + 1 };
      group.giveStored(events, false);
      // The watches that lag most leave the group when their queues are full. The remaining watches may be far ahead,
      // so restart the scan at their position.
      if (group.size === 0 || (group.size < size && group.skipAhead())) return;
    }
    if (store.isHeld) return;
    store.endCompacted(group);
    group.position = startOf(last + 1);
    group.give([], true);
  }
}
