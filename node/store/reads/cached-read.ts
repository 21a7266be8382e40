/**
 * Serves reads of the newest state synchronously from the caches, which engine-cache.ts lists. A null result means that
 * the engine must be read.
 */

import type { Found } from '../caches/range-cache.ts';
import { textSpan } from '../caches/text-span.ts';
import type { EngineCache } from '../engine-cache.ts';
import { coversAllKeys } from '../key-range.ts';
import type { Applied } from '../layout/meta.ts';
import { toKeyValue, type Version } from '../layout/row-values.ts';
import { partitionPoint } from '../partition-point.ts';
import type { Overlaid } from '../sources/overlay.ts';
import type { HeldPage, Keys, KeyValue, Range, RangeResult, Txn, TxnResult } from '../types.ts';
import { satisfies } from './compare.ts';
import { type EncodeItems, encodePage } from './encoded-pages.ts';
import { needsWholeRange, pointResult } from './range-read.ts';
import { MAX_REPEATED_KEYS } from './repeated-ranges.ts';
import { ITEM_OVERHEAD_BYTES, responseBytes } from './result-bytes.ts';
import { orderOf, type Selection, selectInOrder, selectionSteps, sortAndSelect } from './selection.ts';

/**
 * Bounds the time of a request's sorts and filters, which run without a pause. A paced read has waited for its turn,
 * whereas hundreds of unpaced ones can run in a row.
 */
const MAX_STEPS = { Unpaced: 2 * MAX_REPEATED_KEYS, Paced: 16 * MAX_REPEATED_KEYS };
/** The lists whose encoding is cached. A smaller one is cheap to encode, and a larger one would evict too many. */
const ENCODED_LIST_BYTES = { min: 8 << 10, max: 256 << 10 };
/** Large values are copied before their memory is reserved. A request that needs more reads the engine, in pages. */
const MAX_COPIED_BYTES = ENCODED_LIST_BYTES.max;

export type Pacing = 'Unpaced' | 'Paced';

/** The reads of one request. Use it within one synchronous step, in which the caches match `applied`. */
export class CachedRead {
  readonly #cache: EngineCache;
  readonly #applied: Applied;
  #leftBytes: number;
  #leftSteps: number;
  #copiedBytes = 0;

  /** @param maxBytes a larger response also returns null, because only the engine's read path computes the exact size */
  constructor(cache: EngineCache, applied: Applied, pacing: Pacing, maxBytes: number) {
    this.#cache = cache;
    this.#applied = applied;
    this.#leftBytes = maxBytes;
    this.#leftSteps = MAX_STEPS[pacing];
  }

  range(range: Range, encode?: EncodeItems): RangeResult | null {
    const { revision } = this.#applied;
    if (range.revision !== 0 && range.revision !== revision) return null;
    if (range.rangeEnd === null) return this.#point(range);
    if (range.countOnly) {
      const count = this.#count(range);
      return count === null ? null : { kind: 'Range', revision, items: [], count, more: false };
    }
    return needsWholeRange(range) ? this.wholeRange(range, [], encode) : this.#firstKeys(range, encode);
  }

