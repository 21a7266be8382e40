/** Measures how long this member's disk and process delay a request, in consecutive rounds. */
import type { Clock } from '../../../platform/runtime/clock.ts';
import type { Delays } from './handover-policy.ts';

/** The number and the duration of all log writes so far. */
type WriteTotals = { readonly count: number; readonly durationMs: number };

/** A late tick is a pause if the event loop ran for less than this share of the gap. */
const MAX_PAUSE_CPU_SHARE = 0.1;

export class DelayMeter {
  readonly #clock: Pick<Clock, 'nowMs' | 'cpuMs'>;
  readonly #tickMs: number;
  readonly #roundMs: number;
  #lastTick: { readonly nowMs: number; readonly cpuMs: number } | null = null;
  #round = { elapsedMs: 0, cpuMs: 0, pauseArea: 0, busyArea: 0 };
  #writes: WriteTotals = { count: 0, durationMs: 0 };
  #writeMs: number | null = null;

  constructor(clock: Pick<Clock, 'nowMs' | 'cpuMs'>, tickMs: number, roundMs: number) {
    this.#clock = clock;
    this.#tickMs = tickMs;
    this.#roundMs = roundMs;
  }

  /** Call on every tick. Returns the delays of the round that this tick ends, if any. */
  tick(writes: WriteTotals): Delays | null {
    const tick = { nowMs: this.#clock.nowMs(), cpuMs: this.#clock.cpuMs?.() ?? 0 };
    const previous = this.#lastTick ?? tick;
    this.#lastTick = tick;
    const gapMs = tick.nowMs - previous.nowMs;
    const isPause = tick.cpuMs - previous.cpuMs < MAX_PAUSE_CPU_SHARE * gapMs;
    // A request hits a gap in proportion to its length, and then waits for half of it on average.
    this.#round[isPause ? 'pauseArea' : 'busyArea'] += Math.max(0, gapMs - this.#tickMs) ** 2 / 2;
    this.#round.elapsedMs += gapMs;
    this.#round.cpuMs += tick.cpuMs - previous.cpuMs;
    return this.#round.elapsedMs < this.#roundMs ? null : this.#endRound(writes);
  }

  #endRound(writes: WriteTotals): Delays {
    const { elapsedMs, cpuMs, pauseArea, busyArea } = this.#round;
    const count = writes.count - this.#writes.count;
    if (count > 0) this.#writeMs = (writes.durationMs - this.#writes.durationMs) / count;
    this.#writes = { ...writes };
    this.#round = { elapsedMs: 0, cpuMs: 0, pauseArea: 0, busyArea: 0 };
    return {
      writeMs: this.#writeMs,
      hasWritten: count > 0,
      pauseMs: pauseArea / elapsedMs,
      busyMs: busyArea / elapsedMs,
      cpuShare: cpuMs / elapsedMs,
    };
  }
}
