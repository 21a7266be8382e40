/** Limits the number of concurrent tasks. The others wait in order of arrival. */
export class Semaphore {
  readonly #waiting = new Set<() => void>();
  #freeCount: number;

  constructor(size: number) {
    this.#freeCount = size;
  }

  /** Rejects with the signal's reason if it is aborted before the task starts. */
  async run<T>(task: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    signal?.throwIfAborted();
    if (this.#freeCount > 0) this.#freeCount--;
    else await this.#wait(signal);
    try {
      return await task();
    } finally {
      const [admitNext] = this.#waiting;
      if (admitNext === undefined) this.#freeCount++;
      else admitNext();
    }
  }

  #wait(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        this.#waiting.delete(leave);
        signal?.removeEventListener('abort', leave);
        if (signal?.aborted) reject(signal.reason);
        else resolve();
      };
      this.#waiting.add(leave);
      signal?.addEventListener('abort', leave);
    });
  }
}
