/**
 * One watch: its position and a size-limited queue of undelivered batches. It receives events from its group, which is
 * either the up-to-date (synced) watches or watches that share a scan of history. When the queue is full, the watch
 * leaves its group, and it rejoins one after the consumer has drained the queue. Events are therefore never lost or
 * duplicated, and a slow consumer blocks no other watch.
 */

import { invariant } from '../errors.ts';
import type { DraftEvent } from '../execute/draft.ts';
import type { History } from '../rows/history.ts';
import type { Position, StoredEvent } from '../rows/row-values.ts';
import type { Keys, Watch, WatchBatch, WatchOptions } from '../types.ts';
import { isBefore, positionOf, startOf } from './position.ts';
import { withPreviousVersions } from './previous-versions.ts';
import { type BatchLimits, QueuedBatch, type SharedBatch } from './queued-batch.ts';
import { batchesOf } from './watch-batches.ts';

/** The part of a watch group (watch-group.ts) that a watch uses. */
export type Group = {
  /** The group has delivered everything before this position. */
  readonly position: Position;
  remove(watcher: Watcher): void;
};

/** The part of the store that a watch uses. */
export type WatchedStore = {
  readonly history: History;
  /** Every event through this revision has been published. */
  readonly revision: number;
  readonly compactedRevision: number;
  /** The watches that are up to date. */
  readonly synced: Group;
  /** True while `history` cannot be read, because its engine is about to be replaced. */
  readonly isHeld: boolean;
  /** Adds a watch to a group, now or later. Called when its consumer is waiting and it is not in a group. */
  catchUp(watcher: Watcher): void;
  forget(watcher: Watcher): void;
};

export type WatchLimits = {
  /** The maximum size of one watch's queue, which a single batch may exceed. */
  readonly queuedBytes: number;
  readonly batch: BatchLimits;
};

export class Watcher implements Watch {
  readonly keys: Keys;
  readonly revision: number;
  /** Set by the group. */
  group: Group | null = null;
  /** The position from which this watch resumes. Its group may be further ahead. */
  position: Position;
  readonly #options: WatchOptions;
  readonly #limits: WatchLimits;
  #store: WatchedStore;
  #queue: QueuedBatch[] = [];
  #queuedBytes = 0;
  /** The remainder of a batch whose previous values did not fit. It is delivered before the queue. */
  #rest: QueuedBatch | null = null;
  /** The collected events of an incomplete revision. */
  #gathered: QueuedBatch | null = null;
  #wake: (() => void) | null = null;
  #failure: Error | null = null;
  #isClosed = false;

  constructor(store: WatchedStore, options: WatchOptions, limits: WatchLimits) {
    const { startRevision } = options;
    this.keys = options;
    this.revision = store.revision;
    this.#options = options;
    this.#limits = limits;
    this.#store = store;
    this.position = startOf(startRevision === 0 ? store.revision + 1 : startRevision);
  }

  get wantsPrevious(): boolean {
    return this.#options.returnPrevious;
  }

