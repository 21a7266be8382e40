/**
 * Time-based auto-compaction on the leader. It samples the revision periodically and compacts history older than the
 * retention.
 */

/** The number of samples per retention period, which determines how precisely the age of history is known. */
const SAMPLES_PER_RETENTION = 10;

export class AutoCompactor {
  readonly #retentionMs: number;
  #samples: { readonly atMs: number; readonly revision: number }[] = [];

  /** @param retentionMs how long history is kept; 0 disables auto-compaction */
  constructor(retentionMs: number) {
    this.#retentionMs = retentionMs;
  }

  /**
   * Returns the revision to compact at, or null. A new leader starts without samples, so a leader change can only delay
   * compaction.
   */
  tick(nowMs: number, revision: number, compactedRevision: number): number | null {
    if (this.#retentionMs === 0) return null;
    const last = this.#samples.at(-1);
    if (last !== undefined && nowMs - last.atMs < this.#retentionMs / SAMPLES_PER_RETENTION) return null;
    this.#samples.push({ atMs: nowMs, revision });
    let target: number | null = null;
    while ((this.#samples[0]?.atMs ?? nowMs) <= nowMs - this.#retentionMs)
      target = this.#samples.shift()?.revision ?? null;
    return target !== null && target > compactedRevision ? target : null;
  }
}
