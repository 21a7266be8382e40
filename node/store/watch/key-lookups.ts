/**
 * Looks up missed events by key, for a few watches at a time. Most watches that reconnect after an hour have missed
 * nothing, and scanning all history since then would take minutes.
 */

import { RoundRobin } from '../../admission/round-robin.ts';
import { eventsOfKeys } from '../history/key-events.ts';
import { keepServable, type ReadStore } from './history-reader.ts';
import { startOf } from './position.ts';
import { WatchGroup } from './watch-group.ts';
import type { Watcher } from './watcher.ts';

/** More concurrent lookups would delay other users of the engine. */
const MAX_LOOKUPS = 4;

export class KeyLookups {
  readonly #store: ReadStore;
  readonly #tooMuch: (watcher: Watcher) => void;
  readonly #waiting = new RoundRobin<Watcher>();
  #lookups = 0;

  /** @param tooMuch a function that receives each watch that has missed too many events for a lookup */
  constructor(store: ReadStore, tooMuch: (watcher: Watcher) => void) {
    this.#store = store;
    this.#tooMuch = tooMuch;
  }

  add(watcher: Watcher): void {
    this.#waiting.push(watcher);
    if (this.#lookups < MAX_LOOKUPS) void this.#run();
  }

  forget(watcher: Watcher): void {
    this.#waiting.delete(watcher);
  }

  async #run(): Promise<void> {
    this.#lookups += 1;
    while (this.#waiting.size > 0) await this.#lookUp(this.#waiting.shift()!);
    this.#lookups -= 1;
  }

  async #lookUp(watcher: Watcher): Promise<void> {
    const store = this.#store;
    if (store.isHeld) return;
    const alone = new WatchGroup(watcher.position);
    alone.add(watcher);
    try {
      await store.readView(async (view) => {
        if (store.isHeld || !keepServable(store, view, alone)) return;
        const events = await eventsOfKeys(view.reader, watcher.keys, alone.position.revision);
        // The watch may have been closed in the meantime.
        if (store.isHeld || alone.size === 0) return;
        if (events === null) {
          alone.remove(watcher);
          this.#tooMuch(watcher);
          return;
        }
        alone.giveStored(events, true);
        alone.position = startOf(view.revision + 1);
        if (alone.size > 0 && !store.promote(alone)) watcher.leave();
      });
    } catch (error) {
      // Ignore errors from a store that is being replaced, because its watches continue in the new store.
      if (alone.size > 0 && !store.isHeld) watcher.fail(error as Error);
    }
  }
}
