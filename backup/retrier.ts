/** Retries with exponential backoff. */

import { setTimeout } from 'node:timers/promises';
import { backoffMs } from '../platform/runtime/backoff.ts';

const BACKOFF = { minMs: 1000, maxMs: 10_000 };

export type RetrierOptions = {
  /** Whether an error may be temporary. */
  readonly isRetryable: (error: unknown) => boolean;
  /** How long to keep retrying without a success. */
  readonly retryForMs: number;
  /** Called before each pause. */
  readonly onFailure: (error: unknown, since: Date) => void;
  /** Called at the first success after a failure. */
  readonly onRecovery?: () => void;
  /** Aborting it ends the retries. */
  readonly signal?: AbortSignal;
};

export class Retrier {
  readonly #options: RetrierOptions;
  #failingSince: Date | null = null;
  #failures = 0;

  constructor(options: RetrierOptions) {
    this.#options = options;
  }

  /**
   * Resolves when it is time to retry.
   * @param minPauseMs the minimum pause; use it for attempts that put a heavy load on the server
   * @throws the error itself, if it must not be retried
   */
  async failed(error: unknown, minPauseMs = 0): Promise<void> {
    const { isRetryable, retryForMs, onFailure, signal } = this.#options;
    this.#failingSince ??= new Date();
    const hasTimeLeft = Date.now() - this.#failingSince.getTime() < retryForMs;
    if (!hasTimeLeft || signal?.aborted || !isRetryable(error)) throw error;
    onFailure(error, this.#failingSince);
    const pauseMs = Math.max(backoffMs(BACKOFF, ++this.#failures), minPauseMs);
    await setTimeout(pauseMs, undefined, { ...(signal && { signal }) }).catch(() => undefined);
  }

  succeeded(): void {
    this.#failures = 0;
    if (this.#failingSince === null) return;
    this.#failingSince = null;
    this.#options.onRecovery?.();
  }

  /** Retries until the attempt succeeds. @throws the errors of `failed` */
  async until<T>(attempt: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        const result = await attempt();
        this.succeeded();
        return result;
      } catch (error) {
        await this.failed(error);
      }
    }
  }
}
