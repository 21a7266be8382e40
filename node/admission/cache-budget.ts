/**
 * Decides how much memory the store's range cache may take. The cache yields to clients and to the log: under memory
 * pressure, it keeps only enough for small ranges, such as those of locks.
 */
import { backoffMs } from '../../platform/runtime/backoff.ts';

const LIMIT_SHARE = 1 / 8;
const BYTES_UNDER_PRESSURE = 4 << 20;
/**
 * How long the cache stays small after the pressure has ended. Free memory cannot decide that, because resident memory
 * includes garbage that nothing collects until the next pressure.
 */
const HOLD = { minMs: 60_000, maxMs: 3_600_000 };
/** Pressure this soon after the cache has grown suggests that the cache caused it, and doubles the next hold. */
const RELAPSE_MS = 600_000;

export class CacheBudget {
  #limitBytes = 0;
  #episodes = 0;
  #growsAtMs = Number.NEGATIVE_INFINITY;

  /**
   * Returns the current budget.
   *
   * @param limitBytes the memory limit of the process
   */
  update(limitBytes: number, isUnderPressure: boolean, nowMs: number): number {
    if (limitBytes > this.#limitBytes) this.#growsAtMs = Number.NEGATIVE_INFINITY;
    this.#limitBytes = limitBytes;
    if (isUnderPressure) {
      const grownMs = nowMs - this.#growsAtMs;
      if (grownMs >= 0) this.#episodes = grownMs < RELAPSE_MS ? this.#episodes + 1 : 1;
      this.#growsAtMs = nowMs + backoffMs(HOLD, this.#episodes);
    }
    const bytes = Math.floor(limitBytes * LIMIT_SHARE);
    return nowMs < this.#growsAtMs ? Math.min(bytes, BYTES_UNDER_PRESSURE) : bytes;
  }
}
