/**
 * One watch: its position and a size-limited queue of undelivered batches. It receives events from its group, which is
 * either the up-to-date (synced) watches or watches that share a scan of history. When the queue is full or memory is
 * short, the watch leaves its group, and it rejoins one after the consumer has drained the queue. Events are therefore
 * never lost or duplicated, and a slow consumer blocks no other watch.
 */
import { Client, Host } from '../../admission/client.ts';
import { releaseStack } from '../../admission/release-stack.ts';
import type { AccountedWatch, WatchAccount } from '../../admission/watch-account.ts';
import type { Watch, WatchBatch, WatchOptions } from '../commands/types.ts';
import type { Position, StoredEvent } from '../engine/layout/row-values.ts';
import type { Thresholds } from '../engine/thresholds.ts';
import type { Keys } from '../keys/types.ts';
import { isBefore, positionOf, startOf } from './position.ts';
import { needsLookup, type VersionSource, withPreviousVersions } from './previous-versions.ts';
import { QueuedBatch, type SharedBatch } from './queued-batch.ts';
import { WatchQueue } from './watch-queue.ts';

/** The measured memory of an idle watch in all layers, without its keys, and of the buffer for a range's end. */
const WATCH_BYTES = 1984;
const RANGE_END_BYTES = 192;
/** A watch is slow if its consumer has not emptied the queue for this long. */
const SLOW_MS = 1000;
/** The owner of watches that have no account. */
const INTERNAL = new Client(0, 'internal', new Host('internal'), 0, () => {});

/** The part of a watch group (watch-group.ts) that a watch uses. */
export type Group = {
  /** The group has delivered everything before this position. */
  readonly position: Position;
  remove(watcher: Watcher): void;
};

/** The part of the store that a watch uses. */
export type WatchedStore = VersionSource & {
  /** Every event through this revision has been published. */
  readonly revision: number;
  /** The watches that are up to date. */
  readonly synced: Group;
  /** Fails the watch if its position is compacted, and returns whether it did. */
  endIfCompacted(watcher: Watcher): boolean;
  /** Adds a watch to a group, now or later. Returns the cost in events, where a large event counts as several. */
  catchUp(watcher: Watcher): number;
  forget(watcher: Watcher): void;
};

export type WatchLimits = Thresholds & {
  /** The maximum size of one watch's queue, which a single batch may exceed. */
  readonly maxQueuedBytesPerWatch: number;
};

export class Watcher implements Watch, AccountedWatch {
  readonly keys: Keys;
  readonly revision: number;
  /** Set by the group. */
  group: Group | null = null;
  /** The position from which this watch resumes. Its group may be further ahead. */
  position: Position;
  readonly #options: WatchOptions;
  readonly #limits: WatchLimits;
  readonly #account: WatchAccount | undefined;
  readonly #queue = new WatchQueue();
  #store: WatchedStore;
  /** When the queue last had no events. */
  #drainedMs = 0;
  /** Whether the consumer has received a part of a revision. */
  #isWithinRevision = false;
  /** The collected events of an incomplete revision. */
  #gathered: QueuedBatch | null = null;
  #wake: (() => void) | null = null;
  #failure: Error | null = null;
  #isClosed = false;

  /** @throws LimitError if the member has too many watches */
  constructor(store: WatchedStore, options: WatchOptions, limits: WatchLimits) {
    const { startRevision } = options;
    this.keys = options;
    this.revision = store.revision;
    this.#options = options;
    this.#limits = limits;
    this.#store = store;
    this.position = startOf(startRevision === 0 ? store.revision + 1 : startRevision);
    this.#account = options.account;
    this.#account?.open(this, this.#ownBytes);
  }

  get client(): Client {
    return this.#account?.client ?? INTERNAL;
  }

  get needsPrimary(): boolean {
    return this.#options.needsPrimary === true;
  }

  get queuedBytes(): number {
    return this.#queue.memoryBytes;
  }

