/** Retries with exponential backoff. */
import { setTimeout } from 'node:timers/promises';

const FIRST_PAUSE_MS = 1000;
const LONGEST_PAUSE_MS = 10_000;

export type BackoffOptions = {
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

export class Backoff {
  readonly #options: BackoffOptions;
  #failingSince: Date | null = null;
  #pauseMs = FIRST_PAUSE_MS;

  constructor(options: BackoffOptions) {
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
    const pauseMs = Math.max(this.#pauseMs, minPauseMs);
    this.#pauseMs = Math.min(LONGEST_PAUSE_MS, this.#pauseMs * 2);
    await setTimeout(pauseMs, undefined, { ...(signal && { signal }) }).catch(() => undefined);
  }

  succeeded(): void {
    this.#pauseMs = FIRST_PAUSE_MS;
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
