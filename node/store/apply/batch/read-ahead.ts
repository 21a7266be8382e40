/**
 * Reads the small ranges of some commands concurrently, before the commands execute. Each round trip to the engine
 * waits for an iteration of the event loop, so executing must not make one per operation. The versions are those of the
 * state before the first command, and any other read goes to the engine, so reading ahead cannot change a result.
 */

import type { Range } from '../../commands/types.ts';
import { isUnread, type Listing, rowBytesFor, type Scan, scanConcurrently } from '../../engine/concurrent-scans.ts';
import type { Version } from '../../engine/layout/row-values.ts';
import { type RowSource, valuesInHistory } from '../../engine/sources/row-source.ts';
import { HISTORY_READS } from '../../engine/sources/trails.ts';
import type { StoreView } from '../../engine/store-view.ts';
import type { Thresholds } from '../../engine/thresholds.ts';
import { rangeAfter } from '../../keys/key-range.ts';
import type { Keys } from '../../keys/types.ts';
import { unreadable } from '../../read/readable.ts';
import { orderOf, selectInOrder, sortAndSelect } from '../../read/selection.ts';
import type { SizeBounds } from './size-bounds.ts';

export type RangeRead = { readonly range: Range; readonly needs: 'FirstKey' | 'Keys' | 'Values' };

/** The state before the first command. */
export type ReadAheadBase = {
  readonly bounds: SizeBounds;
  readonly thresholds: Thresholds;
  readonly revision: number;
  readonly compactedRevision: number;
  view(): Promise<StoreView>;
};

/** All newest versions of a range, or null if memory does not have them or they are too many. */
export type CachedVersions = (keys: Keys, maxKeys: number) => readonly Version[] | null;

/** A longer range fills its own round trips. */
const MAX_RANGE_KEYS = 1000;
/** More than one, because earlier commands may delete the first keys. */
const FIRST_KEYS = 8;
const MAX_PAGE_BYTES = 1 << 20;
/** A cached key is copied, so a longer one counts as several items. */
const KEY_BYTES_PER_ITEM = 1024;
/** Further values are loaded when they are used. */
export const MAX_VALUE_BYTES: number = 4 << 20;
const MAX_SELECTED_VERSIONS = 50_000;
const VALUES_PER_TRIP = 2048;
/** The reads of single keys at past revisions that share a round trip. Each loads a whole event. */
const PAST_TRIP = { keys: 128, bytes: 8 << 20, keysOfUnknownSize: HISTORY_READS / 2 };
const VERSION_OVERHEAD_BYTES = 256;
/** A read at a past revision loads whole events, up to this many for each version of its smallest page. */
const EVENTS_PER_PAST_VERSION = 8;

export class ReadAhead {
  readonly #base: ReadAheadBase;
  readonly #listings = new Map<string, Listing<Version>>();

  constructor(base: ReadAheadBase) {
    this.#base = base;
  }

  /** The stored versions of exactly this range, if it was planned. Revision 0 is the state before the first command. */
  listing(revision: number, keys: Keys): Listing<Version> | undefined {
    return this.#listings.size === 0 ? undefined : this.#listings.get(nameOf(revision, keys));
  }

  /** All stored versions of a range, or null if they were not read ahead. */
  versions(keys: Keys): readonly Version[] | null {
    const listing = this.listing(0, keys);
    return listing?.isComplete ? listing.items : null;
  }

  /** Whether a planned range did not fit in the budget. */
  hasSkipped({ range }: RangeRead): boolean {
    const listing = this.listing(range.revision, range);
    return listing !== undefined && isUnread(listing);
  }

