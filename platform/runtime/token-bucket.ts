/** A token bucket: limits the average rate while allowing short bursts. It starts full. */

export type Rate = {
  /** Infinity for no limit. */
  readonly perSecond: number;
  /** How many tokens may be taken at once after a quiet period. */
  readonly burst: number;
};

export class TokenBucket {
  readonly #rate: Rate;
  /** Negative while callers wait for the tokens that they have reserved. */
  #tokens: number;
  #refilledMs: number | null = null;
  #heldUntilMs = Number.NEGATIVE_INFINITY;

  constructor(rate: Rate) {
    this.#rate = rate;
    this.#tokens = rate.burst;
  }

  /** Takes tokens immediately, so that callers are served in order. Returns the milliseconds to wait before using them. */
  reserve(nowMs: number, count = 1): number {
    this.#refill(nowMs);
    this.#tokens -= count;
    const debtMs = this.#tokens < 0 ? (-this.#tokens * 1000) / this.#rate.perSecond : 0;
    return Math.max(debtMs, this.#heldUntilMs - nowMs);
  }

  /** Whether a caller would have to wait now. */
  isEmpty(nowMs: number): boolean {
    this.#refill(nowMs);
    return this.#tokens < 1 || this.#heldUntilMs > nowMs;
  }

  /** Adds tokens, up to the burst size. */
  earn(count: number): void {
    this.#tokens = Math.min(this.#rate.burst, this.#tokens + count);
  }

  /** Delays all callers until `untilMs`, for example to honor a `Retry-After` header. */
  hold(untilMs: number): void {
    this.#heldUntilMs = Math.max(this.#heldUntilMs, untilMs);
  }

  #refill(nowMs: number): void {
    const elapsedMs = nowMs - (this.#refilledMs ?? nowMs);
    if (elapsedMs > 0) this.earn((elapsedMs * this.#rate.perSecond) / 1000);
    this.#refilledMs = nowMs;
  }
}
