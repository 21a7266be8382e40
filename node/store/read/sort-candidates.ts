/**
 * The versions that can still be in the result of a sorted read. This is a merge sort that drops everything beyond the
 * read's limits, so its memory follows the result and not the range. A small result never leaves the first buffer.
 */

import type { Range } from '../commands/types.ts';
import type { EngineReader } from '../engine/engine.ts';
import { appliedRowKey, decodeApplied } from '../engine/layout/meta.ts';
import { MAX_KEPT_VALUE_BYTES, type Version } from '../engine/layout/row-values.ts';
import { loadValues } from '../engine/sources/row-source.ts';
import { pagesOf } from './encoded-pages.ts';
import { PageBudget } from './page-budget.ts';
import { type Order, orderOf, sortAndSelect } from './selection.ts';
import { SortedRun } from './sorted-run.ts';

const BUFFER_BYTES = 1 << 20;
/** The memory of a version and its two buffers, without their contents. */
const VERSION_OVERHEAD_BYTES = 512;

export class SortCandidates {
  readonly #reader: EngineReader;
  readonly #range: Range;
  readonly #order: Order;
  /** Oldest first. Each is more than twice as large as the next. */
  readonly #runs: SortedRun[] = [];
  #buffer: Version[] = [];
  /** The earliest version that is known to be beyond the limits. */
  #cutoff: Version | null = null;
  #reservedBytes = 0;

  constructor(reader: EngineReader, range: Range, sort: NonNullable<Range['sort']>) {
    this.#reader = reader;
    this.#range = range;
    this.#order = orderOf(sort);
  }

  get hasDropped(): boolean {
    return this.#cutoff !== null;
  }

  /** Versions must arrive in key order. Ties stay in that order, so that every member returns the same result. */
  async add(versions: readonly Version[]): Promise<void> {
    for (const slice of this.#isByValue ? pagesOf(versions, ({ valueBytes }) => valueBytes) : [versions]) {
      for (const version of await this.#comparable(slice)) {
        if (this.#cutoff === null || this.#order(version, this.#cutoff) < 0) this.#buffer.push(version);
      }
      if (heldBytes(this.#buffer) >= BUFFER_BYTES) {
        this.#sortBuffer();
        if (heldBytes(this.#buffer) >= BUFFER_BYTES / 2) await this.#spill();
      }
      this.#reserve();
    }
  }

  /** Yields the result in order. Call once, after the last `add`. */
  async *pages(): AsyncGenerator<Version[]> {
    this.#sortBuffer();
    if (this.#runs.length === 0) yield this.#buffer.splice(0);
    else {
      await this.#spill();
      while (this.#runs.length > 1) await this.#mergeLastRuns();
      for (const run = this.#runs[0]!; run.sizeBytes > 0; this.#reserve()) {
        await this.#reader.yieldTurn();
        yield run.takePage();
      }
    }
    this.#reserve();
  }

  get #isByValue(): boolean {
    return this.#range.sort?.target === 'Value';
  }

  async #comparable(versions: readonly Version[]): Promise<readonly Version[]> {
    if (!this.#isByValue) return versions;
    const values = await loadValues(this.#reader, versions);
    return versions.map((version, n) => ({ ...version, value: values[n]! }));
  }

  #sortBuffer(): void {
    const { selected, next } = sortAndSelect(this.#buffer, this.#range, this.#order);
    this.#buffer = selected;
    if (next !== undefined) this.#dropFrom(next);
  }

  #dropFrom(version: Version): void {
    if (this.#cutoff === null || this.#order(version, this.#cutoff) < 0) this.#cutoff = version;
  }

  async #spill(): Promise<void> {
    const runs = this.#runs;
    const run = await this.#newRun();
    for (const version of this.#buffer) run.add(version);
    run.endPage();
    this.#buffer = [];
    runs.push(run);
    while (runs.length > 1 && runs.at(-2)!.sizeBytes <= 2 * runs.at(-1)!.sizeBytes) await this.#mergeLastRuns();
  }

  /** A run keeps the small values that the result needs, and those of the batch in progress, which history lacks. */
  async #newRun(): Promise<SortedRun> {
    const { revision } = decodeApplied((await this.#reader.get(appliedRowKey))!);
    const { keysOnly } = this.#range;
    return new SortedRun(
      ({ modRevision, valueBytes }) => modRevision > revision || (!keysOnly && valueBytes <= MAX_KEPT_VALUE_BYTES),
    );
  }

  async #mergeLastRuns(): Promise<void> {
    const merged = await this.#newRun();
    const [earlierRun, laterRun] = this.#runs.splice(-2, 2, merged) as [SortedRun, SortedRun];
    const budget = new PageBudget(this.#range);
    let earlier: Version[] = [];
    let later: Version[] = [];
    for (;;) {
      if (earlier.length === 0 && earlierRun.sizeBytes > 0) earlier = await this.#takeReversed(earlierRun);
      if (later.length === 0 && laterRun.sizeBytes > 0) later = await this.#takeReversed(laterRun);
      const isLaterFirst =
        earlier.length === 0 || (later.length > 0 && this.#order(later.at(-1)!, earlier.at(-1)!) < 0);
      const version = (isLaterFirst ? later : earlier).pop();
      if (version === undefined) break;
      if (budget.isFull) {
        this.#dropFrom(version);
        break;
      }
      budget.take(version);
      merged.add(version);
    }
    merged.endPage();
  }

  async #takeReversed(run: SortedRun): Promise<Version[]> {
    await this.#reader.yieldTurn();
    return (await this.#comparable(run.takePage())).toReversed();
  }

  #reserve(): void {
    const before = this.#reservedBytes;
    this.#reservedBytes = this.#runs.reduce((bytes, run) => bytes + run.sizeBytes, heldBytes(this.#buffer));
    this.#reader.retain?.(this.#reservedBytes - before, 'result');
  }
}

function heldBytes(versions: readonly Version[]): number {
  return versions.reduce(
    (bytes, { key, value }) => bytes + VERSION_OVERHEAD_BYTES + key.length + (value?.length ?? 0),
    0,
  );
}
