/**
 * What a command reads: a view of the store, and the keys and ranges that are loaded from it. A read-only transaction and a
 * prescan need nothing else. A batch of entries adds its changes (write-batch.ts).
 */

import { invariant } from '../../commands/errors.ts';
import type { Lease, Prescan } from '../../commands/types.ts';
import type { AppliedEvent } from '../../engine/applied-batch.ts';
import type { BlockCounts } from '../../engine/block-counts.ts';
import type { Listing } from '../../engine/concurrent-scans.ts';
import type { EngineReader } from '../../engine/engine.ts';
import type { Meta } from '../../engine/layout/meta.ts';
import type { Version } from '../../engine/layout/row-values.ts';
import { LeaseChanges } from '../../engine/leases/lease-changes.ts';
import { listedPages, withListing } from '../../engine/sources/listed-source.ts';
import { type ChangedKey, loadValues, type RowSource } from '../../engine/sources/row-source.ts';
import type { StoreView } from '../../engine/store-view.ts';
import type { Thresholds } from '../../engine/thresholds.ts';
import type { Keys, LeaseId } from '../../keys/types.ts';
import { LargestItem } from '../../memory/largest-item.ts';
import { ReadAhead } from './read-ahead.ts';
import { SizeBounds } from './size-bounds.ts';

/** The state before the first command. */
export type BaseState = {
  readonly meta: Meta;
  readonly leases: ReadonlyMap<LeaseId, Lease>;
  readonly blocks: { readonly counts: BlockCounts };
  readonly largestItem: LargestItem;
  readonly thresholds: Thresholds;
  /** Returns a view of this state. Opening it writes the buffered changes, which most batches never need. */
  readonly view: () => Promise<StoreView>;
};

export type LoadedKey = {
  readonly key: Buffer;
  readonly keyText: string;
  version: Version | null;
  readonly wasStored: boolean;
  isChanged: boolean;
};

const ITEMS_PER_SLICE = 16_384;
/** Passing this many versions or events in memory takes about as long as one operation. */
const ITEMS_PER_OPERATION = 4;
const BYTES_PER_OPERATION = 1024;

export class ReadSet {
  readonly thresholds: Thresholds;
  readonly view: () => Promise<StoreView>;
  readonly bounds: SizeBounds;
  readonly readAhead: ReadAhead = new ReadAhead(this);
  readonly leases: LeaseChanges;
  /** The events that the view does not have. */
  readonly events: AppliedEvent[] = [];
  revision: number;
  compactedRevision: number;
  /** The prescan of the current command, if it has one. */
  prescan: Prescan | null = null;
  protected readonly keys: Map<string, LoadedKey> = new Map();
  protected loadedBytes = 0;
  /** An integer, because a first fraction would change the hidden class, and deoptimize all code that applies entries. */
  #itemCount = 0;

  constructor({ meta, leases, blocks, largestItem, thresholds, view }: BaseState) {
    this.thresholds = thresholds;
    this.view = view;
    this.bounds = new SizeBounds(blocks, largestItem, this);
    this.leases = new LeaseChanges(leases);
    this.revision = meta.applied.revision;
    this.compactedRevision = meta.applied.compactedRevision;
  }

  /** Returns true if it is time to call `yieldTurn`. */
  countOperation(weight = 1): boolean {
    return this.countItems(weight * ITEMS_PER_OPERATION);
  }

  /** Like `countOperation`, for a pass over items in memory. Thousands of operations can pass the same items. */
  countItems(count: number): boolean {
    this.#itemCount += count;
    if (this.#itemCount < ITEMS_PER_SLICE) return false;
    this.#itemCount = 0;
    return true;
  }

  /** Like `countItems`, for a read that may also encode the values. */
  countListed(listing: Listing<Version> | undefined): boolean {
    const items = listing?.items ?? [];
    const bytes = items.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0);
    return this.countOperation(items.length + Math.ceil(bytes / BYTES_PER_OPERATION));
  }

