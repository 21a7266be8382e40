/**
 * Serves lagging watches with shared scans of history, so that the cost does not grow with their number. Clients take
 * turns to choose where a scan starts. A watch joins the current scan if the reader has not passed its position, and
 * otherwise waits for a later scan. The scan reads in slices, and other work can run between them.
 *
 * key-lookups.ts serves watches that are far behind, and watch-hub.ts serves slightly lagging ones from memory. See
 * watcher.ts for the guarantees of every watch.
 */
import type { Client } from '../../admission/client.ts';
import type { ReadView, StoreView } from '../engine/store-view.ts';
import { historySlices } from '../history/history.ts';
import { isBefore, startOf } from './position.ts';
import { WatchGroup } from './watch-group.ts';
import type { Watcher } from './watcher.ts';

/** After this many slices, a scan gives way to the watches of other clients that it has not reached. */
const SLICES_PER_TURN = 8;
/** A scan starts up to this many revisions early if it then serves more watches. */
const MAX_DETOUR_REVISIONS = 4000;

/** The part of the store that the reader uses. */
export type ReadStore = {
  readonly readView: ReadView;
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
  /** The view that the current scan reads, once it is open. */
  #view: StoreView | null = null;
  /** The number of the current scan, and of the last scan that each client has started. */
  #turn = 0;
  readonly #lastTurns = new WeakMap<Client, number>();

  constructor(store: ReadStore) {
    this.#store = store;
  }

  /** Reads history for this watch until the watch has caught up, is closed, or has a full queue. */
  add(watcher: Watcher): void {
    const group = this.#group;
    // A scan ends when its last watch leaves, so a watch must not join an empty group.
    const isAhead = group.size > 0 && !isBefore(watcher.position, group.position);
    if (isAhead && (this.#view === null || hasEventsFor(this.#view, watcher))) group.add(watcher);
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
    const waiting = [...this.#waiting];
    const chosen = waiting.reduce((best, watcher) => {
      const order = this.#lastTurnOf(watcher) - this.#lastTurnOf(best);
      return order < 0 || (watcher.client === best.client && isBefore(watcher.position, best.position))
        ? watcher
        : best;
    });
    this.#lastTurns.set(chosen.client, ++this.#turn);
    this.#group = new WatchGroup(startOf(0));
    for (const watcher of waiting) {
      if (watcher.position.revision < chosen.position.revision - MAX_DETOUR_REVISIONS) continue;
      this.#waiting.delete(watcher);
      this.#group.add(watcher);
    }
    this.#group.skipAhead();
  }

  #lastTurnOf({ client }: Watcher): number {
    return this.#lastTurns.get(client) ?? 0;
  }

  /** Ends the scan if another client has a watch that gains nothing from it at its current position. */
  #giveWay(group: WatchGroup): void {
    const ahead = group.watchers.filter(({ position }) => isBefore(group.position, position));
    if ([...this.#waiting, ...ahead].every((watcher) => this.#lastTurnOf(watcher) === this.#turn)) return;
    for (const watcher of ahead) {
      group.remove(watcher);
      this.#waiting.add(watcher);
    }
    for (const watcher of group.watchers) watcher.leave();
  }

  async #pass(group: WatchGroup): Promise<void> {
    const store = this.#store;
    store.endCompacted(group);
    while (group.size > 0 && !store.isHeld && !store.promote(group)) {
      await store.readView((view) => {
        this.#view = view;
        return this.#scan(view, group).finally(() => {
          this.#view = null;
        });
      });
    }
  }

  /** Delivers events to a group up to the view's revision, or until none of its watches accepts more. */
  async #scan(view: StoreView, group: WatchGroup): Promise<void> {
    const store = this.#store;
    if (store.isHeld || !keepServable(store, view, group)) return;
    const hasSmallValues = group.position.revision > store.largeValueRevision;
    const firstRevision = group.position.revision;
    let slices = 0;
    for await (const events of historySlices(view.reader, group.position, view.revision, hasSmallValues)) {
      if (store.isHeld) return;
      const { item, sub } = events.at(-1)!;
      const { size } = group;
      group.position = { revision: item.modRevision, sub: sub + 1 };
      group.giveStored(events, false);
      // A watch that leaves collects its current revision again, so a turn must complete at least one revision.
      if (++slices % SLICES_PER_TURN === 0 && item.modRevision > firstRevision) this.#giveWay(group);
      // The watches that lag most leave the group when their queues are full. The remaining watches may be far ahead,
      // so restart the scan at their position.
      if (group.size === 0 || (group.size < size && group.skipAhead())) return;
    }
    if (store.isHeld) return;
    group.position = startOf(view.revision + 1);
    group.give([], true);
  }
}

/** Removes the watches whose events a view does not have, and returns whether any watch remains. */
export function keepServable(store: ReadStore, view: StoreView, group: WatchGroup): boolean {
  store.endCompacted(group);
  if (!view.tombstones.isEmpty) for (const watcher of group.watchers) if (!hasEventsFor(view, watcher)) watcher.leave();
  return group.size > 0;
}

function hasEventsFor({ tombstones }: StoreView, { keys, position, group }: Watcher): boolean {
  return !tombstones.lacksEvents(keys, Math.max(position.revision, group?.position.revision ?? 0));
}
