/**
 * A token bucket rate limiter for the operator's requests, so that neither a bug nor a burst of events floods the API
 * server. Requests are served in order: each one reserves the next available send time.
 */
export interface Rate {
  readonly perSecond: number;
  /** How many requests may be sent at once after a quiet period. */
  readonly burst: number;
}

export class Throttle {
  readonly #spacingMs: number;
  readonly #credit: number;
  /** When the bucket will be full again. Each request advances this time by the interval between two tokens. */
  #fullAtMs = Number.NEGATIVE_INFINITY;
  #heldUntilMs = Number.NEGATIVE_INFINITY;

  constructor({ perSecond, burst }: Rate) {
    this.#spacingMs = 1000 / perSecond;
    this.#credit = this.#spacingMs * (burst - 1);
  }

  /** Reserves the next available send time and returns the delay until then in milliseconds. */
  reserve(nowMs: number): number {
    const free = Math.max(this.#fullAtMs, nowMs);
    this.#fullAtMs = free + this.#spacingMs;
    return Math.max(0, free - this.#credit - nowMs, this.#heldUntilMs - nowMs);
  }

  /** Whether a request would have to wait now. */
  isEmpty(nowMs: number): boolean {
    return Math.max(this.#fullAtMs - this.#credit, this.#heldUntilMs) > nowMs;
  }

  /** Delays all requests until `untilMs`, to honor the `Retry-After` header of an overloaded API server. */
  hold(untilMs: number): void {
    this.#heldUntilMs = Math.max(this.#heldUntilMs, untilMs);
  }
}
