/**
 * Counts keys and bytes under the prefixes that have quotas. At startup and after a large delete, the existing keys are
 * counted in small background steps. The usage is unknown until that count completes.
 */
import type { Engine } from '../engine.ts';
import type { Draft } from '../execute/draft.ts';
import { keyAfter, overlap } from '../key-range.ts';
import { appliedRowKey, decodeApplied } from '../rows/meta.ts';
import { currentRange, keyOfCurrent } from '../rows/row-keys.ts';
import { decodeCurrent } from '../rows/row-values.ts';
import type { WriteBuffer } from '../rows/write-buffer.ts';
import type { PrefixLimit } from '../types.ts';
import { CountedPrefix } from './counted-prefix.ts';

/** The byte limit of one step. Each key is read with up to 1 KiB of its value. */
const STEP_BYTES = 1 << 20;

export class PrefixUsage {
  /** Sorted by prefix. */
  #prefixes: readonly CountedPrefix[] = [];

  constructor(limits: readonly PrefixLimit[], timeMs: number) {
    this.setLimits(limits, timeMs);
  }

  get prefixes(): readonly CountedPrefix[] {
    return this.#prefixes;
  }

  setLimits(limits: readonly PrefixLimit[], timeMs: number): void {
    this.#prefixes = limits.map((limit) => {
      const known = this.prefixOf(limit.prefix.toString('latin1'));
      if (known === null || !known.limit.prefix.equals(limit.prefix)) return new CountedPrefix(limit, timeMs);
      known.setLimit(limit, timeMs);
      return known;
    });
  }

  /** The prefix with a quota that contains the key. */
  prefixOf(keyText: string): CountedPrefix | null {
    let [first, end] = [0, this.#prefixes.length];
    while (first < end) {
      const middle = (first + end) >> 1;
      if (this.#prefixes[middle]!.span.from <= keyText) first = middle + 1;
      else end = middle;
    }
    const nearest = this.#prefixes[first - 1];
    return nearest !== undefined && keyText.startsWith(nearest.span.from) ? nearest : null;
  }

  /** Records an applied batch. Call when the batch becomes visible to readers. */
  changed({ events, tombstonedRanges }: Draft, timeMs: number): void {
    if (this.#prefixes.length === 0) return;
    for (const event of events) this.prefixOf(event.keyText)?.changed(event, timeMs);
    for (const tombstoned of tombstonedRanges)
      for (const prefix of this.#prefixes) if (overlap(prefix.range, tombstoned)) prefix.forget();
  }

  /**
   * Counts up to `maxRows` more keys, and returns true if more remain. Calls must not overlap. Do not call this while a
   * large delete is still removing its keys (rows/range-tombstones.ts).
   */
  async countStep(engine: Engine, writeBuffer: Pick<WriteBuffer, 'write'>, maxRows: number): Promise<boolean> {
    const prefix = this.#prefixes.find(({ usage }) => usage === null);
    const page = prefix?.beginPage() ?? null;
    if (prefix === undefined || page === null) return false;
    // Write buffered changes, so that the snapshot includes them. `page` collects the changes made after that.
    await writeBuffer.write();
    const snapshot = engine.snapshot();
    try {
      const { revision } = decodeApplied((await snapshot.get(appliedRowKey))!);
      const rows = await snapshot.scan(currentRange(page.keys), { limit: maxRows, maxBytes: STEP_BYTES });
      const versions = rows.map(({ key, value }) => decodeCurrent(keyOfCurrent(key), value));
      const last = versions.at(-1);
      prefix.endPage(page, revision, versions, last === undefined ? null : keyAfter(last.key));
    } finally {
      await snapshot.close();
    }
    return true;
  }
}
