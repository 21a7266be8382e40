/**
 * Auto-compaction keeps either a period of history or a number of revisions. Every member keeps the schedule, so that a
 * new leader continues it.
 */

import type { RecordedTime } from '../../store/engine/index.ts';
import type { CompactionPolicy } from '../api/options.ts';

type Sample = { readonly atMs: number; readonly revision: number };

export class AutoCompactor {
  readonly #policy: CompactionPolicy;
  #dueAtMs = Number.NEGATIVE_INFINITY;
  /** The revision at each interval of the retention period, oldest first. */
  #samples: Sample[] = [];
  #target = 0;

  constructor(policy: CompactionPolicy) {
    this.#policy = policy;
  }

  /**
   * Adds the times from before this member's start, so that restarts cannot prevent compaction. Leader time stands still
   * between leaders, so it never overstates a revision's age.
   *
   * @param timeMs the leader time of the last applied entry
   */
  async recall(times: AsyncIterable<RecordedTime>, timeMs: number, nowMs: number): Promise<void> {
    const policy = this.#policy;
    if (policy.kind !== 'Periodic') return;
    const newestByInterval = new Map<number, Sample>();
    for await (const time of times) {
      const ageMs = timeMs - time.timeMs;
      if (ageMs < 0) continue;
      const intervalsLeft = Math.max(0, Math.ceil((policy.retentionMs - ageMs) / policy.intervalMs));
      newestByInterval.set(intervalsLeft, { atMs: nowMs - ageMs, revision: time.revision });
    }
    this.#samples = [...newestByInterval.values(), ...this.#samples].sort((a, b) => a.atMs - b.atMs);
    this.#expireSamples(nowMs - policy.retentionMs);
  }

  tick(nowMs: number, revision: number): void {
    const policy = this.#policy;
    if (policy.kind === 'Off' || nowMs < this.#dueAtMs) return;
    const isFirst = this.#dueAtMs === Number.NEGATIVE_INFINITY;
    this.#dueAtMs = nowMs + policy.intervalMs;
    if (policy.kind === 'Periodic') {
      this.#samples.push({ atMs: nowMs, revision });
      this.#expireSamples(nowMs - policy.retentionMs);
    } else if (!isFirst) this.#target = revision - policy.revisions;
  }

  /** Returns the revision that the leader should compact at, once, or null. */
  takeTarget(compactedRevision: number): number | null {
    const target = this.#target;
    this.#target = 0;
    return target > Math.max(compactedRevision, 0) ? target : null;
  }

  #expireSamples(throughMs: number): void {
    while (this.#samples.length > 0 && this.#samples[0]!.atMs <= throughMs) {
      this.#target = Math.max(this.#target, this.#samples.shift()!.revision);
    }
  }
}
