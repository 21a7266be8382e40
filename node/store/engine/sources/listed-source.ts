/** Wraps a `RowSource`, to serve a range or its first keys from versions that were read ahead. */

import { includes, isEmpty, rangeAfter } from '../../keys/key-range.ts';
import type { Keys } from '../../keys/types.ts';
import type { Listing } from '../concurrent-scans.ts';
import type { EngineReader } from '../engine.ts';
import type { Version } from '../layout/row-values.ts';
import { overlay } from './overlay.ts';
import { type ChangedKey, type RowSource, within } from './row-source.ts';

type Order = Parameters<RowSource['pages']>[1];

/**
 * @param listing the stored versions of a range. The caller may read only that range.
 * @param changed the changes that `source` overlays on the stored versions
 */
export function withListing(
  source: RowSource,
  listing: Listing<Version> | undefined,
  changed: readonly ChangedKey[] = [],
): RowSource {
  return listing === undefined ? source : new ListedSource(source, listing, changed);
}

/** The versions of a range whose stored versions are all in `stored`. */
export function listedPages(
  stored: readonly Version[],
  changed: readonly ChangedKey[],
  descending: boolean,
): AsyncIterable<Version[]> {
  async function* pages(): AsyncGenerator<Version[]> {
    if (stored.length > 0) yield descending ? stored.toReversed() : [...stored];
  }
  return overlay(pages(), changed, descending);
}

class ListedSource implements RowSource {
  readonly reader: EngineReader;
  readonly #source: RowSource;
  readonly #listing: Listing<Version>;
  readonly #changed: readonly ChangedKey[];

  constructor(source: RowSource, listing: Listing<Version>, changed: readonly ChangedKey[]) {
    this.reader = source.reader;
    this.#source = source;
    this.#listing = listing;
    this.#changed = changed;
  }

  async *pages(keys: Keys, order: Order): AsyncGenerator<Version[]> {
    const { items, isComplete } = this.#listing;
    if (isComplete) return yield* listedPages(within(items, keys), within(this.#changed, keys), order.descending);
    const last = items.at(-1)?.key;
    if (last === undefined || order.descending || !includes(keys, last)) return yield* this.#source.pages(keys, order);
    const rest = rangeAfter(keys, last);
    const start = { key: keys.key, rangeEnd: rest.key };
    yield* listedPages(within(items, start), within(this.#changed, start), false);
    if (!isEmpty(rest)) yield* this.#source.pages(rest, order);
  }

  async count(keys: Keys): Promise<number> {
    if (!this.#listing.isComplete) return this.#source.count(keys);
    let count = 0;
    for await (const page of this.pages(keys, { descending: false, pageRows: 0 })) count += page.length;
    return count;
  }
}
