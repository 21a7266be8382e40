/** Detects that a watch was without a connection for so long that it may have missed a rollback of the cluster. */
import { type Instant, readClocks } from '../instant.ts';

/** Longer than a failover from a hung member, which takes up to 10 seconds from its last heartbeat. */
const LONG_GAP_MS = 15_000;

export class GapDetector {
  #lastContact = readClocks();
  #lastGapEnd: Instant | null = null;

  /** Records that data has arrived from a member. */
  recordContact(): void {
    if (isLongAgo(this.#lastContact)) this.#lastGapEnd = readClocks();
    this.#lastContact = readClocks();
  }

  /**
   * A gap that has just ended counts too: after a pause, a process first receives the buffered data of a connection
   * that broke long ago.
   */
  get hasRecentGap(): boolean {
    return isLongAgo(this.#lastContact) || (this.#lastGapEnd !== null && !isLongAgo(this.#lastGapEnd));
  }
}

function isLongAgo({ monotonicAtMs, wallAtMs }: Instant): boolean {
  return Math.max(performance.now() - monotonicAtMs, Date.now() - wallAtMs) >= LONG_GAP_MS;
}
