/**
 * A queue of keys and its workers, like client-go's rate-limiting queue. At most one worker processes a key at a time,
 * duplicate keys are coalesced, and failures are retried with exponential backoff.
 */
import { type BackoffBounds, backoffMs } from '../../platform/runtime/backoff.ts';
import type { Clock, Timer } from '../../platform/runtime/clock.ts';
import type { Random } from './types.ts';

export interface Work {
  /** The delay before the key is requeued. By default it is processed again only when added. */
  readonly againAfterMs?: number;
}

/**
 * Reconciles one key. It must observe the current state, because one call covers all preceding calls to `add`. A
 * rejected promise counts as a failure. The signal aborts at shutdown.
 */
export type Worker = (key: string, signal: AbortSignal) => Promise<Work>;

export interface WorkQueueObserver {
  depthChanged(waiting: number, running: number): void;
  started(key: string, waitedMs: number): void;
  finished(key: string, durationMs: number): void;
  failed(key: string, error: unknown, durationMs: number, failures: number, retryInMs: number): void;
}

export interface WorkQueueOptions {
  readonly worker: Worker;
  readonly workers: number;
  readonly clock: Clock;
  readonly random: Random;
  /** The delays after failures; default: from 0.25 s to 60 s. */
  readonly backoff?: BackoffBounds;
  readonly observer?: WorkQueueObserver;
}

/** The state of a key that is waiting, is running, or failed on its last attempt. Other keys have no entry. */
interface Entry {
  failures: number;
  running: boolean;
  /** The monotonic time since which the key has waited for a worker; null if it is not waiting. */
  readySinceMs: number | null;
  timer: { readonly timer: Timer; readonly dueMs: number } | null;
}

export class WorkQueue {
  readonly #worker: Worker;
  readonly #workers: number;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #backoff: BackoffBounds;
  readonly #observer: WorkQueueObserver | undefined;
  readonly #entries = new Map<string, Entry>();
  /** Keys that wait for a worker, in the order in which they were added. */
  readonly #ready = new Set<string>();
  readonly #runs = new Set<Promise<void>>();
  #running = 0;
  readonly #stopping = new AbortController();

  constructor({ worker, workers, clock, random, backoff, observer }: WorkQueueOptions) {
    this.#worker = worker;
    this.#workers = workers;
    this.#clock = clock;
    this.#random = random;
    this.#backoff = backoff ?? { minMs: 250, maxMs: 60_000 };
    this.#observer = observer;
  }

  /** The number of keys that wait for a worker. */
  get depth(): number {
    return this.#ready.size;
  }

  /** Queues the key for the next free worker. This also ends a backoff, since something has changed for the key. */
  add(key: string): void {
    if (this.#stopping.signal.aborted) return;
    const entry = this.#entryOf(key);
    entry.readySinceMs ??= this.#clock.nowMs();
    if (!entry.running) this.#ready.add(key);
    this.#changed();
    this.#start();
  }

  /** Queues the key after `delayMs`, or earlier if it is added. With several calls, the earliest time wins. */
  addAfter(key: string, delayMs: number): void {
    if (this.#stopping.signal.aborted) return;
    if (delayMs <= 0) {
      this.add(key);
      return;
    }
    const entry = this.#entryOf(key);
    const dueMs = this.#clock.nowMs() + delayMs;
    if (entry.timer !== null && entry.timer.dueMs <= dueMs) return;
    entry.timer?.timer.cancel();
    const timer = this.#clock.after(delayMs, () => {
      entry.timer = null;
      this.add(key);
    });
    entry.timer = { timer, dueMs };
  }

  /** Drops all waiting keys, signals the running workers to abort, and resolves when they have finished. */
  async shutDown(): Promise<void> {
    this.#stopping.abort();
    for (const entry of this.#entries.values()) entry.timer?.timer.cancel();
    this.#entries.clear();
    this.#ready.clear();
    await Promise.all(this.#runs);
  }

  #start(): void {
    for (const key of this.#ready) {
      if (this.#running >= this.#workers) return;
      this.#ready.delete(key);
      // Count the worker before it starts: it may add keys before its first `await`, which reenters this function.
      this.#running += 1;
      const run = this.#run(key, this.#entryOf(key));
      this.#runs.add(run);
      void run.then(() => {
        this.#runs.delete(run);
        this.#running -= 1;
        this.#changed();
        this.#start();
      });
    }
  }

  async #run(key: string, entry: Entry): Promise<void> {
    const startedMs = this.#clock.nowMs();
    this.#observer?.started(key, startedMs - (entry.readySinceMs ?? startedMs));
    entry.running = true;
    entry.readySinceMs = null;
    entry.timer?.timer.cancel();
    entry.timer = null;
    try {
      const { againAfterMs } = await this.#worker(key, this.#stopping.signal);
      entry.failures = 0;
      this.#observer?.finished(key, this.#clock.nowMs() - startedMs);
      if (againAfterMs !== undefined) this.addAfter(key, againAfterMs);
    } catch (error) {
      entry.failures += 1;
      const retryInMs = backoffMs(this.#backoff, entry.failures, this.#random);
      this.#observer?.failed(key, error, this.#clock.nowMs() - startedMs, entry.failures, retryInMs);
      // Ignore any `add` call made during the failed run. The worker may have triggered it with its own writes, and it
      // would cancel the backoff.
      entry.readySinceMs = null;
      this.addAfter(key, retryInMs);
    }
    entry.running = false;
    if (this.#stopping.signal.aborted) return;
    if (entry.readySinceMs !== null) this.#ready.add(key);
    else if (entry.timer === null) this.#entries.delete(key);
  }

  #entryOf(key: string): Entry {
    const known = this.#entries.get(key);
    if (known !== undefined) return known;
    const entry: Entry = { failures: 0, running: false, readySinceMs: null, timer: null };
    this.#entries.set(key, entry);
    return entry;
  }

  #changed(): void {
    this.#observer?.depthChanged(this.#ready.size, this.#running);
  }
}
