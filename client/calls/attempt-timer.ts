/** Aborts one attempt of a call when it has made no progress for too long. */

import { readClocks } from '../instant.ts';
import { startTimer } from '../wait.ts';
import type { AttemptLimits, AttemptReport } from './call-budget.ts';

/** A member ends an idempotent upload after a minute without a poll. */
const LONGEST_QUIET_MS = 15_000;

export class AttemptTimer {
  readonly limits: AttemptLimits;
  readonly controller: AbortController = new AbortController();
  /** Like a listener on the controller's signal, which is expensive to create. */
  onAbort: ((reason: unknown) => void) | null = null;
  #wasCutOff = false;
  #timer: ReturnType<typeof setTimeout>;
  readonly #startedAt = readClocks();
  #progressAtMs = this.#startedAt.monotonicAtMs;
  #hasNewProgress = false;
  #firstDataAtMs: number | null = null;
  /** How long the member has been receiving the upload. Null until it reports that. */
  #uploadMs: number | null = null;
  /** The last time that the endpoint responded without knowing the upload. */
  #unseenAtMs = Number.NEGATIVE_INFINITY;

  constructor(limits: AttemptLimits) {
    this.limits = limits;
    this.#timer = this.#set(limits.timeoutMs, `no response within ${Math.round(limits.timeoutMs)} ms`);
  }

  /** Whether it is time to ask for progress, so that even a late report arrives before the timeout. */
  get isQuiet(): boolean {
    return performance.now() - this.#progressAtMs >= Math.min(this.limits.timeoutMs / 4, LONGEST_QUIET_MS);
  }

  report(): AttemptReport {
    const endedAtMs = performance.now();
    const downloadMs = this.#firstDataAtMs === null ? 0 : this.#progressAtMs - this.#firstDataAtMs;
    const isResponding = endedAtMs - this.#unseenAtMs < this.limits.timeoutMs / 2;
    return {
      startedAt: this.#startedAt,
      endedAtMs,
      transferMs: (this.#uploadMs ?? 0) + downloadMs,
      wasCutOff: this.#wasCutOff,
      hasExpiredUnseen: this.controller.signal.aborted && this.#uploadMs === null && isResponding,
    };
  }

  /** Records that the member last received a part of the request `idleMs` ago. */
  noteUpload(idleMs: number): void {
    this.#noteProgress(performance.now() - idleMs);
    this.#uploadMs = this.#progressAtMs - this.#startedAt.monotonicAtMs;
  }

  /** Records that the endpoint responds, but does not know the upload. */
  noteUnseenUpload(): void {
    this.#unseenAtMs = performance.now();
    const elapsedMs = this.#unseenAtMs - this.#startedAt.monotonicAtMs;
    if (this.#uploadMs === null && elapsedMs <= this.limits.graceMs) this.#noteProgress(this.#unseenAtMs);
  }

  /** Records the arrival of a part of the response. */
  noteData(): void {
    if (this.limits.idleMs === null) return;
    this.#noteProgress(performance.now());
    this.#firstDataAtMs ??= this.#progressAtMs;
  }

  abort(reason: unknown): void {
    this.controller.abort(reason);
    this.onAbort?.(reason);
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  #noteProgress(atMs: number): void {
    this.#progressAtMs = Math.max(this.#progressAtMs, atMs);
    this.#hasNewProgress = true;
  }

  #set(delayMs: number, why: string): ReturnType<typeof setTimeout> {
    return startTimer(delayMs, () => this.#expire(why));
  }

  #expire(why: string): void {
    const { idleMs, cutoffAtMs } = this.limits;
    if (!this.#hasNewProgress || idleMs === null) {
      this.abort(new Error(why));
      return;
    }
    this.#wasCutOff = cutoffAtMs < this.#progressAtMs + idleMs;
    const leftMs = Math.min(this.#progressAtMs + idleMs, cutoffAtMs) - performance.now();
    const next = this.#wasCutOff
      ? 'the timeout ended during the transfer; raise it, or leave it unset'
      : `the transfer stalled for ${Math.round(idleMs)} ms`;
    this.#hasNewProgress = false;
    if (leftMs > 0) this.#timer = this.#set(leftMs, next);
    else this.#expire(next);
  }
}