  requestProgress(): void {
    // A lagging watch gets a progress mark once it has caught up.
    if (this.#isSynced && !this.#isClosed) this.#enqueueMark();
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#store.forget(this);
    this.#queue = [];
    this.#rest = null;
    this.#gathered = null;
    this.#wakeUp();
  }

  next(): WatchBatch | null | Promise<WatchBatch | null> {
    if (this.#isClosed) return null;
    const next = this.#dequeue();
    return next === undefined ? this.#nextLater() : this.#delivered(next);
  }

  [Symbol.asyncIterator](): AsyncGenerator<WatchBatch, void, undefined> {
    return batchesOf(this);
  }
  /** Queues the only event of a revision, if the event matches this watch. */
  offer(event: DraftEvent, shared: SharedBatch): void {
    if (this.#wants(event.event)) this.#queueOrLeave(shared.of(event, this.#options.returnPrevious));
  }

  /** Collects a matching event of a revision with several events. Returns true for the first event of a batch. */
  gather(event: DraftEvent): boolean {
    if (!this.#wants(event.event)) return false;
    // End a batch only when another event follows, so that the last batch of a revision is never flagged as continued.
    if (this.#gathered?.isFull(this.#limits.batch)) {
      this.#gathered.continue();
      this.take();
      if (this.group === null) return false;
    }
    const isFirst = this.#gathered === null;
    this.#gathered ??= new QueuedBatch(positionOf(event.event));
    this.#gathered.add(event, this.#options.returnPrevious);
    return isFirst;
  }

  /** Queues the gathered events. */
  take(): void {
    const gathered = this.#gathered;
    this.#gathered = null;
    if (gathered !== null) this.#queueOrLeave(gathered);
  }

  /** Notifies the consumer that the watch has caught up. */
  caughtUp(): void {
    // This mark also satisfies the progress requests made while the watch was behind.
    this.#enqueueMark();
  }

  /** Leaves the group, and resumes from this position once the consumer has drained the queue. */
  resumeFrom(position: Position): void {
    this.group?.remove(this);
    this.#gathered = null;
    if (isBefore(this.position, position)) this.position = position;
    this.#wakeUp();
  }

  /**
   * Leaves the group and later resumes from the group's position. Collected events that were not queued are collected
   * again.
   */
  leave(): void {
    this.resumeFrom(this.#gathered?.first ?? this.group?.position ?? this.position);
  }

  /** Moves the watch to another store of the same log. Queued batches remain valid. */
  moveTo(store: WatchedStore): void {
    this.#store = store;
    this.leave();
  }

  /** Fails the watch with this error once the consumer has drained the queue. */
  fail(error: Error): void {
    this.#failure = error;
    this.resumeFrom(this.position);
  }

  async #nextLater(): Promise<WatchBatch | null> {
    invariant(this.#wake === null, 'a watch is asked for one batch at a time');
    try {
      while (!this.#isClosed) {
        const next = this.#dequeue();
        if (next !== undefined) return await this.#delivered(next);
        if (this.#failure !== null) throw this.#failure;
        if (this.group === null && !this.#store.isHeld) this.#store.catchUp(this);
        if (this.#queue.length === 0 && this.#failure === null) await new Promise<void>(this.#sleep);
      }
    } catch (error) {
      this.close();
      throw error;
    }
    return null;
  }

  readonly #sleep = (resolve: () => void): void => {
    this.#wake = resolve;
  };

  get #isSynced(): boolean {
    return this.group === this.#store.synced;
  }

  #queueOrLeave(batch: QueuedBatch): void {
    const next = this.#queue[0];
    if (next === undefined || this.#queuedBytes + batch.sizeBytes <= this.#limits.queuedBytes) {
      this.#enqueue(batch);
      return;
    }
    if (!this.#isSynced) {
      this.resumeFrom(batch.first);
      return;
    }
    // Release the queue of a consumer that has stopped pulling.
    this.#queue = [];
    this.#queuedBytes = 0;
    this.resumeFrom(next.first);
  }

  #wants(event: StoredEvent): boolean {
    if (isBefore(positionOf(event), this.position)) return false;
    return event.kind === 'Put' ? this.#options.skipPuts !== true : this.#options.skipDeletes !== true;
  }

  #enqueueMark(): void {
    // A new progress mark replaces the previous one, so that unread marks do not accumulate.
    const last = this.#queue.at(-1);
    if (last?.isMark) {
      this.#queue.pop();
      this.#queuedBytes -= last.sizeBytes;
    }
    // A watch that starts at a future revision reports progress up to that start. Otherwise a consumer that resumes
    // from the mark would receive events from before its start revision.
    this.#enqueue(QueuedBatch.mark(Math.max(this.#store.revision, this.position.revision - 1)));
  }

  #enqueue(batch: QueuedBatch): void {
    this.#queue.push(batch);
    this.#queuedBytes += batch.sizeBytes;
    this.#wakeUp();
  }

  #dequeue(): QueuedBatch | undefined {
    const next = this.#rest ?? this.#queue.shift();
    this.#rest = null;
    return next;
  }

  #wakeUp(): void {
    this.#wake?.();
    this.#wake = null;
  }

  #delivered(next: QueuedBatch): WatchBatch | Promise<WatchBatch | null> {
    this.#queuedBytes -= next.sizeBytes;
    // Previous versions of a compacted revision are gone, so they are not looked up.
    const isWhole = next.absent.length === 0 || next.batch.revision <= this.#store.compactedRevision;
    return isWhole ? next.batch : this.#withPrevious(next);
  }

  async #withPrevious(next: QueuedBatch): Promise<WatchBatch | null> {
    while (this.#store.isHeld && !this.#isClosed) await new Promise<void>(this.#sleep);
    if (this.#isClosed) return null;
    const { batch, rest } = await withPreviousVersions(next, this.#store, this.#limits.batch.bytes);
    this.#rest = rest;
    return batch;
  }
}
