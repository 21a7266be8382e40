/** Detects that a watch was without a connection for so long that it may have missed a rollback of the cluster. */

/** Longer than a failover from a hung member, which takes up to 10 seconds from its last heartbeat. */
const LONG_GAP_MS = 15_000;

/** The monotonic clock stops while the machine sleeps, and the wall clock can be set back, so both count. */
type Instant = { readonly monotonicMs: number; readonly wallMs: number };

export class GapDetector {
  #lastContact = now();
  #lastGapEnd: Instant | null = null;

  /** Records that data has arrived from a member. */
  recordContact(): void {
    if (isLongAgo(this.#lastContact)) this.#lastGapEnd = now();
    this.#lastContact = now();
  }

  /**
   * A gap that has just ended counts too: after a pause, a process first receives the buffered data of a connection
   * that broke long ago.
   */
  get hasRecentGap(): boolean {
    return isLongAgo(this.#lastContact) || (this.#lastGapEnd !== null && !isLongAgo(this.#lastGapEnd));
  }
}

function now(): Instant {
  return { monotonicMs: performance.now(), wallMs: Date.now() };
}

function isLongAgo({ monotonicMs, wallMs }: Instant): boolean {
  return Math.max(performance.now() - monotonicMs, Date.now() - wallMs) >= LONG_GAP_MS;
}
