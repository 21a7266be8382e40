/**
 * Limits concurrent requests, such as those of locks. Without a limit, a burst waits inside the connection pool of
 * `fetch`. There it delays renewals, and attempts time out just as their turn comes, so that none succeeds.
 */

import { QuorateError } from '../errors.ts';
import { startTimer } from '../wait.ts';
import { isTransientError } from './retry.ts';

type Limits = { readonly signal?: AbortSignal | undefined; readonly timeoutMs?: number | undefined };
export type Priority = 'High' | 'Low';
/** Each purpose has its own queue, so that its backlog or its retries do not block the others. */
type Purpose = 'Wait' | 'TryLock' | 'Confirm' | 'Release' | `Renew${number}`;
/** Receives the part of the timeout that remains after the wait in the queue. */
type Task<T> = (timeoutMs: number | undefined) => Promise<T>;

const MAX_RUNNING_TASKS = 64;
const queuesByClient = new WeakMap<object, Map<Purpose, RequestQueue>>();

export function getRequestQueue(client: object, purpose: Purpose): RequestQueue {
  const queues = queuesByClient.get(client) ?? new Map<Purpose, RequestQueue>();
  if (!queues.has(purpose)) queuesByClient.set(client, queues.set(purpose, new RequestQueue(MAX_RUNNING_TASKS)));
  return queues.get(purpose)!;
}

export class RequestQueue {
  readonly #waiting = { High: new Set<() => void>(), Low: new Set<() => void>() };
  readonly #maxRunningCount: number;
  #runningCount = 0;

  constructor(maxRunningCount: number) {
    this.#maxRunningCount = maxRunningCount;
  }

  get isIdle(): boolean {
    return this.#runningCount === 0;
  }

  /** Runs tasks by priority, and then in order of arrival. `options` also limit the wait in the queue. */
  async run<T>(task: Task<T>, options: Limits, priority: Priority = 'High'): Promise<T> {
    options.signal?.throwIfAborted();
    let { timeoutMs } = options;
    if (this.#runningCount < this.#maxRunningCount) this.#runningCount++;
    else {
      const queuedAtMs = performance.now();
      await waitIn(this.#waiting[priority], options);
      timeoutMs &&= Math.max(0, timeoutMs - (performance.now() - queuedAtMs));
    }
    try {
      return await task(timeoutMs);
    } finally {
      this.#runningCount--;
      this.#admitUpTo(this.#maxRunningCount);
    }
  }

  /**
   * Runs a task that must fail during an outage. Once a task has used up the client's timeout, all queued tasks start.
   * Otherwise the last one would wait for the timeouts of all others.
   */
  async runOrFail<T>(task: Task<T>, options: Limits): Promise<T> {
    try {
      return await this.run(task, options);
    } catch (error) {
      if (options.timeoutMs === undefined && error instanceof QuorateError && isTransientError(error)) this.admitAll();
      throw error;
    }
  }

  /** Starts all queued tasks, regardless of the limit. */
  admitAll(): void {
    this.#admitUpTo(Number.POSITIVE_INFINITY);
  }

  #admitUpTo(limit: number): void {
    for (const waiting of [this.#waiting.High, this.#waiting.Low]) {
      for (const admit of waiting) {
        if (this.#runningCount >= limit) return;
        this.#runningCount++;
        admit();
      }
    }
  }
}

function waitIn(waiting: Set<() => void>, { signal, timeoutMs }: Limits): Promise<void> {
  return new Promise((resolve, reject) => {
    const leaveWith = (settle: () => void) => (): void => {
      waiting.delete(admit);
      clearTimeout(timer);
      signal?.removeEventListener('abort', abort);
      settle();
    };
    const admit = leaveWith(resolve);
    const abort = leaveWith(() => reject(signal!.reason));
    const expire = leaveWith(() =>
      reject(new QuorateError('timeout', `the request was still queued in the client after ${timeoutMs} ms`)),
    );
    const timer = typeof timeoutMs === 'number' ? startTimer(timeoutMs, expire) : undefined;
    signal?.addEventListener('abort', abort);
    waiting.add(admit);
  });
}
