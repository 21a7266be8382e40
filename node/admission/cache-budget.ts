/**
 * Decides how much memory the store's range cache may take. The cache yields to clients and to the log: under memory
 * pressure it shrinks, until it keeps only enough for small ranges, such as those of locks.
 */
import { backoffMs } from '../../platform/runtime/backoff.ts';
import type { Shrink } from './memory-pressure.ts';

/** A member cannot see its pod's request or its neighbors, so it takes a large share only if `--cache-size` is set. */
export const CACHE_SHARE = { byDefault: 1 / 8, atMost: 1 / 2 } as const;
const MIN_BYTES = 4 << 20;
/** The upper bound limits the time that returning the memory to the system blocks the event loop. */
const STEP = { share: 1 / 4, minBytes: 8 << 20, maxBytes: 64 << 20 };
/**
 * How long the cache stays small after the pressure has ended. Free memory cannot decide that, because resident memory
 * includes garbage that nothing collects until the next pressure.
 */
const HOLD = { minMs: 60_000, maxMs: 3_600_000 };
/** Pressure this soon after the cache has grown suggests that the cache caused it, and doubles the next hold. */
const RELAPSE_MS = 600_000;

export class CacheBudget {
  readonly #share: number;
  #limitBytes = 0;
  #episodes = 0;
  #growsAtMs = Number.NEGATIVE_INFINITY;
  /** The budget until `#growsAtMs`. */
  #shrunkBytes = Number.POSITIVE_INFINITY;

  /** @param share the part of the memory limit that the cache may take */
  constructor(share: number) {
    this.#share = share;
  }

  /**
   * Returns the current budget.
   *
   * @param limitBytes the memory limit of the process
   */
  update(limitBytes: number, isUnderPressure: boolean, nowMs: number): number {
    if (limitBytes > this.#limitBytes) this.#growsAtMs = Number.NEGATIVE_INFINITY;
    this.#limitBytes = limitBytes;
    if (nowMs >= this.#growsAtMs) this.#shrunkBytes = Number.POSITIVE_INFINITY;
    else if (isUnderPressure) this.#hold(nowMs);
    return Math.min(Math.floor(limitBytes * this.#share), this.#shrunkBytes);
  }

  /**
   * Lowers the budget, and returns false if it is already at its minimum.
   *
   * @param cacheBytes the memory that the cache has now
   */
  shrink(how: Shrink, cacheBytes: number, nowMs: number): boolean {
    if (this.#shrunkBytes === MIN_BYTES) return false;
    const bytes = Math.min(cacheBytes, this.#shrunkBytes);
    const stepBytes = Math.min(STEP.maxBytes, Math.max(STEP.minBytes, Math.ceil(STEP.share * bytes)));
    this.#shrunkBytes = how === 'Drop' ? MIN_BYTES : Math.max(MIN_BYTES, bytes - stepBytes);
    this.#hold(nowMs);
    return true;
  }

  #hold(nowMs: number): void {
    const grownMs = nowMs - this.#growsAtMs;
    if (grownMs >= 0) this.#episodes = grownMs < RELAPSE_MS ? this.#episodes + 1 : 1;
    this.#growsAtMs = nowMs + backoffMs(HOLD, this.#episodes);
  }
}