  /** Call once, before the first command executes. Earlier reads have priority. */
  async fetch(reads: readonly RangeRead[], cached: CachedVersions = () => null): Promise<void> {
    // A batch ends once it holds `maxHeldEvents`, and comparisons add none.
    let maxItems = 2 * this.#base.thresholds.maxHeldEvents;
    const wanted = new Map<string, { readonly range: Range; readonly maxKeys: number }>();
    const pastKeys = new Map<string, Range>();
    for (const read of reads) {
      const { range } = read;
      const name = nameOf(range.revision, range);
      if (this.#listings.has(name)) continue;
      if (range.rangeEnd === null && range.revision !== 0) {
        if (unreadable(range.revision, this.#base) === null && pastKeys.size < maxItems) pastKeys.set(name, range);
        continue;
      }
      const items = range.revision === 0 && maxItems > 0 ? cached(range, MAX_RANGE_KEYS) : null;
      if (items !== null) {
        this.#listings.set(name, { items, isComplete: true });
        for (const { key } of items) maxItems -= Math.ceil(key.length / KEY_BYTES_PER_ITEM);
        continue;
      }
      const maxKeys = this.#keysToRead(read);
      if (maxKeys > (wanted.get(name)?.maxKeys ?? 0)) wanted.set(name, { range, maxKeys });
    }
    if (pastKeys.size > 0) await this.#fetchPastKeys([...pastKeys]);
    if (wanted.size > 0) {
      const view = await this.#base.view();
      const scans = [...wanted.values()].map(({ range, maxKeys }) => this.#scanOf(view, range, maxKeys));
      const listings = await scanConcurrently(scans, { maxItems, bytesOf, retain: view.reader.retain });
      for (const [n, name] of [...wanted.keys()].entries()) this.#listings.set(name, listings[n]!);
    }
    await this.#loadValues(reads.filter(({ needs }) => needs === 'Values').map(({ range }) => range));
  }

  /** Single keys need no iterators, so they share their round trips. */
  async #fetchPastKeys(reads: readonly (readonly [name: string, range: Range])[]): Promise<void> {
    const view = await this.#base.view();
    const oldest = reads.reduce((least, [, { revision }]) => Math.min(least, revision), this.#base.revision);
    const keysPerTrip = pastKeysPerTrip(this.#base.bounds.mostItemBytes(oldest));
    let heldBytes = 0;
    for (let start = 0; start < reads.length && heldBytes < MAX_VALUE_BYTES; start += keysPerTrip) {
      const some = reads.slice(start, start + keysPerTrip);
      for (const [n, version] of (await view.pastVersions(some.map(([, range]) => range))).entries()) {
        if (heldBytes >= MAX_VALUE_BYTES) break;
        this.#listings.set(some[n]![0], { items: version === null ? [] : [version], isComplete: true });
        const bytes = version === null ? 0 : bytesOf(version);
        heldBytes += bytes;
        view.reader.retain?.(bytes);
      }
    }
  }

  #keysToRead({ range, needs }: RangeRead): number {
    const base = this.#base;
    if (unreadable(range.revision, base) !== null || !Number.isFinite(this.#itemBytes(range))) return 0;
    if (needs === 'FirstKey') return FIRST_KEYS;
    return base.bounds.fewestKeys(range) > MAX_RANGE_KEYS ? FIRST_KEYS : MAX_RANGE_KEYS;
  }

  #itemBytes({ revision }: Range): number {
    const { bounds } = this.#base;
    const rowBytes = rowBytesFor(bounds.mostKeyBytes(1));
    return revision === 0 ? rowBytes : Math.max(rowBytes, EVENTS_PER_PAST_VERSION * bounds.mostItemBytes(revision));
  }

  #scanOf(view: StoreView, range: Range, maxItems: number): Scan<Version> {
    const source = range.revision === 0 ? view.current() : view.at(range.revision);
    return {
      maxItems,
      itemBytes: this.#itemBytes(range),
      page: (after, limit) => firstVersions(source, after === undefined ? range : rangeAfter(range, after.key), limit),
    };
  }

  /** Loads the large values that the reads are likely to select. They are stored only in history. */
  async #loadValues(ranges: readonly Range[]): Promise<void> {
    const absent = new Set<Version>();
    let bytes = 0;
    // Thousands of reads can select from the same range, and nothing here yields.
    let leftVersions = MAX_SELECTED_VERSIONS;
    for (const range of ranges) {
      const items = this.listing(range.revision, range)?.items ?? [];
      leftVersions -= items.length;
      if (bytes > MAX_VALUE_BYTES || leftVersions < 0) break;
      if (items.every(({ value }) => value !== null)) continue;
      for (const version of selectedBy(range, items)) {
        if (version.value !== null || absent.has(version)) continue;
        bytes += version.valueBytes;
        if (bytes <= MAX_VALUE_BYTES) absent.add(version);
      }
    }
    if (absent.size === 0) return;
    const { reader } = await this.#base.view();
    const loaded = new Map<Version, Version>();
    for (const versions = [...absent]; versions.length > 0;) {
      const some = versions.splice(0, VALUES_PER_TRIP);
      reader.retain?.(some.reduce((sum, { valueBytes }) => sum + valueBytes, 0));
      const values = await valuesInHistory(reader, some);
      for (const [n, version] of some.entries()) loaded.set(version, { ...version, value: values[n]! });
    }
    for (const [name, { items, isComplete }] of this.#listings)
      this.#listings.set(name, { items: items.map((version) => loaded.get(version) ?? version), isComplete });
  }
}

function pastKeysPerTrip(mostItemBytes: number): number {
  if (!Number.isFinite(mostItemBytes)) return PAST_TRIP.keysOfUnknownSize;
  return Math.min(PAST_TRIP.keys, Math.ceil(PAST_TRIP.bytes / mostItemBytes));
}

async function firstVersions(source: RowSource, keys: Keys, limit: number): Promise<Listing<Version>> {
  const items: Version[] = [];
  let bytes = 0;
  for await (const page of source.pages(keys, { descending: false, pageRows: limit })) {
    items.push(...page);
    for (const version of page) bytes += bytesOf(version);
    if (keys.rangeEnd !== null && (items.length >= limit || bytes >= MAX_PAGE_BYTES))
      return { items, isComplete: false };
  }
  return { items, isComplete: true };
}

function selectedBy(range: Range, versions: readonly Version[]): readonly Version[] {
  if (range.sort === null) return selectInOrder(versions, range).selected;
  return range.sort.target === 'Value' ? versions : sortAndSelect(versions, range, orderOf(range.sort)).selected;
}

function bytesOf({ key, value }: Version): number {
  return VERSION_OVERHEAD_BYTES + key.length + (value?.length ?? 0);
}

function nameOf(revision: number, { key, rangeEnd }: Keys): string {
  return `${revision} ${rangeEnd?.length ?? -1} ${key.toString('latin1')}${rangeEnd?.toString('latin1') ?? ''}`;
}
