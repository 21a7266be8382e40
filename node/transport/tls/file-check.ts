/** Checks TLS files for changes on behalf of new connections, which must not hang with the file system. */
import { systemClock } from '../../../platform/runtime/clock.ts';

/** All checks run in sequence, because each hanging read occupies a thread of the pool that the Raft log needs. */
let queue: Promise<void> = Promise.resolve();

export class FileCheck {
  readonly #check: () => Promise<void>;
  readonly #maxWaitMs: number;
  /** Callers share only a check that has not started, because a running one may have missed the latest change. */
  #queued: Promise<'Completed' | 'TimedOut'> | null = null;

  /** @param check must not reject */
  constructor(check: () => Promise<void>, maxWaitMs: number) {
    this.#check = check;
    this.#maxWaitMs = maxWaitMs;
  }

  /** A check that times out continues in the background. */
  run(): Promise<'Completed' | 'TimedOut'> {
    this.#queued ??= new Promise((resolve) => {
      const timer = systemClock.after(this.#maxWaitMs, () => resolve('TimedOut'));
      queue = queue.then(async () => {
        this.#queued = null;
        await this.#check();
        timer.cancel();
        resolve('Completed');
      });
    });
    return this.#queued;
  }
}
