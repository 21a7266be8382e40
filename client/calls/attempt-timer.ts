/** Aborts one attempt of a call when it has made no progress for too long. */

import { LONGEST_TIMER_MS } from '../wait.ts';

/** A member ends an idempotent upload after a minute without a poll. */
const LONGEST_QUIET_MS = 15_000;

export type AttemptTimes = {
  /** The time until the first progress. */
  readonly budgetMs: number;
  /** The time after each progress, or null if progress does not extend the attempt. */
  readonly idleMs: number | null;
  /** No progress extends the attempt beyond this time of `performance.now()`. */
  readonly cutoffMs: number;
  /** How long any response of the endpoint counts as progress of an upload that no member has seen. */
  readonly graceMs: number;
};

export class AttemptTimer {
  readonly times: AttemptTimes;
  readonly controller: AbortController = new AbortController();
  /** Whether the cutoff kept progress from extending the attempt in full. */
  wasCutOff = false;
  #timer: ReturnType<typeof setTimeout>;
  readonly #startMs = performance.now();
  #progressMs = this.#startMs;
  #hasNewProgress = false;
  #firstDataMs: number | null = null;
  /** How long the member has been receiving the upload. Null until it reports that. */
  #uploadMs: number | null = null;
  /** The last time that the endpoint responded without knowing the upload. */
  #unseenAtMs = Number.NEGATIVE_INFINITY;

  constructor(times: AttemptTimes) {
    this.times = times;
    this.#timer = this.#set(times.budgetMs, `no response within ${Math.round(times.budgetMs)} ms`);
  }

  /** The time that was spent on moving data, as opposed to waiting for the member. */
  get transferMs(): number {
    return (this.#uploadMs ?? 0) + this.#progressMs - (this.#firstDataMs ?? this.#progressMs);
  }

  get elapsedMs(): number {
    return performance.now() - this.#startMs;
  }

  /** Whether it is time to ask for progress, so that even a late report arrives before the timeout. */
  get isQuiet(): boolean {
    return performance.now() - this.#progressMs >= Math.min(this.times.budgetMs / 4, LONGEST_QUIET_MS);
  }

  /** Whether an upload has timed out without any member seeing it, although the endpoint kept responding. */
  get hasExpiredUnseen(): boolean {
    const isResponding = performance.now() - this.#unseenAtMs < this.times.budgetMs / 2;
    return this.controller.signal.aborted && this.#uploadMs === null && isResponding;
  }

  /** Records that the member last received a part of the request `idleMs` ago. */
  noteUpload(idleMs: number): void {
    this.#noteProgress(performance.now() - idleMs);
    this.#uploadMs = this.#progressMs - this.#startMs;
  }

  /** Records that the endpoint responds, but does not know the upload. */
  noteUnseenUpload(): void {
    this.#unseenAtMs = performance.now();
    if (this.#uploadMs === null && this.elapsedMs <= this.times.graceMs) this.#noteProgress(this.#unseenAtMs);
  }

  /** Records the arrival of a part of the response. */
  noteData(): void {
    if (this.times.idleMs === null) return;
    this.#noteProgress(performance.now());
    this.#firstDataMs ??= this.#progressMs;
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  #noteProgress(atMs: number): void {
    this.#progressMs = Math.max(this.#progressMs, atMs);
    this.#hasNewProgress = true;
  }

  #set(delayMs: number, why: string): ReturnType<typeof setTimeout> {
    return setTimeout(() => this.#expire(why), Math.min(LONGEST_TIMER_MS, delayMs));
  }

  #expire(why: string): void {
    const { idleMs, cutoffMs } = this.times;
    if (!this.#hasNewProgress || idleMs === null) {
      this.controller.abort(new Error(why));
      return;
    }
    this.wasCutOff = cutoffMs < this.#progressMs + idleMs;
    const leftMs = Math.min(this.#progressMs + idleMs, cutoffMs) - performance.now();
    const next = this.wasCutOff
      ? 'the timeout ended during the transfer; raise it, or leave it unset'
      : `the transfer stalled for ${Math.round(idleMs)} ms`;
    this.#hasNewProgress = false;
    if (leftMs > 0) this.#timer = this.#set(leftMs, next);
    else this.#expire(next);
  }
}
