/** A clock that stands still until a test advances it. */
import type { Clock, Timer } from '../../platform/runtime/clock.ts';

type PendingTimer = { readonly atMs: number; readonly callback: () => void };

export class ManualClock implements Clock {
  #nowMs: number;
  #wallOffsetMs = Date.UTC(2026, 0, 1);
  readonly #timers = new Set<PendingTimer>();
  readonly #soon: (() => void)[] = [];

  /** @param startMs the initial monotonic time */
  constructor(startMs = 0) {
    this.#nowMs = startMs;
  }

  nowMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.#nowMs + this.#wallOffsetMs;
  }

  after(delayMs: number, callback: () => void): Timer {
    const timer = { atMs: this.#nowMs + delayMs, callback };
    this.#timers.add(timer);
    return { cancel: () => void this.#timers.delete(timer) };
  }

  soon(callback: () => void): void {
    this.#soon.push(callback);
  }

  /** Ends one iteration of the event loop. */
  runSoon(): void {
    for (const callback of this.#soon.splice(0)) callback();
  }

  /** The remaining times of all timers, shortest first. */
  get delaysMs(): number[] {
    return [...this.#timers].map(({ atMs }) => atMs - this.#nowMs).sort((a, b) => a - b);
  }

  /** Advances the clock and fires the timers that become due, in order. `soon` callbacks run before each timer. */
  advance(ms: number): void {
    const endMs = this.#nowMs + ms;
    for (;;) {
      this.runSoon();
      const [next] = [...this.#timers].filter(({ atMs }) => atMs <= endMs).sort((a, b) => a.atMs - b.atMs);
      if (next === undefined) break;
      this.#timers.delete(next);
      this.#nowMs = Math.max(this.#nowMs, next.atMs);
      next.callback();
    }
    this.#nowMs = endMs;
  }

  /** Advances the clock without firing timers, as a process sees it that resumes after SIGSTOP. */
  sleepThrough(ms: number): void {
    this.#nowMs += ms;
  }

  /** Steps the wall clock only. */
  jumpWall(ms: number): void {
    this.#wallOffsetMs += ms;
  }
}
