/**
 * Measures gaps: intervals in which no write was acknowledged. A busy client machine also causes gaps, so each gap
 * records how long this process was stalled.
 */

/** An interval without an acknowledged write, as it appears in reports. */
export type Gap = {
  /** The end of the gap. */
  readonly time_ms: number;
  readonly gap_ms: number;
  /** How long this process was stalled during the gap. */
  readonly stalled_ms: number;
  /** The distinct member and network errors during the gap. */
  readonly errors: readonly string[];
};

/** The shortest gap that is reported. Shorter gaps are normal on a small machine. */
const REPORTED_GAP_MS = 50;
/**
 * A gap that is shorter than this and has no errors is attributed to a busy machine. The loss of a leader would have
 * caused errors.
 */
const SIGNIFICANT_GAP_MS = 250;
/** An ongoing gap is reported after this long, and again whenever its length doubles. */
const LASTING_GAP_MS = 1_000;
/** How often to call `poll`. */
export const POLL_INTERVAL_MS = 20;
const REPORTED_STALL_MS = 50;
/** Only the longest gaps are kept, because a slow disk causes thousands per hour. */
const KEPT_GAPS = 20;
const KEPT_ERRORS = 3;

/**
 * Formats the length of a gap.
 * @param gap the gap; null if no gap was long enough to report
 */
export function gapLength(gap: Pick<Gap, 'gap_ms'> | null): string {
  return gap === null ? `below ${REPORTED_GAP_MS} ms` : `${gap.gap_ms} ms`;
}

/** Whether the cluster, rather than the client machine, caused the gap. */
export function isSignificant({ gap_ms, stalled_ms, errors }: Gap): boolean {
  return errors.length > 0 || gap_ms - stalled_ms >= SIGNIFICANT_GAP_MS;
}

export class Gaps {
  #kept: Gap[] = [];
  /** When the previous gap ended. NaN before the first write, whose latency does not count as a gap. */
  #endedMs = Number.NaN;
  #polledMs = Number.NaN;
  #stalledMs = 0;
  #reportAfterMs = LASTING_GAP_MS;
  #reportedErrors = 0;
  readonly #errors = new Set<string>();

  /** The gaps that the cluster caused (see `isSignificant`), plus the longest gap of any cause. Longest first. */
  get longest(): readonly Gap[] {
    return this.#kept;
  }

  /**
   * Detects stalls of this process: a call that comes late adds its delay to the stall time.
   * @param nowMs the monotonic time, here and in the methods below
   */
  poll(nowMs: number): void {
    const lateMs = nowMs - this.#polledMs - POLL_INTERVAL_MS;
    if (lateMs >= REPORTED_STALL_MS) this.#stalledMs += Math.min(lateMs, nowMs - this.#endedMs);
    this.#polledMs = nowMs;
  }

  noteError(message: string): void {
    if (this.#errors.size < KEPT_ERRORS) this.#errors.add(message);
  }

  /**
   * Returns the ongoing gap if a report is due, with the errors that have not been reported yet.
   * @param timeMs the wall-clock time that corresponds to `nowMs`
   */
  lasting(nowMs: number, timeMs: number): Gap | null {
    const gap = this.#until(nowMs, timeMs);
    if (!(gap.gap_ms >= this.#reportAfterMs)) return null;
    this.#reportAfterMs = 2 * gap.gap_ms;
    const errors = gap.errors.slice(this.#reportedErrors);
    this.#reportedErrors = gap.errors.length;
    return { ...gap, errors };
  }

  /**
   * Call this when a write is acknowledged, and when the writers give up.
   * @param timeMs the wall-clock time that corresponds to `nowMs`
   * @returns the gap that ends now, if it is long enough to report
   */
  end(nowMs: number, timeMs: number): Gap | null {
    // After a stall, a response may be processed before the timer fires. Call `poll` here, so that the stall counts
    // toward this gap.
    this.poll(nowMs);
    const gap = this.#until(nowMs, timeMs);
    this.#endedMs = nowMs;
    this.#stalledMs = 0;
    this.#reportAfterMs = LASTING_GAP_MS;
    this.#reportedErrors = 0;
    this.#errors.clear();
    if (!(gap.gap_ms >= REPORTED_GAP_MS)) return null;
    this.#kept = [...this.#kept, gap]
      .sort((a, b) => b.gap_ms - a.gap_ms)
      .filter((one, place) => place === 0 || isSignificant(one))
      .slice(0, KEPT_GAPS);
    return gap;
  }

  #until(nowMs: number, timeMs: number): Gap {
    return {
      time_ms: timeMs,
      gap_ms: Math.round(nowMs - this.#endedMs),
      stalled_ms: Math.round(this.#stalledMs),
      errors: [...this.#errors],
    };
  }
}
