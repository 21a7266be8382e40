/** Waits for conditions to become true. Code that changes the state that a condition reads must call `changed`. */
import type { Clock } from '../../../platform/runtime/clock.ts';

type Waiter = {
  readonly holds: () => boolean;
  readonly resolve: (holds: boolean) => void;
  readonly cancel: () => void;
};

export class Waiters {
  readonly #clock: Clock;
  #waiters: Waiter[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Resolves to true as soon as the predicate holds, or to false after the timeout. */
  until(holds: () => boolean, timeoutMs: number): Promise<boolean> {
    if (holds()) return Promise.resolve(true);
    return new Promise((resolve) => {
      const timer = this.#clock.after(timeoutMs, () => {
        this.#waiters = this.#waiters.filter((other) => other !== waiter);
        resolve(holds());
      });
      const waiter: Waiter = { holds, resolve, cancel: () => timer.cancel() };
      this.#waiters.push(waiter);
    });
  }

  /** Call whenever state that a predicate reads may have changed. */
  changed(): void {
    if (this.#waiters.length === 0) return;
    this.#waiters = this.#waiters.filter((waiter) => {
      if (!waiter.holds()) return true;
      waiter.cancel();
      waiter.resolve(true);
      return false;
    });
  }
}
