/**
 * Fills the range cache in background steps: with as much of the store as fits, and with each range that misses twice.
 * A lock that has a new name each time thus costs no fill.
 *
 * A fill is wasted if ranges evict each other. A token bucket therefore limits these fills to a small part of the work
 * of the reads that missed.
 */

import type { AppliedBatch } from '../../engine/applied-batch.ts';
import type { Version } from '../../engine/layout/row-values.ts';
import { loadValues } from '../../engine/sources/row-source.ts';
import type { ReadView, StoreView } from '../../engine/store-view.ts';
import { type TextSpan, textSpan } from '../../keys/text-span.ts';
import type { Keys } from '../../keys/types.ts';
import { pageOf, readPage, type VersionPage } from '../fill.ts';
import { hashText } from '../text-hash.ts';
import { cachedBytes, MAX_CACHED_VALUE_BYTES } from './leaf.ts';
import type { Eviction, RangeCache } from './range-cache.ts';
import { StoreSize } from './store-size.ts';

const STEP_BYTES = 1 << 20;
const MAX_MISSES = 4096;
const MAX_QUEUED = 256;
/** Ranges with longer bounds are not queued. */
const MAX_BOUNDS_BYTES = 4096;
/** A range that takes more of the budget would evict itself. */
const MAX_RANGE_SHARE = 0.75;
/** A round trip to the engine costs about as much as loading this many bytes. */
const TRIP_BYTES = 8 << 10;
/** The part of a miss's cost that refills the bucket. */
const REFILL_SHARE = 1 / 32;
/** After an overflow, the store is loaded again once the demand has dropped to this part of what it was. */
const RELOAD_DEMAND = 0.9;
/** A store that may not fit fills this part of the budget, or of what the last eviction has kept. */
const PARTIAL_SHARE = 0.9;
/** Covers the spare capacity and the objects of leaves, which `cachedBytes` does not count. */
const NEEDED_RATIO = 1.3;

/** What a read has seen of a range. */
export type Sample = { readonly keyCount: number; readonly bytes: number };

type Load = { span: TextSpan; leftBytes: number };

export class RangeLoader {
  readonly #ranges: RangeCache;
  /** Hashes of ranges. A collision only loads a range early. */
  readonly #misses = new Set<number>();
  readonly #queue: Load[] = [];
  readonly #size: StoreSize;
  #keyCount: number;
  #spentBytes = 0;
  #notedEviction: Eviction | null = null;
  /**
   * A store that seems to fit can still overflow, because leaves have spare capacity. This is its size at that time,
   * as a part of the budget. It keeps the same data from being loaded and evicted forever.
   */
  #overflowDemand: number | null = null;

  constructor(ranges: RangeCache, keyCount: number) {
    this.#ranges = ranges;
    this.#keyCount = keyCount;
    this.#size = new StoreSize(keyCount);
  }

