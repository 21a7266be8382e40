/**
 * Limits a client's small calls in progress. If a whole burst were sent at once, its attempts would time out together
 * while the member works through them, and their retries would add to the load. Further calls wait here, where only the
 * timeout of the whole call applies.
 */
import type { RunningCall } from './credentials.ts';
import { RequestQueue } from './request-queue.ts';

/** Enough for four full batches. It also bounds the connections while calls go singly. */
export const MAX_RUNNING_CALLS = 512;

export class BurstLimiter {
  readonly #reads = new RequestQueue(MAX_RUNNING_CALLS);
  readonly #writes = new RequestQueue(MAX_RUNNING_CALLS);
  #responseCount = 0;

  noteResponse(): void {
    this.#responseCount++;
  }

  run<T>(isWrite: boolean, { budget, signal }: RunningCall, start: () => Promise<T>): Promise<T> {
    const responseCount = this.#responseCount;
    const admit = () => {
      budget.recordAdmission(performance.now(), this.#responseCount > responseCount);
      return start();
    };
    return (isWrite ? this.#writes : this.#reads).run(admit, { signal, timeoutMs: budget.timeouts.call.durationMs });
  }
}
