/** Applies the `timeoutMs` and `signal` of one call to all the requests that it makes. */
import { waitFor } from '../wait.ts';
import type { CallOptions } from './caller.ts';

const CLEANUP_WAIT_MS = 1_000;
const CLEANUP_TIMEOUT_MS = 5_000;

export class Deadline {
  readonly #signal: AbortSignal | undefined;
  readonly #atMs: number | null;

  constructor({ signal, timeoutMs }: CallOptions) {
    this.#signal = signal;
    this.#atMs = typeof timeoutMs === 'number' ? performance.now() + timeoutMs : null;
  }

  get remainingMs(): number {
    return this.#atMs === null ? Number.POSITIVE_INFINITY : Math.max(0, this.#atMs - performance.now());
  }

  /** The options for the next request. */
  get limits(): CallOptions {
    return { signal: this.#signal, timeoutMs: this.#atMs === null ? undefined : this.remainingMs };
  }

  /** Waits for the application's code, which cannot be canceled. */
  async run<T>(task: () => Promise<T>, tooLate: () => Error): Promise<T> {
    this.#signal?.throwIfAborted();
    return waitFor(task(), this.remainingMs, tooLate, this.#signal);
  }

  /** Makes a request that may fail without affecting the call. If it is slow, it continues in the background. */
  async cleanUp(request: (options: CallOptions) => Promise<unknown>): Promise<void> {
    const done = request({ timeoutMs: CLEANUP_TIMEOUT_MS }).catch(() => undefined);
    const limitMs = Math.min(CLEANUP_WAIT_MS, this.remainingMs);
    await waitFor(done, limitMs, () => new Error('out of time'), this.#signal).catch(() => undefined);
  }
}
