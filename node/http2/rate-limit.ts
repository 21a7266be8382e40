/** A token bucket rate limiter, with a burst size and a rate per second. */

export class RateLimit {
  readonly #burst: number;
  readonly #perMs: number;
  #left: number;
  #updatedMs: number;

  constructor(burst: number, perSecond: number, nowMs: number) {
    this.#burst = burst;
    this.#perMs = perSecond / 1000;
    this.#left = burst;
    this.#updatedMs = nowMs;
  }

  /** Counts events, and returns false if they exceed the limit. Reads the clock only when the tokens run out. */
  spend(now: () => number, count = 1): boolean {
    if (this.#left < count) {
      const nowMs = now();
      this.earn((nowMs - this.#updatedMs) * this.#perMs);
      this.#updatedMs = nowMs;
    }
    this.#left -= count;
    return this.#left >= 0;
  }

  earn(count: number): void {
    this.#left = Math.min(this.#burst, this.#left + count);
  }
}
