/**
 * Counts keys and bytes under the prefixes that have quotas. At startup and after a large delete, the existing keys are
 * counted in small background steps. The usage is unknown until that count completes.
 */

import type { PrefixQuota } from '../../commands/types.ts';
import type { AppliedBatch } from '../../engine/applied-batch.ts';
import type { ReadView } from '../../engine/store-view.ts';
import { partitionPoint } from '../../keys/partition-point.ts';
import { CountedPrefix } from './counted-prefix.ts';

export class PrefixUsage {
  /** Sorted by prefix. */
  #prefixes: readonly CountedPrefix[] = [];
  #limits: readonly PrefixQuota[] = [];

  constructor(limits: readonly PrefixQuota[], timeMs: number) {
    this.#setLimits(limits, timeMs);
  }

  get prefixes(): readonly CountedPrefix[] {
    return this.#prefixes;
  }

  #setLimits(limits: readonly PrefixQuota[], timeMs: number): void {
    this.#limits = limits;
    this.#prefixes = limits.map((limit) => {
      const known = this.prefixOf(limit.prefix.toString('latin1'));
      if (known === null || !known.limit.prefix.equals(limit.prefix)) return new CountedPrefix(limit, timeMs);
      known.setLimit(limit, timeMs);
      return known;
    });
  }

  /** The prefix with a quota that contains the key. */
  prefixOf(keyText: string): CountedPrefix | null {
    const nearest = this.#prefixes[partitionPoint(this.#prefixes, ({ span }) => span.from <= keyText) - 1];
    return nearest !== undefined && keyText.startsWith(nearest.span.from) ? nearest : null;
  }

  applied({ meta, events, unlisted }: AppliedBatch): void {
    const { timeMs } = meta.applied;
    if (meta.limits !== this.#limits) this.#setLimits(meta.limits, timeMs);
    if (this.#prefixes.length === 0) return;
    for (const event of events) this.prefixOf(event.keyText)?.changed(event, timeMs);
    if (unlisted === null) return;
    const { ranges } = unlisted;
    for (const prefix of this.#prefixes) if (ranges.overlaps(prefix.range)) prefix.forget();
  }

  /** Counts up to `maxRows` more keys, and returns true if more remain. Calls must not overlap. */
  async countStep(readView: ReadView, maxRows: number): Promise<boolean> {
    const prefix = this.#prefixes.find(({ usage }) => usage === null);
    if (prefix === undefined) return false;
    await prefix.countStep(readView, maxRows);
    return true;
  }
}
