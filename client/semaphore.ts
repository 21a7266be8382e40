export type Priority = 'High' | 'Low';

/** Limits the number of concurrent tasks. The others wait by priority, and then in order of arrival. */
export class Semaphore {
  readonly #waiting = { High: new Set<() => void>(), Low: new Set<() => void>() };
  #freeCount: number;

  constructor(size: number) {
    this.#freeCount = size;
  }

  /** Rejects with the signal's reason if it is aborted before the task starts. */
  async run<T>(task: () => Promise<T>, priority: Priority, signal: AbortSignal | undefined): Promise<T> {
    signal?.throwIfAborted();
    if (this.#freeCount > 0) this.#freeCount--;
    else await waitIn(this.#waiting[priority], signal);
    try {
      return await task();
    } finally {
      const [admitNext] = this.#waiting[this.#waiting.High.size > 0 ? 'High' : 'Low'];
      if (admitNext === undefined) this.#freeCount++;
      else admitNext();
    }
  }
}

function waitIn(queue: Set<() => void>, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    const leave = (): void => {
      queue.delete(leave);
      signal?.removeEventListener('abort', leave);
      if (signal?.aborted) reject(signal.reason);
      else resolve();
    };
    queue.add(leave);
    signal?.addEventListener('abort', leave);
  });
}
