/**
 * Limits a client's small calls in progress. If a whole burst were sent at once, its attempts would time out together
 * while the member works through them, and their retries would add to the load. Further calls wait here, where only the
 * timeout of the whole call applies.
 */
import type { RunningCall } from './credentials.ts';
import { RequestQueue } from './request-queue.ts';

/** Enough for four full batches. It also bounds the connections while calls go singly. */
export const MAX_RUNNING_CALLS = 512;

/** Each kind has its own queue, because it can succeed while the later kinds wait, such as for a quorum. */
export type CallKind = 'SerializableRead' | 'LinearizableRead' | 'Write';

export class BurstLimiter {
  readonly #queues: Readonly<Record<CallKind, RequestQueue>> = {
    SerializableRead: new RequestQueue(MAX_RUNNING_CALLS),
    LinearizableRead: new RequestQueue(MAX_RUNNING_CALLS),
    Write: new RequestQueue(MAX_RUNNING_CALLS),
  };
  #responseCount = 0;

  noteResponse(): void {
    this.#responseCount++;
  }

  run<T>(kind: CallKind, { budget, signal }: RunningCall, start: () => Promise<T>): Promise<T> {
    const responseCount = this.#responseCount;
    const admit = () => {
      budget.recordAdmission(performance.now(), this.#responseCount > responseCount);
      return start();
    };
    return this.#queues[kind].run(admit, { signal, timeoutMs: budget.timeouts.call.durationMs });
  }
}
