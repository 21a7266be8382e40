/**
 * Decides whether small writes and their fsyncs run on the main thread. On a fast disk, the round trip to a worker
 * thread costs more than the write, especially when the CPU is busy. But a slow disk must not delay heartbeats. So
 * excess blocking time accumulates as a debt. Above a threshold, writes move to worker threads until the debt is
 * repaid.
 */

/** The average time for which a write may block the main thread. */
const ALLOWED_MS = 1;
/** The debt that is tolerated in a burst, because the cause may be a busy CPU and not the disk. */
const BURST_MS = 10;
/** The approximate cost of handing a write to a worker thread. Each such write repays this much debt. */
const HANDOVER_MS = 0.05;
/** Caps the debt. A longer stall is not the disk's fault: the virtual machine was paused, possibly for hours. */
const MAX_OWED_MS = 5_000;

export class SyncPolicy {
  /** The debt: blocking time above the allowance that has not been repaid. */
  #owedMs = 0;
  #isPayingBack = false;

  /** Whether the next write runs on the main thread. Call it once per write. */
  takesNextHere(): boolean {
    if (!this.#isPayingBack) return true;
    this.#owedMs -= HANDOVER_MS;
    this.#isPayingBack = this.#owedMs > 0;
    return false;
  }

  /** Records how long a write and its fsync blocked the main thread. */
  tookHere(ms: number): void {
    this.#owedMs = Math.min(MAX_OWED_MS, Math.max(0, this.#owedMs + ms - ALLOWED_MS));
    if (this.#owedMs > BURST_MS) this.#isPayingBack = true;
  }
}
