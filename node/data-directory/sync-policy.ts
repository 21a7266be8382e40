/**
 * Decides whether the main thread blocks while the sync thread writes (sync-thread.ts). On a fast disk, blocking is
 * cheaper than being woken through the event loop. But a slow disk must not delay heartbeats. Blocking time above an
 * allowance therefore accumulates as a debt. When the debt exceeds a threshold, writes are asynchronous until it is
 * repaid.
 */

/** The average time for which a write may block the main thread. */
const ALLOWED_MS = 1;
/** The debt that is tolerated in a burst, because the cause may be a busy CPU and not the disk. */
const BURST_MS = 10;
/** The approximate cost of completing a write asynchronously. Each such write repays this much debt. */
const HANDOVER_MS = 0.05;
/** Caps the debt. A longer stall is not the disk's fault: the virtual machine was paused, possibly for hours. */
const MAX_DEBT_MS = 5_000;

export class SyncPolicy {
  /** The debt: blocking time above the allowance that has not been repaid. */
  #debtMs = 0;
  #isRepaying = false;

  /** Whether the next write blocks the main thread. Call it once per write. */
  shouldBlockNext(): boolean {
    if (!this.#isRepaying) return true;
    this.#debtMs -= HANDOVER_MS;
    this.#isRepaying = this.#debtMs > 0;
    return false;
  }

  /** Records how long a write and its fsync blocked the main thread. */
  recordBlocking(ms: number): void {
    this.#debtMs = Math.min(MAX_DEBT_MS, Math.max(0, this.#debtMs + ms - ALLOWED_MS));
    if (this.#debtMs > BURST_MS) this.#isRepaying = true;
  }
}
