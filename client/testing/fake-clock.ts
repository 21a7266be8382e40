/**
 * Replaces `performance.now` and `setTimeout` for one test. Unlike Node's mock timers, it knows when the next timer is
 * due, and is not confused when the background work of an earlier test clears its timers.
 */
import type { TestContext } from 'node:test';
import { LONGEST_TIMER_MS } from '../wait.ts';

export class FakeClock {
  #nowMs = Math.ceil(performance.now());
  readonly #timers = new Set<FakeTimer>();

  constructor(t: TestContext) {
    const { now } = performance;
    const real = { setTimeout, clearTimeout };
    // The mocks of `node:test` would record every call.
    performance.now = () => this.#nowMs;
    Object.assign(globalThis, {
      setTimeout: (callback: (argument: unknown) => void, delayMs = 0, argument?: unknown) =>
        new FakeTimer(this.#timers, () => callback(argument), delayMs),
      clearTimeout: (timer?: NodeJS.Timeout) => (timer instanceof FakeTimer ? timer.clear() : real.clearTimeout(timer)),
    });
    t.after(() => {
      performance.now = now;
      Object.assign(globalThis, real);
    });
  }

  /** The time until the next timer that would keep a process alive, or Infinity. */
  get nextTimerInMs(): number {
    return Math.min(...[...this.#timers].filter(({ isRef }) => isRef).map(({ dueAtMs }) => dueAtMs - this.#nowMs));
  }

  /** Advances the clock and fires the timers that become due. */
  advance(ms: number): void {
    this.#nowMs += Math.max(0, ms);
    const due = [...this.#timers].filter(({ dueAtMs }) => dueAtMs <= this.#nowMs);
    for (const timer of due.sort((a, b) => a.dueAtMs - b.dueAtMs)) if (this.#timers.delete(timer)) timer.callback();
  }

  /** Advances the clock without firing a timer, as a blocked event loop does. */
  block(ms: number): void {
    this.#nowMs += ms;
  }
}

class FakeTimer {
  readonly callback: () => void;
  dueAtMs = 0;
  isRef = true;
  readonly #timers: Set<FakeTimer>;
  readonly #delayMs: number;

  constructor(timers: Set<FakeTimer>, callback: () => void, delayMs: number) {
    this.#timers = timers;
    this.callback = callback;
    // A real timer also fires at once if its delay is too long.
    this.#delayMs = delayMs > LONGEST_TIMER_MS ? 1 : Math.max(1, Math.ceil(delayMs));
    this.refresh();
  }

  refresh(): this {
    this.dueAtMs = performance.now() + this.#delayMs;
    this.#timers.add(this);
    return this;
  }

  unref(): this {
    this.isRef = false;
    return this;
  }

  clear(): void {
    this.#timers.delete(this);
  }
}
