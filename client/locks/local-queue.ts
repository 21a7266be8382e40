/**
 * Queues one client's calls for one lock, so that only the first has a lease and a key in the cluster. The next call
 * joins the end of the cluster's queue, behind the waiters of other clients. Mutual exclusion does not depend on this
 * queue, so a call may give up its turn before its key is gone.
 */
import type { Client } from '../client.ts';

type Waiter = { start(): void; fail(error: unknown): void };

/** Has a queue only while a call has its turn. */
const queuesByClient = new WeakMap<Client, Map<string, LocalQueue>>();

/**
 * Waits until all earlier calls for the lock have ended their turns. Rejects with the reason of `signal`.
 * @returns the queue, whose `endTurn` the caller must call exactly once
 */
export async function waitForLocalTurn(client: Client, name: string, signal: AbortSignal): Promise<LocalQueue> {
  const queues = queuesByClient.get(client) ?? new Map<string, LocalQueue>();
  queuesByClient.set(client, queues);
  const busy = queues.get(name);
  if (busy !== undefined) return busy.wait(signal);
  const queue = new LocalQueue(() => queues.delete(name));
  queues.set(name, queue);
  return queue;
}

export class LocalQueue {
  /** Whether any call has joined the cluster's queue. The calls behind it then count as established work too. */
  isEstablished = false;
  readonly #waiters = new Set<Waiter>();
  readonly #onEmpty: () => void;

  constructor(onEmpty: () => void) {
    this.#onEmpty = onEmpty;
  }

  wait(signal: AbortSignal): Promise<this> {
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        this.#waiters.delete(waiter);
        signal.removeEventListener('abort', abort);
      };
      const waiter: Waiter = {
        start: () => {
          leave();
          resolve(this);
        },
        fail: (error) => {
          leave();
          reject(error);
        },
      };
      const abort = () => waiter.fail(signal.reason);
      signal.addEventListener('abort', abort);
      this.#waiters.add(waiter);
    });
  }

  endTurn(): void {
    const [next] = this.#waiters;
    if (next === undefined) this.#onEmpty();
    else next.start();
  }

  failWaiters(error: unknown): void {
    for (const waiter of this.#waiters) waiter.fail(error);
  }
}
