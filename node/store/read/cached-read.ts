/**
 * Serves reads of the newest state synchronously from the caches, which engine-cache.ts lists. A null result means that
 * the read needs the engine, or must be paced.
 */

import type { Pacer } from '../../admission/pacer.ts';
import { ITEM_OVERHEAD_BYTES, responseBytes } from '../commands/result-bytes.ts';
import type { HeldPage, Range, RangeResult, Txn, TxnResult } from '../commands/types.ts';
import type { Applied } from '../engine/layout/meta.ts';
import { toKeyValue, type Version } from '../engine/layout/row-values.ts';
import type { Overlaid } from '../engine/sources/overlay.ts';
import { coversAllKeys } from '../keys/key-range.ts';
import { partitionPoint } from '../keys/partition-point.ts';
import { textSpan } from '../keys/text-span.ts';
import type { Keys, KeyValue } from '../keys/types.ts';
import type { EngineCache } from '../memory/engine-cache.ts';
import type { FindLimits } from '../memory/ranges/range-cache.ts';
import { satisfies } from './compare.ts';
import { type EncodeItems, encodePage } from './encoded-pages.ts';
import { pointResult } from './range-read.ts';
import {
  isStreamable,
  needsWholeRange,
  orderOf,
  type Selection,
  selectInOrder,
  selectionSteps,
  sortAndSelect,
} from './selection.ts';

/**
 * Bounds the time of a request's sorts and filters, which run without a pause. A paced read has waited for its turn,
 * whereas hundreds of unpaced ones can run in a row.
 */
const MAX_STEPS = { Unpaced: 4096, Paced: 32_768 };
/** A count visits the leaves of up to some thousand keys. */
const COUNT_STEPS = 32;
/** A lookup copies the value, also if the response will not have it. */
const VALUE_BYTES_PER_STEP = 256;
/** Large values are copied before their memory is reserved. A request that needs more reads the engine. */
const MAX_COPIED_BYTES = 256 << 10;
/** A smaller list is cheap to encode, so its encoding is not cached. */
const MIN_ENCODED_BYTES = 8 << 10;

export type Pacing = 'Unpaced' | 'Paced';

/** The reads of one request. Use it within one synchronous step, in which the caches match `applied`. */
export class CachedRead {
  readonly #cache: EngineCache;
  readonly #applied: Applied;
  #leftBytes: number;
  #leftSteps: number;
  #copiedBytes = 0;
  #rows = 0;

  /** @param maxBytes a larger response also returns null, because only a paced read computes the exact size */
  constructor(cache: EngineCache, applied: Applied, pacing: Pacing, maxBytes: number) {
    this.#cache = cache;
    this.#applied = applied;
    this.#leftBytes = maxBytes;
    this.#leftSteps = MAX_STEPS[pacing];
  }

  /** Returns the result, and counts its rows as the request's load. The read that replaces a null counts its own. */
  charge<R>(request: Pacer | undefined, result: R): R {
    if (result !== null) request?.countUnpacedRows(this.#rows);
    return result;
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
    if (range.sort?.target === 'Value') return null;
    const selectsAll = range.limit === null && !range.countOnly && isStreamable(range);
    const limits = { maxKeys: this.#leftSteps, items: selectsAll ? this.#itemLimits(range) : undefined };
    const versions = this.#cache.ranges.find(textSpan(range), limits);
    if (versions === null) return null;
    this.#rows += versions.length;
    this.#leftSteps -= selectionSteps(range, versions.length + changed.length);
    if (this.#leftSteps < 0) return null;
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
    this.#rows += 1;
    const version = this.#cache.version(key.toString('latin1'), key, needsValue ? 'Request' : 'Metadata');
    if (!needsValue || version == null) return version;
    this.#leftSteps -= Math.floor(version.valueBytes / VALUE_BYTES_PER_STEP);
    if (this.#leftSteps < 0) return undefined;
    if (version.value !== null) return version;
    const value = this.#largeValue(version);
    return value === null ? undefined : { ...version, value };
  }

  #largeValue(version: Version): Buffer | null {
    this.#copiedBytes += version.valueBytes;
    return this.#copiedBytes > MAX_COPIED_BYTES ? null : this.#cache.largeValue(version);
  }

  #firstKeys(range: Range, encode: EncodeItems | undefined): RangeResult | null {
    const firstKeys = (range.limit ?? Number.POSITIVE_INFINITY) + 1;
    const versions = this.#cache.ranges.find(textSpan(range), { firstKeys, items: this.#itemLimits(range) });
    if (versions === null) return null;
    this.#rows += versions.length;
    const selection = selectInOrder(versions, range);
    const count = selection.next === undefined || range.skipsCount ? selection.selected.length : this.#count(range);
    return count === null ? null : this.#result(range, selection, count, encode);
  }

  /** Avoids decoding a list that is too large. */
  #itemLimits({ keysOnly }: Range): FindLimits['items'] {
    return { maxBytes: this.#leftBytes, keysOnly };
  }

  #count(range: Keys): number | null {
    if (coversAllKeys(range)) return this.#applied.keyCount;
    this.#leftSteps -= COUNT_STEPS;
    if (this.#leftSteps < 0) return null;
    return this.#cache.ranges.count(textSpan(range)) ?? this.#cache.counts.get(range, this.#applied.revision);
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
    if (encode === undefined || bytes < MIN_ENCODED_BYTES) {
      const items = itemsOf(range, selected);
      return items && { kind: 'Range', revision, items, count, more };
    }
    const page = this.#cache.lists.get(range, selected, encode) ?? this.#encode(range, selected, encode);
    return page && { kind: 'Range', revision, items: [], encoded: [page], count, more };
  }

  #encode(range: Range, versions: readonly Version[], encode: EncodeItems): HeldPage | null {
    const items = itemsOf(range, versions);
    if (items === null) return null;
    const page = encodePage(items, range.keysOnly ? 'Keys' : 'KeyValues', encode);
    this.#cache.lists.set(range, versions, encode, page);
    return page;
  }
}

/** Null if a value is too large to be cached. */
function itemsOf({ keysOnly }: Range, versions: readonly Version[]): KeyValue[] | null {
  if (!keysOnly && versions.some(({ value }) => value === null)) return null;
  return versions.map((version) => toKeyValue(version, keysOnly ? null : version.value));
}

/** @param versions in key order */
function select(versions: readonly Version[], range: Range): Selection {
  const { sort } = range;
  if (sort !== null && sort.target !== 'Key') return sortAndSelect(versions, range, orderOf(sort));
  return selectInOrder(sort?.descending ? versions.toReversed() : versions, range);
}
