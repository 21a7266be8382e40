/**
 * Watches that receive the same events at the same time: either the up-to-date watches, or those that share a history
 * scan. Each watch collects its matching events of a revision and delivers them together.
 */
import type { Client } from '../../admission/client.ts';
import type { AppliedEvent } from '../engine/applied-batch.ts';
import type { Position, StoredEvent } from '../engine/layout/row-values.ts';
import { isBefore, positionOf, startOf } from './position.ts';
import { SharedBatch } from './queued-batch.ts';
import { WatchIndex } from './watch-index.ts';
import type { Group, Watcher } from './watcher.ts';

/**
 * Bounds the time that one list of events blocks the event loop. After this many matches of an event and a watch, one
 * watch of each client continues. The others leave the group, and catch up in their client's turn.
 */
const MAX_MATCHES = 100_000;

export class WatchGroup implements Group {
  /** The watches have received all matching events before this position. */
  position: Position;
  readonly #watchers = new Set<Watcher>();
  readonly #plain = new WatchIndex<Watcher>();
  readonly #withPrevious = new WatchIndex<Watcher>();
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
    this.#indexOf(watcher).add(watcher);
    watcher.group = this;
  }

  remove(watcher: Watcher): void {
    if (!this.#watchers.delete(watcher)) return;
    this.#indexOf(watcher).remove(watcher);
    // The watch may move to another group and collect the same revision there. This group must not deliver those events
    // when it completes the revision.
    this.#gathering.delete(watcher);
    watcher.group = null;
  }

  /** The watches that match these events' keys, or some of them if there are very many matches. */
  watchersOf(events: readonly AppliedEvent[]): ReadonlySet<Watcher> {
    const watchers = new Set<Watcher>();
    let matches = 0;
    for (const { keyText } of events) {
      if (matches > MAX_MATCHES) break;
      this.#forEach(keyText, (watcher) => {
        matches += 1;
        watchers.add(watcher);
      });
    }
    return watchers;
  }

  /** Whether a watch on this key wants previous values. */
  wantsPrevious(keyText: string): boolean {
    return this.#withPrevious.has(keyText);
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
  give(events: readonly AppliedEvent[], isWhole: boolean): void {
    let shared: SharedBatch;
    let isOnlyEvent = false;
    let matches = 0;
    let continuing: Map<Client, Watcher> | undefined;
    const mayContinue = (watcher: Watcher): boolean => {
      continuing ??= new Map();
      if (!continuing.has(watcher.client)) continuing.set(watcher.client, watcher);
      return continuing.get(watcher.client) === watcher;
    };
    const visit = (watcher: Watcher): void => {
      if (++matches > MAX_MATCHES && !mayContinue(watcher)) watcher.leave(positionOf(shared.source.event));
      else if (isOnlyEvent) watcher.offer(shared);
      else if (watcher.gather(shared)) this.#gathering.add(watcher);
    };
    for (let n = 0; n < events.length && this.size > 0; n += 1) {
      const event = events[n]!;
      const revision = event.event.item.modRevision;
      const isFirst = revision !== this.#revision;
      if (isFirst) this.#endRevision();
      const next = events[n + 1];
      const isLast = next === undefined ? isWhole : next.event.item.modRevision !== revision;
      isOnlyEvent = isFirst && isLast;
      shared = new SharedBatch(event);
      this.#forEach(event.keyText, visit);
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

  #indexOf({ wantsPrevious }: Watcher): WatchIndex<Watcher> {
    return wantsPrevious ? this.#withPrevious : this.#plain;
  }

  #forEach(keyText: string, visit: (watcher: Watcher) => void): void {
    this.#plain.forEach(keyText, visit);
    this.#withPrevious.forEach(keyText, visit);
  }

  #endRevision(): void {
    for (const watcher of this.#gathering) watcher.take();
    this.#gathering.clear();
  }
}
