/** Auto-compaction on the leader, which keeps either a period of history or a number of revisions. */

export type CompactionPolicy =
  | { readonly kind: 'Off' }
  | { readonly kind: 'Periodic'; readonly retentionMs: number; readonly intervalMs: number }
  | { readonly kind: 'Revision'; readonly revisions: number; readonly intervalMs: number };

export class AutoCompactor {
  readonly #policy: CompactionPolicy;
  #dueAtMs = Number.NEGATIVE_INFINITY;
  /** The revision at each interval of the retention period, oldest first. */
  readonly #samples: { readonly atMs: number; readonly revision: number }[] = [];

  constructor(policy: CompactionPolicy) {
    this.#policy = policy;
  }

  /**
   * Returns the revision to compact at, or null. A new leader first waits for a whole retention period or interval, so
   * a leader change can only delay compaction.
   */
  tick(nowMs: number, revision: number, compactedRevision: number): number | null {
    const policy = this.#policy;
    if (policy.kind === 'Off' || nowMs < this.#dueAtMs) return null;
    const isFirst = this.#dueAtMs === Number.NEGATIVE_INFINITY;
    this.#dueAtMs = nowMs + policy.intervalMs;
    let target = 0;
    if (policy.kind === 'Periodic') {
      this.#samples.push({ atMs: nowMs, revision });
      while (this.#samples[0]!.atMs <= nowMs - policy.retentionMs) target = this.#samples.shift()!.revision;
    } else if (!isFirst) target = revision - policy.revisions;
    return target > Math.max(compactedRevision, 0) ? target : null;
  }
}
