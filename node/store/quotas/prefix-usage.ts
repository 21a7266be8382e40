/**
 * Counts keys and bytes below the prefixes that have limits. What is there at a start, or after a delete of more keys than are held in
 * memory, is read in small steps beside everything else; until that is done nobody knows the usage.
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

/** A row has up to a kilobyte of its value. */
const STEP_BYTES = 1 << 20;

export class PrefixUsage {
  /** In order. */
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

  /** The prefix with limits in which a key lies. */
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

  /** Notes everything that is applied. To be called in the moment in which readers see it. */
  changed({ events, tombstonedRanges }: Draft, timeMs: number): void {
    if (this.#prefixes.length === 0) return;
    for (const event of events) this.prefixOf(event.keyText)?.changed(event, timeMs);
    for (const tombstoned of tombstonedRanges)
      for (const prefix of this.#prefixes) if (overlap(prefix.range, tombstoned)) prefix.forget();
  }

  /**
   * Reads up to `maxRows` keys that are not counted yet. True when there is more to do. Called one at a time, and only while the
   * engine has no rows of keys that are gone.
   */
  async countStep(engine: Engine, writeBuffer: Pick<WriteBuffer, 'write'>, maxRows: number): Promise<boolean> {
    const prefix = this.#prefixes.find(({ usage }) => usage === null);
    const page = prefix?.beginPage() ?? null;
    if (prefix === undefined || page === null) return false;
    // What was applied before this moment is read from the engine, and the page knows what came after it.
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
