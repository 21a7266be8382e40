/**
 * What the watches of one stream consume: their own memory, their queued events, and their turns. Queued events are
 * only a cache of history, so they are dropped whenever the memory budget needs the space.
 */
import type { Client } from './client.ts';
import { FairQueue } from './fair-queue.ts';
import { overloaded } from './limit-error.ts';
import type { MemoryBudget, Reservation } from './memory-budget.ts';
import type { Scheduler, WorkClass } from './scheduler.ts';
import { SharedLimit } from './shared-limit.ts';

const EVENTS_PER_TURN = 256;
/** Leaves a thread of libuv's pool for other work. */
const CONCURRENT_LOOKUPS = 3;
/** No watch starts to catch up while its stream has this much queued. */
const CATCH_UP_WINDOW_BYTES = 4 << 20;
/** The pause of catching up after the budget has refused events. */
const RETRY_MS = 25;
/** The limit on open watches, relative to the memory budget. Both fit into the heap with their reserves. */
const OPEN_SHARE = 5 / 4;

export type AccountedWatch = {
  /** Frees the queued events, which are later read from history. */
  dropQueue(): void;
  /** Starts to catch up, and returns the cost in events, where a large event counts as several. */
  catchUp(): number;
};

/** The totals that the watches of all clients share. */
export class WatchResources {
  readonly memory: MemoryBudget;
  /** The bytes of the watches themselves. They cannot be evicted, so in the budget they would crowd out requests. */
  readonly open: SharedLimit;
  readonly scheduler: Scheduler;
  readonly lookups: FairQueue;

  constructor(memory: MemoryBudget, scheduler: Scheduler) {
    this.memory = memory;
    this.open = new SharedLimit('watches', () => Math.floor(memory.limitBytes * OPEN_SHARE));
    memory.limits.track('watches', () => this.open);
    this.scheduler = scheduler;
    this.lookups = new FairQueue('watch lookups', CONCURRENT_LOOKUPS, memory.clock);
  }

  /** An account holds nothing once its watches are closed. */
  newAccount(client: Client): WatchAccount {
    return new WatchAccount(this, client);
  }
}

export class WatchAccount {
  readonly client: Client;
  readonly #resources: WatchResources;
  readonly #queued: Reservation;
  readonly #watches = new Set<AccountedWatch>();
  /** The watches that wait for a turn to catch up. */
  readonly #lagging = new Set<AccountedWatch>();
  #isTurnRequested = false;
  #wasRefused = false;

  constructor(resources: WatchResources, client: Client) {
    this.client = client;
    this.#resources = resources;
    this.#queued = resources.memory.reserve(client, 'watch', () => this.#dropQueues());
  }

  nowMs(): number {
    return this.#resources.memory.clock.nowMs();
  }

  /** @throws LimitError */
  open(watch: AccountedWatch, bytes: number): void {
    const { open, memory } = this.#resources;
    if (!open.allows(this.client, bytes)) {
      const cause = `its open watches have reached their limit of ${open.limit} bytes (--memory-limit)`;
      throw memory.limits.record(this.client, overloaded('watches', cause));
    }
    open.add(this.client, bytes);
    this.#watches.add(watch);
  }

  close(watch: AccountedWatch, bytes: number): void {
    this.#resources.open.add(this.client, -bytes);
    this.#watches.delete(watch);
    this.#lagging.delete(watch);
  }

  /** Reserves memory for events. Returns false if the watch must fall back to history. */
  tryReserve(bytes: number): boolean {
    const queued = this.#queued;
    if (queued.tryAdd(bytes)) return true;
    // An event of this size might never fit.
    if (queued.bytes === 0 && bytes > this.#resources.memory.limitBytes / 4) {
      if (queued.overdraw(bytes)) return true;
      queued.add(-bytes);
    }
    this.#wasRefused = true;
    return false;
  }

  /**
   * Reserves memory for the next batch of a partly delivered revision. Waiting could deadlock, because the stream frees
   * nothing until that revision is complete.
   *
   * @returns the error that ends the watch, or null on success
   */
  reserveUrgently(bytes: number): Error | null {
    const { memory } = this.#resources;
    this.#queued.add(bytes);
    if (memory.isOverdrawnBy(this.#queued)) this.#dropQueues();
    if (!memory.isOverdrawnBy(this.#queued)) return null;
    this.#queued.add(-bytes);
    return memory.refuse(this.client);
  }

  release(bytes: number): void {
    if (bytes > 0) this.#queued.add(-bytes);
    this.#requestTurn();
  }

  /** Calls `watch.catchUp` in the client's turn. An urgent watch does not wait for the stream's other watches. */
  requestCatchUp(watch: AccountedWatch, isUrgent: boolean): void {
    if (isUrgent) {
      this.#runLater('watchCatchUp', () => watch.catchUp());
      return;
    }
    this.#lagging.add(watch);
    this.#requestTurn();
  }

  /** Sends events in the client's turns, for as long as `send` returns true. */
  deliver(send: () => boolean): void {
    const job = (): void => {
      if (send()) this.#resources.scheduler.defer('watchEvents', this.client, job);
    };
    this.#runLater('watchEvents', job);
  }

  /** Sends events that cannot wait, because they have left the memory budget. */
  deliverNow<T>(send: () => T): T {
    return this.#resources.scheduler.runNow('watchEvents', send);
  }

  /** Runs a read of previous values in the client's turn. */
  async lookUp<T>(read: () => Promise<T>): Promise<T> {
    const { lookups } = this.#resources;
    if (!lookups.tryAcquire()) await new Promise<void>((start) => lookups.enqueue(this.client, start));
    try {
      return await read();
    } finally {
      lookups.release();
    }
  }

  #dropQueues(): void {
    for (const watch of this.#watches) watch.dropQueue();
  }

  /** Never runs the job synchronously, because the store may be in the middle of publishing events. */
  #runLater(workClass: WorkClass, job: () => void): void {
    void Promise.resolve().then(() => this.#resources.scheduler.run(workClass, this.client, job));
  }

  get #isWindowFull(): boolean {
    return this.#queued.bytes >= Math.min(CATCH_UP_WINDOW_BYTES, this.#resources.memory.limitBytes / 8);
  }

  #requestTurn(): void {
    if (this.#lagging.size === 0 || this.#isTurnRequested || this.#isWindowFull) return;
    const request = (): void => this.#runLater('watchCatchUp', () => this.#catchUpSome());
    this.#isTurnRequested = true;
    if (this.#wasRefused) this.#resources.memory.clock.after(RETRY_MS, request);
    else request();
  }

  #catchUpSome(): void {
    let cost = 0;
    this.#wasRefused = false;
    for (const watch of this.#lagging) {
      if (cost >= EVENTS_PER_TURN || this.#isWindowFull || this.#wasRefused) break;
      this.#lagging.delete(watch);
      cost += 1 + watch.catchUp();
    }
    this.#isTurnRequested = false;
    this.#requestTurn();
  }
}