  get isSlow(): boolean {
    if (!this.#isSynced) return true;
    return this.queuedBytes > 0 && (this.#account?.nowMs() ?? 0) - this.#drainedMs >= SLOW_MS;
  }

  /** The first revision that the consumer has not received completely. */
  get nextRevision(): number {
    return this.#queue.head?.first.revision ?? Math.max(this.position.revision, this.group?.position.revision ?? 0);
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
    this.#account?.close(this, this.#ownBytes);
    this.#release(this.#queue.clear());
    this.resumeFrom(this.position);
  }

  poll(onReady: () => void): ReturnType<Watch['poll']> {
    if (this.#isClosed) return null;
    const next = this.#queue.shift(this.#options.mergesRevisions === true && !this.#isWithinRevision);
    if (next !== undefined) {
      const isWhole = !this.wantsPrevious || !next.events.some((event) => needsLookup(event, this.#store));
      if (!isWhole) return this.#deliverWithPrevious(next);
      const batch = this.#deliver(next.batch, next.memoryBytes);
      this.#options.beforeBatch?.();
      return batch;
    }
    if (this.#failure !== null) {
      this.close();
      return Promise.reject(this.#options.errorOf?.(this.#failure) ?? this.#failure);
    }
    const wasWaiting = this.#wake !== null;
    this.#wake = onReady;
    if (!wasWaiting && this.#needsCatchUp && !this.#store.endIfCompacted(this)) {
      if (this.#account === undefined) this.catchUp();
      else this.#account.requestCatchUp(this, this.#isWithinRevision);
    }
    return undefined;
  }

  catchUp(): number {
    return this.#needsCatchUp ? this.#store.catchUp(this) : 0;
  }

  dropQueue(): void {
    if (this.queuedBytes === 0) return;
    this.position = this.#queue.head!.first;
    this.#release(this.#queue.clear());
    this.resumeFrom(this.position);
  }

  /** Queues the only event of a revision, if the event matches this watch. */
  offer(shared: SharedBatch): void {
    if (!this.#wants(shared.source.event)) return;
    const batch = shared.of(this.wantsPrevious);
    if (this.#reserveOrLeave(batch)) this.#queueOrLeave(batch);
  }

  /** Collects a matching event of a revision with several events. Returns true for the first event of a batch. */
  gather(shared: SharedBatch): boolean {
    if (!this.#wants(shared.source.event)) return false;
    // End a batch only when another event follows, so that the last batch of a revision is never flagged as continued.
    if (this.#gathered?.isFull(this.#limits.watchBatch)) {
      this.#gathered.isContinued = true;
      this.take();
      if (this.group === null) return false;
    }
    const single = shared.of(this.wantsPrevious);
    if (!this.#reserveOrLeave(single)) return false;
    const isFirst = this.#gathered === null;
    if (this.#gathered === null) this.#gathered = new QueuedBatch([...single.events]);
    else this.#gathered.add(single.events[0]!);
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
    this.#release(this.#gathered?.memoryBytes ?? 0);
    this.#gathered = null;
    if (isBefore(this.position, position)) this.position = position;
    this.#wakeUp();
  }

  /** Leaves the group at this position. Collected events that were not queued are later collected again. */
  leave(position: Position = this.group?.position ?? this.position): void {
    this.resumeFrom(this.#gathered?.first ?? position);
  }

  /** Moves the watch to another store of the same log. Queued batches remain valid. */
  moveTo(store: WatchedStore): void {
    this.#store = store;
    // Otherwise the failure would keep the replaced store in memory.
    releaseStack(this.#failure);
    this.leave();
  }

  /** Fails the watch with this error once the consumer has drained the queue. */
  fail(error: Error): void {
    this.#failure = error;
    this.resumeFrom(this.position);
  }

  /** The index holds a second copy of the keys. */
  get #ownBytes(): number {
    const { key, rangeEnd } = this.keys;
    return WATCH_BYTES + 2 * key.length + (rangeEnd === null ? 0 : RANGE_END_BYTES + 2 * rangeEnd.length);
  }

  get #needsCatchUp(): boolean {
    return this.#wake !== null && this.group === null && !this.#store.isHeld;
  }

  get #isSynced(): boolean {
    return this.group === this.#store.synced;
  }

  #reserveOrLeave({ memoryBytes, first }: QueuedBatch): boolean {
    if (this.#account === undefined || this.#account.tryReserve(memoryBytes)) return true;
    if (this.#isWithinRevision && this.queuedBytes === 0) {
      this.#failure = this.#account.reserveUrgently(memoryBytes);
      if (this.#failure === null) return true;
    }
    this.leave(first);
    return false;
  }

  #release(bytes: number): void {
    this.#account?.release(bytes);
  }

  /** The batch's memory is already reserved. */
  #queueOrLeave(batch: QueuedBatch): void {
    const { sizeBytes } = this.#queue;
    if (sizeBytes === 0 || sizeBytes + batch.sizeBytes <= this.#limits.maxQueuedBytesPerWatch) {
      if (sizeBytes === 0) this.#drainedMs = this.#account?.nowMs() ?? 0;
      batch.isPast = !this.#isSynced;
      this.#enqueue(batch);
      return;
    }
    this.#release(batch.memoryBytes);
    if (this.#isSynced) {
      // The consumer has probably stopped pulling.
      this.dropQueue();
    } else {
      this.resumeFrom(batch.first);
    }
  }

  #wants(event: StoredEvent): boolean {
    if (isBefore(positionOf(event), this.position)) return false;
    return event.kind === 'Put' ? this.#options.skipPuts !== true : this.#options.skipDeletes !== true;
  }

  #enqueueMark(): void {
    // A watch that starts at a future revision reports progress up to that start. Otherwise a consumer that resumes
    // from the mark would receive events from before its start revision.
    this.#enqueue(QueuedBatch.mark(Math.max(this.#store.revision, this.position.revision - 1)));
  }

  #enqueue(batch: QueuedBatch): void {
    this.#queue.push(batch);
    this.#wakeUp();
  }

  #wakeUp(): void {
    const wake = this.#wake;
    this.#wake = null;
    wake?.();
  }

  #deliver(batch: WatchBatch, memoryBytes: number): WatchBatch {
    this.#isWithinRevision = batch.isContinued === true;
    this.#release(memoryBytes);
    return batch;
  }

  async #deliverWithPrevious(next: QueuedBatch): Promise<WatchBatch | null> {
    const read = async () => {
      if (this.#isClosed) return null;
      const store = this.#store;
      try {
        return await withPreviousVersions(next, store, this.#limits.watchBatch.bytes);
      } catch (error) {
        // A stop or a snapshot installation closes the engine without waiting for this read.
        if (this.#isClosed || store.isHeld) return null;
        throw error;
      }
    };
    try {
      while (!this.#isClosed) {
        const found = await (this.#account?.lookUp(read) ?? read());
        if (this.#isClosed) break;
        if (found !== null) {
          this.#options.beforeBatch?.();
          if (found.rest !== null) this.#queue.unshift(found.rest);
          return this.#deliver(found.batch, next.memoryBytes - (found.rest?.memoryBytes ?? 0));
        }
        if (this.#store.isHeld) await this.#nextChange();
      }
    } catch (error) {
      this.close();
      throw this.#options.errorOf?.(error) ?? error;
    } finally {
      if (this.#isClosed) this.#release(next.memoryBytes);
    }
    return null;
  }

  #nextChange(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }
}
