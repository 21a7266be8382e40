/** Aborts one attempt of a call when it has made no progress for too long. */

import { LONGEST_TIMER_MS } from './wait.ts';

export type AttemptTimes = {
  /** The time until the first progress. */
  readonly budgetMs: number;
  /** The time after each progress, or null if progress does not extend the attempt. */
  readonly idleMs: number | null;
  /** No progress extends the attempt beyond this time of `performance.now()`. */
  readonly cutoffMs: number;
};

export class AttemptTimer {
  readonly times: AttemptTimes;
  readonly controller: AbortController = new AbortController();
  /** The time that was spent on moving data, as opposed to waiting for the member. */
  transferMs = 0;
  /** Whether the cutoff kept progress from extending the attempt in full. */
  wasCutOff = false;
  #timer: ReturnType<typeof setTimeout>;
  /** The time of the last progress, if there was any since the timer was set. */
  #progressMs: number | null = null;
  #firstDataMs: number | null = null;

  constructor(times: AttemptTimes) {
    this.times = times;
    this.#timer = this.#set(times.budgetMs, `no response within ${Math.round(times.budgetMs)} ms`);
  }

  extend(): void {
    this.#progressMs = performance.now();
  }

  /** Records the arrival of a part of the response. */
  noteData(): void {
    if (this.times.idleMs === null) return;
    this.#progressMs = performance.now();
    this.#firstDataMs ??= this.#progressMs;
    this.transferMs = this.#progressMs - this.#firstDataMs;
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  #set(delayMs: number, why: string): ReturnType<typeof setTimeout> {
    return setTimeout(() => this.#expire(why), Math.min(LONGEST_TIMER_MS, delayMs));
  }

  #expire(why: string): void {
    const { idleMs, cutoffMs } = this.times;
    if (this.#progressMs === null || idleMs === null) {
      this.controller.abort(new Error(why));
      return;
    }
    this.wasCutOff = cutoffMs < this.#progressMs + idleMs;
    const leftMs = Math.min(this.#progressMs + idleMs, cutoffMs) - performance.now();
    const next = this.wasCutOff
      ? 'the timeout ended during the transfer; raise it, or leave it unset'
      : `the transfer stalled for ${Math.round(idleMs)} ms`;
    this.#progressMs = null;
    if (leftMs > 0) this.#timer = this.#set(leftMs, next);
    else this.#expire(next);
  }
}
