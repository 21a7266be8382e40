/**
 * Watches that receive the same events at the same time: either the up-to-date watches, or those that share a history
 * scan. Each watch collects its matching events of a revision and delivers them together.
 */
import type { DraftEvent } from '../execute/draft.ts';
import type { Position, StoredEvent } from '../rows/row-values.ts';
import { isBefore, startOf } from './position.ts';
import { SharedBatch } from './queued-batch.ts';
import { WatchIndex } from './watch-index.ts';
import type { Group, Watcher } from './watcher.ts';

export class WatchGroup implements Group {
  /** The watches have received all matching events before this position. */
  position: Position;
  readonly #watchers = new Set<Watcher>();
  readonly #index = new WatchIndex<Watcher>();
  /** The watches that have collected events of `#revision`, which is not complete yet. */
  readonly #gathering = new Set<Watcher>();
  #revision = 0;

  constructor(position: Position) {
    this.position = position;
  }

  get size(): number {
    return this.#watchers.size;
  }

  /** A copy of the list of watches, so that a loop can modify the group. */
  get watchers(): readonly Watcher[] {
    return [...this.#watchers];
  }

  /** Adds a watch. It receives no events before its own position. */
  add(watcher: Watcher): void {
    this.#watchers.add(watcher);
    this.#index.add(watcher);
    watcher.group = this;
  }

  remove(watcher: Watcher): void {
    if (!this.#watchers.delete(watcher)) return;
    this.#index.remove(watcher);
    // The watch may move to another group and collect the same revision there. This group must not deliver those events
    // when it completes the revision.
    this.#gathering.delete(watcher);
    watcher.group = null;
  }

  /** Visits the watches that match these events' keys. */
  forEachOf(events: readonly DraftEvent[], visit: (watcher: Watcher) => void): void {
    for (const { keyText } of events) this.#index.forEach(keyText, visit);
  }

  /** Whether a watch on this key wants previous values. */
  wantsPrevious(keyText: string): boolean {
    let isWanted = false;
    this.#index.forEach(keyText, (watcher) => {
      isWanted ||= watcher.wantsPrevious;
    });
    return isWanted;
  }

  /** Skips to the first event that one of the watches needs. Returns false if there is nothing to skip. */
  skipAhead(): boolean {
    let first = startOf(Number.MAX_SAFE_INTEGER);
    for (const { position } of this.#watchers) if (isBefore(position, first)) first = position;
    if (!isBefore(this.position, first)) return false;
    this.position = first;
    return true;
  }

  /**
   * Delivers these sorted events to the matching watches.
   *
   * @param isWhole whether the last revision is complete; otherwise the next call may continue it
   */
  give(events: readonly DraftEvent[], isWhole: boolean): void {
    let event: DraftEvent;
    let shared: SharedBatch;
    const offer = (watcher: Watcher): void => watcher.offer(event, shared);
    const gather = (watcher: Watcher): void => {
      if (watcher.gather(event)) this.#gathering.add(watcher);
    };
    for (let n = 0; n < events.length; n += 1) {
      event = events[n]!;
      const revision = event.event.item.modRevision;
      const isFirst = revision !== this.#revision;
      if (isFirst) this.#endRevision();
      const next = events[n + 1];
      const isLast = next === undefined ? isWhole : next.event.item.modRevision !== revision;
      if (isFirst && isLast) {
        shared = new SharedBatch();
        this.#index.forEach(event.keyText, offer);
      } else {
        this.#index.forEach(event.keyText, gather);
      }
      this.#revision = revision;
    }
    if (isWhole) this.#endRevision();
  }

  /** Like `give`, for events read from history. */
  giveStored(events: readonly StoredEvent[], isWhole: boolean): void {
    this.give(
      events.map((event) => ({ event, keyText: event.item.key.toString('latin1'), previous: null })),
      isWhole,
    );
  }

  #endRevision(): void {
    for (const watcher of this.#gathering) watcher.take();
    this.#gathering.clear();
  }
}