  /** A budget that holds the whole store, or null until the store is loaded or measured. */
  get neededBytes(): number | null {
    if (this.#ranges.keyCount === this.#keyCount) return this.#ranges.sizeBytes;
    const bytes = this.#size.estimatedBytes;
    if (bytes === null) return null;
    // Leaves can have more overhead than the ratio assumes. An overflow proves that this budget is too small.
    const hasStopped = this.#overflowDemand !== null && !this.#hasFreeSpace;
    return Math.ceil(Math.max(NEEDED_RATIO * bytes, hasStopped ? this.#ranges.maxBytes / RELOAD_DEMAND : 0));
  }

  /** Call after the batch has updated the cache. */
  applied(batch: AppliedBatch): void {
    this.#keyCount = batch.meta.applied.keyCount;
    this.#size.applied(batch);
    this.#noteOverflow();
  }

  /**
   * Call after a read of the newest versions of a range. Returns false if the range is too large to cache.
   *
   * @param read the versions that the read has returned
   */
  missed(keys: Keys, keyCount: number, read: Sample): boolean {
    if (keys.rangeEnd === null || keys.key.length + keys.rangeEnd.length > MAX_BOUNDS_BYTES) return false;
    const { maxBytes } = this.#ranges;
    const bytes = keyCount * (read.keyCount === 0 ? cachedBytes(keys.key.length, 0) : read.bytes / read.keyCount);
    if (bytes >= MAX_RANGE_SHARE * maxBytes) return false;
    const span = textSpan(keys);
    if (this.#ranges.firstGapIn(span) === null) return true;
    this.#spentBytes = Math.max(0, this.#spentBytes - REFILL_SHARE * (TRIP_BYTES + read.bytes));
    const hash = hashText(span.to ?? '', hashText(span.from, 0));
    const isAffordable = this.#spentBytes + bytes <= maxBytes && this.#queue.length < MAX_QUEUED;
    if (isAffordable && this.#misses.has(hash)) {
      if (!this.#queue.some((load) => load.span.to === span.to && load.span.from === span.from))
        this.#queue.push({ span, leftBytes: MAX_RANGE_SHARE * maxBytes });
      this.#misses.delete(hash);
    } else {
      if (this.#misses.size >= MAX_MISSES) this.#misses.clear();
      this.#misses.add(hash);
    }
    return true;
  }

  /** Loads up to `maxRows` keys, and returns true if more may remain. Calls must not overlap. */
  async step(readView: ReadView, maxRows: number): Promise<boolean> {
    const load = this.#queue[0];
    if (load === undefined) return this.#loadStore(readView, maxRows);
    const isAffordable = load.leftBytes > 0 && this.#spentBytes < this.#ranges.maxBytes;
    const gap = isAffordable ? this.#ranges.firstGapIn(load.span) : null;
    const filled = gap && (await this.#fill(readView, gap, maxRows, true));
    if (filled === null || filled.to === load.span.to) this.#queue.shift();
    else {
      load.span = { from: filled.to!, to: load.span.to };
      load.leftBytes -= filled.bytes;
    }
    if (filled !== null) this.#spentBytes += TRIP_BYTES + filled.bytes;
    return true;
  }

  async #loadStore(readView: ReadView, maxRows: number): Promise<boolean> {
    const { maxBytes, isPinned } = this.#ranges;
    const gap = maxBytes === 0 || isPinned ? null : this.#ranges.firstGap();
    if (gap === null) return false;
    this.#noteOverflow();
    if (this.#overflowDemand !== null && this.#size.bytes / maxBytes < RELOAD_DEMAND * this.#overflowDemand)
      this.#overflowDemand = null;
    const fits = this.#overflowDemand === null && this.#size.bytes < maxBytes;
    if (!fits && !this.#hasFreeSpace) return this.#size.step(readView, maxBytes, maxRows);
    return (await this.#fill(readView, gap, maxRows, false)) !== null;
  }

  /** False after an eviction, however much that has freed. The same keys would otherwise be loaded and evicted forever. */
  get #hasFreeSpace(): boolean {
    const { sizeBytes, maxBytes, lastEviction } = this.#ranges;
    return sizeBytes < PARTIAL_SHARE * (lastEviction?.maxBytes === maxBytes ? lastEviction.keptBytes : maxBytes);
  }

  #noteOverflow(): void {
    const eviction = this.#ranges.lastEviction;
    if (eviction === null || eviction === this.#notedEviction) return;
    this.#notedEviction = eviction;
    if (this.#size.bytes < eviction.maxBytes) this.#overflowDemand = this.#size.bytes / eviction.maxBytes;
  }

  /** Loads the start of a gap. Returns where it has stopped, or null if the cache has refused the result. */
  async #fill(
    readView: ReadView,
    gap: TextSpan,
    maxRows: number,
    isListed: boolean,
  ): Promise<{ readonly to: string | null; readonly bytes: number } | null> {
    const page = await this.#ranges.fill(readView, gap, (view) => readStep(view, gap, maxRows), isListed);
    return page && { to: page.to, bytes: sampleOf(page.versions).bytes };
  }
}

export function sampleOf(versions: readonly Version[], earlier: Sample = { keyCount: 0, bytes: 0 }): Sample {
  let { bytes } = earlier;
  for (const { key, valueBytes } of versions) bytes += cachedBytes(key.length, valueBytes);
  return { keyCount: earlier.keyCount + versions.length, bytes };
}

/** The first versions of a range, with the values that a leaf keeps. Empty only if the range is. */
async function readStep(view: StoreView, gap: TextSpan, maxRows: number): Promise<VersionPage> {
  const versions: Version[] = [];
  let bytes = 0;
  for (const version of (await readPage(view, gap, maxRows)).versions) {
    versions.push(version);
    bytes += cachedBytes(version.key.length, version.valueBytes);
    if (bytes >= STEP_BYTES) break;
  }
  const isKept = ({ valueBytes }: Version): boolean => valueBytes <= MAX_CACHED_VALUE_BYTES;
  const values = await loadValues(view.reader, versions.filter(isKept));
  let next = 0;
  const loaded = versions.map((version) => (isKept(version) ? { ...version, value: values[next++]! } : version));
  return pageOf(gap, loaded);
}
