/**
 * Decides whether small writes are made and synced on the main thread. To hand one to another thread and to be woken by
 * its answer costs more than a fast disk takes, above all on a busy processor; but a slow disk must not hold up heartbeats.
 * So the disk is trusted until it has taken too long in sum, and tried again once that is paid back.
 */

/** How long a write may hold up the main thread on average. */
const ALLOWED_MS = 1;
/** How much more it may take in a short time: perhaps the processor was busy, not the disk. */
const BURST_MS = 10;
/**
 * About what it costs to hand a write to another thread. That is how much each of its writes pays back of the time for which
 * the disk has held up the main thread.
 */
const HANDOVER_MS = 0.05;
/** More than this is not the disk's: a virtual machine was paused, and perhaps for hours. */
const MAX_OWED_MS = 5_000;

export class SyncPolicy {
  /** For how much longer than allowed the main thread was held up, and not paid back. */
  #owedMs = 0;
  #isPayingBack = false;

  /** Whether the main thread makes the next write. To be asked once for each write. */
  takesNextHere(): boolean {
    if (!this.#isPayingBack) return true;
    this.#owedMs -= HANDOVER_MS;
    this.#isPayingBack = this.#owedMs > 0;
    return false;
  }

  /** Notes how long a write and its sync have held up the main thread. */
  tookHere(ms: number): void {
    this.#owedMs = Math.min(MAX_OWED_MS, Math.max(0, this.#owedMs + ms - ALLOWED_MS));
    if (this.#owedMs > BURST_MS) this.#isPayingBack = true;
  }
}
