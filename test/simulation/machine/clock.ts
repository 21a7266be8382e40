/** A member's clock, which runs a little fast or slow. */
import type { Clock } from '../../../platform/runtime/clock.ts';
import type { Random } from '../random.ts';
import type { Scheduler } from '../scheduler.ts';
import type { Life } from './life.ts';

/** The wall-clock time at the start of a run. */
const WALL_MS = Date.UTC(2026, 0, 1);

/** A machine's clock. Its rate persists across process restarts. */
export class SkewedTime {
  /** Seconds on this clock per simulated second. */
  readonly rate: number;
  readonly #scheduler: Scheduler;

  constructor(scheduler: Scheduler, rate: number) {
    this.#scheduler = scheduler;
    this.rate = rate;
  }

  monotonicMs(): number {
    return this.#scheduler.nowMs * this.rate;
  }

  wallMs(): number {
    return Math.floor(WALL_MS + this.monotonicMs());
  }
}

/** The machine's time as one process sees it. */
export function processClock(time: SkewedTime, life: Life, random: Random): Clock {
  return {
    nowMs: () => time.monotonicMs(),
    wallMs: () => time.wallMs(),
    // Timers fire slightly late, as in a busy process.
    after: (delayMs, callback) => life.after(Math.max(0, delayMs) / time.rate + random.between(0, 0.5), callback),
    soon: (callback) => void life.after(random.between(0, 0.02), callback),
  };
}
