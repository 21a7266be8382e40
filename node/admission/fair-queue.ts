/**
 * A semaphore for expensive work, which clients acquire in turns. Queued work starts in a later iteration of the event
 * loop, so that heartbeats, keep-alives, probes and watch events, which skip it, come first.
 */
import type { Clock } from '../../platform/runtime/clock.ts';
import type { Client } from './client.ts';
import { RoundRobin } from './round-robin.ts';

type Waiter = { readonly client: Client; readonly weight: number; readonly start: () => void };

export class FairQueue {
  /** What waits here, such as "large reads". */
  readonly name: string;
  readonly #clock: Pick<Clock, 'soon'>;
  readonly #waiters = new RoundRobin<Waiter>();
  /** The last job to start may make this negative, so that a job of any weight can run. */
  #free: number;
  #isScheduled = false;

  /** @param capacity the total weight of the jobs that run at once */
  constructor(name: string, capacity: number, clock: Pick<Clock, 'soon'>) {
    this.name = name;
    this.#free = capacity;
    this.#clock = clock;
  }

  get waitingCount(): number {
    return this.#waiters.size;
  }

  /** Acquires a turn if no waiting is needed. */
  tryAcquire(weight = 1): boolean {
    if (this.#free <= 0 || this.#waiters.size > 0) return false;
    this.#free -= weight;
    return true;
  }

  /** Calls `start` once the client has acquired a turn. Returns a function that leaves the queue before then. */
  enqueue(client: Client, start: () => void, weight = 1): () => void {
    const waiter = { client, weight, start };
    this.#waiters.push(waiter);
    this.#schedule();
    return () => this.#waiters.delete(waiter);
  }

  release(weight = 1): void {
    this.#free += weight;
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#free <= 0 || this.#waiters.size === 0) return;
    this.#isScheduled = true;
    this.#clock.soon(() => {
      this.#isScheduled = false;
      while (this.#free > 0 && this.#waiters.size > 0) {
        const { weight, start } = this.#waiters.shift()!;
        this.#free -= weight;
        start();
      }
    });
  }
}