  async yieldTurn(): Promise<void> {
    await (await this.view()).reader.yieldTurn();
  }

  isLoaded(keyText: string): boolean {
    return this.keys.has(keyText);
  }

  /** Loads the stored versions of `keys`, so that `version` can return them. */
  async load(keys: readonly Buffer[]): Promise<void> {
    const absent = keys.filter((key) => !this.keys.has(keyTextOf(key)));
    if (absent.length === 0) return;
    const versions = await (await this.view()).newest(absent);
    for (const [n, key] of absent.entries()) this.remember(key, keyTextOf(key), versions[n]!);
  }

  /** Records a version that is known to be the newest. */
  remember(key: Buffer, keyText: string, version: Version | null): void {
    this.keys.set(keyText, { key, keyText, version, wasStored: version !== null, isChanged: false });
  }

  /** Loads the large values, which are stored only with the key's event in history. The keys must already be loaded. */
  async loadValues(keys: readonly Buffer[], reader?: EngineReader): Promise<void> {
    const entries = new Set(keys.map((key) => this.loaded(keyTextOf(key))));
    const absent = [...entries].filter(({ version }) => version?.value === null);
    if (absent.length === 0) return;
    const values = await loadValues(
      reader ?? (await this.view()).reader,
      absent.map(({ version }) => version!),
    );
    absent.forEach((entry, n) => {
      entry.version = { ...entry.version!, value: values[n]! };
      this.loadedBytes += values[n]!.length;
    });
  }

  forEachWithoutValue(visit: (keyText: string, version: Version) => void): void {
    this.keys.forEach(({ version }, keyText) => {
      if (version?.value === null) visit(keyText, version);
    });
  }

  /** The newest version of a loaded key. */
  version(key: Buffer): Version | null {
    return this.loaded(keyTextOf(key)).version;
  }

  /**
   * The row source for a range read at a revision. Revision 0 is the newest and includes the current command's writes.
   *
   * @param keys the only range that the caller may read. This keeps the cost independent of the size of the batch.
   */
  async source(revision: number, keys: Keys): Promise<RowSource> {
    const view = await this.view();
    const listing = this.readAhead.listing(revision, keys);
    if (this.countListed(listing)) await this.yieldTurn();
    if (revision === 0) return this.newestIn(view, keys);
    const events = this.events.map(({ event }) => event);
    return withListing(view.at(revision, events), listing);
  }

  /** The newest versions of a range, in key order. Unlike `source`, this opens no view if they were read ahead. */
  async *newestPages(keys: Keys, pageRows: number): AsyncGenerator<Version[]> {
    const stored = this.listed(keys);
    if (stored === null) return yield* (await this.source(0, keys)).pages(keys, { descending: false, pageRows });
    if (this.countItems(stored.length)) await this.yieldTurn();
    yield* listedPages(stored, this.changedIn(keys), false);
  }

  /** All versions of a range before the first command, if they were read ahead and `changedIn` has all changes since. */
  listed(keys: Keys): readonly Version[] | null {
    return this.readAhead.versions(keys);
  }

  /** The keys of a range that differ from the view, in order. */
  changedIn(_keys: Keys): readonly ChangedKey[] {
    return [];
  }

  protected newestIn(view: StoreView, keys: Keys): RowSource {
    return withListing(view.current(), this.readAhead.listing(0, keys));
  }

  protected loaded(keyText: string): LoadedKey {
    const entry = this.keys.get(keyText);
    invariant(entry !== undefined, 'a key is used that was not loaded');
    return entry;
  }
}

/** For a client's read. The view's largest item is unknown, so every result is measured. */
export function readSetOn(view: StoreView, leases: BaseState['leases'], thresholds: Thresholds): ReadSet {
  const largestItem = new LargestItem();
  return new ReadSet({ meta: view.meta, leases, blocks: view, largestItem, thresholds, view: async () => view });
}

export function keyTextOf(key: Buffer): string {
  return key.toString('latin1');
}