  /**
   * Selects from the newest versions of a range that is cached as a whole.
   *
   * @param changed the keys of the range that the batch in progress has changed
   */
  wholeRange(range: Range, changed: readonly Overlaid<Version>[], encode?: EncodeItems): RangeResult | null {
    const found = range.sort?.target === 'Value' ? null : this.#find(range);
    if (found === null) return null;
    this.#leftSteps -= selectionSteps(range, found.end - found.start + changed.length);
    if (this.#leftSteps < 0) return null;
    const versions = found.versions.slice(found.start, found.end);
    for (const { key, row } of changed) {
      const at = partitionPoint(versions, (version) => version.key.compare(key) < 0);
      if (versions[at]?.key.equals(key)) versions.splice(at, 1);
      if (row !== null) versions.splice(at, 0, row);
    }
    return this.#result(range, select(range.countOnly ? [] : versions, range), versions.length, encode);
  }

  txn(txn: Txn): TxnResult | null {
    let succeeded = true;
    for (const compare of txn.compares) {
      const version = compare.rangeEnd === null ? this.#version(compare.key, compare.target === 'Value') : undefined;
      if (version === undefined) return null;
      succeeded &&= satisfies(compare, version);
    }
    const results: TxnResult['results'][number][] = [];
    for (const operation of succeeded ? txn.success : txn.failure) {
      if (operation.kind !== 'Txn' && operation.kind !== 'Range') return null;
      const result = operation.kind === 'Txn' ? this.txn(operation) : this.range(operation);
      if (result === null || this.#leftBytes < 0) return null;
      results.push(result);
    }
    return { kind: 'Txn', revision: this.#applied.revision, succeeded, results };
  }

  #point(range: Range): RangeResult | null {
    const version = this.#version(range.key, !range.keysOnly && !range.countOnly);
    if (version === undefined) return null;
    const result = pointResult(range, version, this.#applied.revision);
    this.#leftBytes -= responseBytes(result);
    return result;
  }

  /** Null: the key does not exist. Undefined: not cached. */
  #version(key: Buffer, needsValue: boolean): Version | null | undefined {
    const version = this.#cache.versions.get(key.toString('latin1'), key);
    if (!needsValue || version?.value !== null) return version;
    const value = this.#largeValue(version);
    return value === null ? undefined : { ...version, value };
  }

  #largeValue(version: Version): Buffer | null {
    this.#copiedBytes += version.valueBytes;
    return this.#copiedBytes > MAX_COPIED_BYTES ? null : this.#cache.largeValues.get(version);
  }

  #firstKeys(range: Range, encode: EncodeItems | undefined): RangeResult | null {
    const found = this.#find(range, range.limit === null ? undefined : range.limit + 1);
    if (found === null) return null;
    const selection = selectInOrder(found.versions.slice(found.start, found.end), range);
    const count = selection.next === undefined ? selection.selected.length : this.#count(range);
    return count === null ? null : this.#result(range, selection, count, encode);
  }

  #find(range: Keys, limit = Number.POSITIVE_INFINITY): Found | null {
    const { from, to } = textSpan(range);
    return this.#cache.versions.ranges.find(from, to, limit);
  }

  #count(range: Keys): number | null {
    if (coversAllKeys(range)) return this.#applied.keyCount;
    const found = this.#find(range);
    return found === null ? this.#cache.counts.get(range, this.#applied.revision) : found.end - found.start;
  }

  #result(
    range: Range,
    { selected, next }: Selection,
    count: number,
    encode: EncodeItems | undefined,
  ): RangeResult | null {
    let bytes = 0;
    for (const { key, valueBytes } of selected)
      bytes += ITEM_OVERHEAD_BYTES + key.length + (range.keysOnly ? 0 : valueBytes);
    this.#leftBytes -= bytes;
    if (this.#leftBytes < 0) return null;
    const { revision } = this.#applied;
    const more = next !== undefined;
    if (encode === undefined || bytes < ENCODED_LIST_BYTES.min || bytes > ENCODED_LIST_BYTES.max) {
      const items = this.#items(range, selected);
      return items && { kind: 'Range', revision, items, count, more };
    }
    const page = this.#cache.lists.get(range, selected, encode) ?? this.#encode(range, selected, encode);
    return page && { kind: 'Range', revision, items: [], encoded: [page], count, more };
  }

  #encode(range: Range, versions: readonly Version[], encode: EncodeItems): HeldPage | null {
    const items = this.#items(range, versions);
    if (items === null) return null;
    const page = encodePage(items, range.keysOnly ? 'Keys' : 'KeyValues', encode);
    this.#cache.lists.set(range, versions, encode, page);
    return page;
  }

  #items({ keysOnly }: Range, versions: readonly Version[]): KeyValue[] | null {
    const items: KeyValue[] = [];
    for (const version of versions) {
      const value = keysOnly ? null : (version.value ?? this.#largeValue(version));
      if (value === null && !keysOnly) return null;
      items.push(toKeyValue(version, value));
    }
    return items;
  }
}

/** @param versions in key order */
function select(versions: readonly Version[], range: Range): Selection {
  const { sort } = range;
  if (sort !== null && sort.target !== 'Key') return sortAndSelect(versions, range, orderOf(sort));
  return selectInOrder(sort?.descending ? versions.toReversed() : versions, range);
}
