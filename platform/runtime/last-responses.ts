/**
 * Asks a dependency that may be slow, such as DNS. Callers time out and retry, so a response that came too late for one
 * attempt must serve the next. This is not a cache: while the dependency is fast, every response is fresh.
 */
import type { Clock } from './clock.ts';

const MAX_WAIT_MS = 500;
const MAX_KEYS = 1024;

export class LastResponses<Result> {
  readonly #clock: Pick<Clock, 'after'>;
  readonly #last = new Map<string, Result>();
  /** One question per key at a time, because a lookup occupies a thread of the pool and cannot be canceled. */
  readonly #pending = new Map<string, Promise<Result>>();

  constructor(clock: Pick<Clock, 'after'>) {
    this.#clock = clock;
  }

  /** Resolves to a fresh response, or to the last one if `ask` is slow or fails. */
  get(key: string, ask: () => Promise<Result>): Promise<Result> {
    const pending = this.#pending.get(key);
    if (pending !== undefined) return pending;
    const last = this.#last.get(key);
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    const timer = last === undefined ? null : this.#clock.after(MAX_WAIT_MS, () => resolve(last));
    this.#pending.set(key, promise);
    ask()
      .finally(() => {
        timer?.cancel();
        this.#pending.delete(key);
      })
      .then(
        (response) => {
          this.#remember(key, response);
          resolve(response);
        },
        (error: Error) => (last === undefined ? reject(error) : resolve(last)),
      );
    return promise;
  }

  #remember(key: string, response: Result): void {
    this.#last.delete(key);
    this.#last.set(key, response);
    if (this.#last.size > MAX_KEYS) this.#last.delete(this.#last.keys().next().value!);
  }
}
