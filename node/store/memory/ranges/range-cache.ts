/**
 * Holds the newest versions of key ranges in memory, as a sorted list of leaves (leaf.ts). A store that fits is held
 * whole, so its reads and writes never wait for the engine. Of a larger store, the cache keeps what fits, and prefers
 * the ranges that clients list (memory/ranges/range-loader.ts). The cache always matches the applied state, because the
 * store updates it when each batch becomes visible to readers.
 *
 * Keys are latin1 strings, which sort in byte order. A reader that holds leaves has a snapshot, because a change
 * replaces a held leaf with a copy. The replaced leaves are outside the budget, because no eviction could free them.
 */

import { invariant } from '../../commands/errors.ts';
import type { NewestVersion } from '../../engine/applied-batch.ts';
import { MAX_KEPT_VALUE_BYTES, type Version } from '../../engine/layout/row-values.ts';
import type { ReadView, StoreView } from '../../engine/store-view.ts';
import type { Thresholds } from '../../engine/thresholds.ts';
import type { KeyRanges } from '../../keys/key-ranges.ts';
import { keysOf, type TextSpan } from '../../keys/text-span.ts';
import { Fill, type KeyChange, type VersionPage } from '../fill.ts';
import { firstEndingAfter, HeldRange, partsOf } from './held-range.ts';
import { cachedBytes, Leaf, type LeafPart, type LeafSize, MAX_PACKED_VALUE_BYTES, sizeWith } from './leaf.ts';
import { LeafMemory } from './leaf-memory.ts';

/** A leaf splits at these sizes. They bound the time to copy it, the memory that a view pins, and one eviction. */
const MAX_LEAF_BYTES = { packed: 128 << 10, separate: 512 << 10 };
/** A fill leaves space for new keys. */
const FILLED_FULLNESS = 7 / 8;
const EMPTY: LeafSize = { count: 0, packedBytes: 0, separateBytes: 0 };
/** The leaves that keep their decoded versions, which take up to 3 MB outside the budget. */
const MAX_DECODED_LEAVES = 64;
/** A synchronous read decodes or counts at most this many versions. */
const MAX_FOUND_KEYS = 4096;
/** Limits the keys that one synchronous read copies. */
const DETACHED_KEYS = { maxBytes: 1 << 20, keysOnly: true };
/** A batch of small entries can read many keys. Beyond this size, it gets their versions without the larger values. */
const MAX_COPIED_BYTES_PER_BATCH = 8 << 20;
/** A fill is abandoned if the changes that it must replay exceed this size. */
const MAX_REPLAYED_BYTES = 8 << 20;
/** An eviction frees more than necessary, because it sorts all leaves. */
const EVICTION_TARGET = 0.95;
/** While readers pin more than this part of the budget, further lists read the engine. */
const MAX_PINNED_SHARE = 1 / 4;

/** The budget that was exceeded, and the size that remained. */
export type Eviction = { readonly maxBytes: number; readonly keptBytes: number };

/**
 * Determines which values a lookup copies. A request gets every cached value. The reads of a batch share
 * `MAX_COPIED_BYTES_PER_BATCH`. A reader of metadata gets only the small values that the engine's rows also have.
 */
export type Reader = 'Request' | 'Batch' | 'Metadata';

/** The limits of a synchronous read. */
export type FindLimits = {
  /** Returns only this many keys from the start of the range. */
  readonly firstKeys?: number;
  /** Returns null if there are more keys, or if their items are larger. */
  readonly maxKeys?: number;
  readonly items?: { readonly maxBytes: number; readonly keysOnly: boolean } | undefined;
};

export class RangeCache {
  readonly #fill = new Fill<KeyChange & NewestVersion>(MAX_REPLAYED_BYTES);
  readonly #leafKeys: number;
  readonly #maxPinnedBytes: number;
  readonly #memory = new LeafMemory();
  /** Oldest first. */
  readonly #decoded = new Set<Leaf>();
  /** Sorted by key, without overlaps. */
  #leaves: Leaf[] = [];
  /** No gap starts before this key, or nowhere if it is null. It only guides fills. */
  #coveredTo: string | null = '';
  #maxBytes: number;
  #revision: number;
  #sizeBytes = 0;
  #keyCount = 0;
  #readCount = 0;
  #copiedBytes = 0;
  #lastEviction: Eviction | null = null;

  constructor(
    limits: Pick<Thresholds, 'rangeCacheBytes' | 'leafKeys' | 'maxPinnedBytes'>,
    applied: { readonly revision: number; readonly keyCount: number },
  ) {
    this.#maxBytes = limits.rangeCacheBytes;
    this.#leafKeys = limits.leafKeys;
    this.#maxPinnedBytes = limits.maxPinnedBytes;
    this.#revision = applied.revision;
    this.#memory.resize(this.#maxBytes);
    if (applied.keyCount === 0) this.#insert({ from: '', to: null }, [], [], false);
  }

  get maxBytes(): number {
    return this.#maxBytes;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** The memory that only readers still hold. */
  get pinnedBytes(): number {
    return this.#memory.bytes - this.#sizeBytes;
  }

  /** Whether readers pin so much that neither lists nor a fill of the whole store may add to it. */
  get isPinned(): boolean {
    return this.pinnedBytes > Math.min(MAX_PINNED_SHARE * this.#maxBytes, this.#maxPinnedBytes / 2);
  }

  get keyCount(): number {
    return this.#keyCount;
  }

  get lastEviction(): Eviction | null {
    return this.#lastEviction;
  }

  resize(maxBytes: number): void {
    this.#maxBytes = maxBytes;
    this.#memory.resize(maxBytes);
    this.#evictIfFull();
  }

  /**
   * The newest version of a key, null if it does not exist, or undefined if it is not cached. Only a request's version
   * can pin a leaf.
   */
  get(keyText: string, key: Buffer, reader: Reader): Version | null | undefined {
    const leaf = this.#leaves[this.#indexOf(keyText)];
    if (leaf === undefined) return undefined;
    const n = leaf.positionOf(keyText);
    if (!leaf.hasAt(n, keyText)) return null;
    if (reader === 'Batch') return this.#detachForBatch(leaf, n, key);
    return reader === 'Request' ? leaf.forResponseAt(n, key) : leaf.detachedAt(n, key, MAX_KEPT_VALUE_BYTES);
  }

  /** The versions of a range, or null unless they are cached and within the limits. They pin their leaves. */
  find(span: TextSpan, limits: FindLimits = {}): Version[] | null {
    const parts = this.#partsWithin(span, limits);
    if (parts === null) return null;
    const versions: Version[] = [];
    for (const { leaf, start, end } of parts) {
      this.#decoded.add(leaf);
      for (let n = start; n < end; n += 1) versions.push(leaf.decodedAt(n));
    }
    for (const oldest of this.#decoded) {
      if (this.#decoded.size <= MAX_DECODED_LEAVES) break;
      this.#forgetDecoded(oldest);
    }
    return versions;
  }

  /** Like `find`, for a batch, which may keep the versions for long. */
  findDetached(span: TextSpan, maxKeys: number): Version[] | null {
    const parts = this.#partsWithin(span, { maxKeys, items: DETACHED_KEYS });
    if (parts === null) return null;
    const versions: Version[] = [];
    for (const { leaf, start, end } of parts)
      for (let n = start; n < end; n += 1)
        versions.push(this.#detachForBatch(leaf, n, Buffer.from(leaf.keyTextAt(n), 'latin1')));
    return versions;
  }

  /** The number of keys in a range, or null unless they are cached and few. count-cache.ts serves larger ranges. */
  count(span: TextSpan): number | null {
    return this.#partsWithin(span, {})?.reduce((count, { start, end }) => count + end - start, 0) ?? null;
  }

  /** A snapshot of a range or of its first keys, or null if the engine must serve them. The caller must release it. */
  hold(span: TextSpan, firstKeys?: number): HeldRange | null {
    if (this.isPinned) return null;
    const parts = this.#read(span, firstKeys);
    return parts && new HeldRange(parts);
  }

  /** The first part of a range that no leaf covers. */
  firstGapIn({ from, to }: TextSpan): TextSpan | null {
    let start: string | null = from;
    for (let n = firstEndingAfter(this.#leaves, from); start !== null && (to === null || start < to); n += 1) {
      const leaf = this.#leaves[n];
      if (leaf === undefined || (to !== null && to <= leaf.from)) return { from: start, to };
      if (start < leaf.from) return { from: start, to: leaf.from };
      start = leaf.to;
    }
    return null;
  }

  /** Like `firstGapIn` for all keys. It visits each leaf only once per eviction, because an idle member calls it too. */
  firstGap(): TextSpan | null {
    const gap = this.#coveredTo === null ? null : this.firstGapIn({ from: this.#coveredTo, to: null });
    this.#coveredTo = gap?.from ?? null;
    return gap;
  }

  /** Starts a batch. Call before `set` or `drop`. */
  advanceTo(revision: number): void {
    this.#revision = revision;
    this.#copiedBytes = 0;
  }

  /** Records a key's newest version, or null for a delete. Returns whether a leaf has taken the change. */
  set(keyText: string, version: Version | null): boolean {
    if (this.#change(keyText, version)) {
      this.#evictIfFull();
      return true;
    }
    const bytes = cachedBytes(keyText.length, 0) + (version?.valueBytes ?? 0);
    this.#fill.record({ keyText, revision: this.#revision, version }, bytes);
    return false;
  }

  /** Forgets ranges in which unknown keys have changed. */
  drop(ranges: KeyRanges): void {
    const gap = this.#fill.span;
    if (gap !== null && ranges.overlaps(keysOf(gap))) this.#fill.cancel();
    const dropped = new Set<Leaf>();
    for (const { from, to } of ranges.textSpans()) {
      for (let n = firstEndingAfter(this.#leaves, from); n < this.#leaves.length; n += 1) {
        const leaf = this.#leaves[n]!;
        if (to !== null && to <= leaf.from) break;
        dropped.add(leaf);
      }
    }
    for (const leaf of dropped) this.#retire(leaf);
    this.#unlink(dropped);
  }

  /**
   * Caches the start of a gap, and returns that page. Returns null if too much has changed during the read. Calls must
   * not overlap.
   *
   * @param gap a result of `firstGapIn`
   * @param read must load the values that a leaf keeps
   * @param isListed whether a client has read the range
   */
  fill(
    readView: ReadView,
    gap: TextSpan,
    read: (view: StoreView) => Promise<VersionPage>,
    isListed: boolean,
  ): Promise<VersionPage | null> {
    return this.#fill.step(readView, gap, read, ({ versions, to }, changes) => {
      this.#insert({ from: gap.from, to }, versions, changes, isListed);
    });
  }

  /** @param stored all keys of the span before the changes, in order */
  #insert(span: TextSpan, stored: readonly Version[], changes: readonly NewestVersion[], isListed: boolean): void {
    const at = firstEndingAfter(this.#leaves, span.from);
    const next = this.#leaves[at];
    invariant(next === undefined || (span.to !== null && span.to <= next.from), 'a fill overlaps a cached range');
    const leaves = this.#leavesOf(span, stored);
    const readAt = isListed ? ++this.#readCount : 0;
    for (const leaf of leaves) {
      leaf.changedAt = this.#revision;
      leaf.readAt = readAt;
    }
    this.#replace(at, 0, ...leaves);
    this.#joinIfSmall(at + leaves.length - 1);
    this.#joinIfSmall(at - 1);
    for (const { keyText, version } of changes) this.#change(keyText, version);
    this.#evictIfFull();
  }

  #leavesOf(span: TextSpan, versions: readonly Version[]): Leaf[] {
    const leaves: Leaf[] = [];
    let { from } = span;
    let start = 0;
    let size = EMPTY;
    for (const [n, version] of versions.entries()) {
      size = sizeWith(size, version);
      if (n === start || this.#fullness(size) <= FILLED_FULLNESS) continue;
      const to = version.key.toString('latin1');
      leaves.push(new Leaf({ from, to }, this.#memory, [], versions.slice(start, n)));
      [from, start, size] = [to, n, sizeWith(EMPTY, version)];
    }
    return [...leaves, new Leaf({ from, to: span.to }, this.#memory, [], versions.slice(start))];
  }

  #detachForBatch(leaf: Leaf, n: number, key: Buffer): Version {
    const leftBytes = Math.max(MAX_KEPT_VALUE_BYTES, MAX_COPIED_BYTES_PER_BATCH - this.#copiedBytes);
    const version = leaf.detachedAt(n, key, leftBytes);
    if (version.valueBytes <= MAX_PACKED_VALUE_BYTES) this.#copiedBytes += version.value?.length ?? 0;
    return version;
  }

  #partsWithin(span: TextSpan, { firstKeys, maxKeys = MAX_FOUND_KEYS, items }: FindLimits): LeafPart[] | null {
    let leftKeys = Math.min(maxKeys, MAX_FOUND_KEYS);
    let leftBytes = items?.maxBytes ?? Number.POSITIVE_INFINITY;
    const parts = this.#read(span, Math.min(firstKeys ?? Number.POSITIVE_INFINITY, leftKeys + 1));
    for (const { leaf, start, end } of parts ?? []) {
      leftKeys -= end - start;
      for (let n = start; items !== undefined && n < end; n += 1)
        leftBytes -= leaf.keyBytesAt(n) + (items.keysOnly ? 0 : leaf.valueBytesAt(n));
      if (leftKeys < 0 || leftBytes < 0) return null;
    }
    return parts;
  }

  #read(span: TextSpan, firstKeys?: number): LeafPart[] | null {
    const parts = partsOf(this.#leaves, span, firstKeys);
    this.#readCount += 1;
    for (const { leaf } of parts ?? []) leaf.readAt = this.#readCount;
    return parts;
  }

  #change(keyText: string, version: Version | null): boolean {
    const at = this.#indexOf(keyText);
    if (at === -1) return false;
    let leaf = this.#leaves[at]!;
    if (leaf.isShared) {
      // Writes during one long list could otherwise double a large cache.
      if (this.pinnedBytes > this.#maxPinnedBytes) {
        this.#replace(at, 1);
        this.#coveredTo = '';
        return false;
      }
      leaf = new Leaf(leaf, this.#memory, [whole(leaf)]);
      this.#replace(at, 1, leaf);
    }
    this.#count(leaf, -1);
    leaf.set(keyText, version);
    leaf.changedAt = this.#revision;
    this.#count(leaf, 1);
    if (version === null) this.#joinNeighbors(at);
    else if (leaf.count > 1 && this.#fullness(leaf) > 1) this.#split(at);
    return true;
  }

  #split(at: number): void {
    const leaf = this.#leaves[at]!;
    const middle = leaf.count >>> 1;
    const keyText = leaf.keyTextAt(middle);
    const low = new Leaf({ from: leaf.from, to: keyText }, this.#memory, [{ leaf, start: 0, end: middle }]);
    const high = new Leaf({ from: keyText, to: leaf.to }, this.#memory, [{ leaf, start: middle, end: leaf.count }]);
    this.#replace(at, 1, low, high);
  }

  #joinNeighbors(at: number): void {
    this.#joinIfSmall(at);
    this.#joinIfSmall(at - 1);
  }

  #joinIfSmall(at: number): void {
    const low = this.#leaves[at];
    const high = this.#leaves[at + 1];
    if (low === undefined || low.to !== high?.from) return;
    if (this.#fullness(low) + this.#fullness(high) > 1 / 2) return;
    this.#replace(at, 2, new Leaf({ from: low.from, to: high.to }, this.#memory, [whole(low), whole(high)]));
  }

  #fullness({ count, packedBytes, separateBytes }: LeafSize): number {
    return Math.max(
      count / this.#leafKeys,
      packedBytes / MAX_LEAF_BYTES.packed,
      separateBytes / MAX_LEAF_BYTES.separate,
    );
  }

  #replace(at: number, count: number, ...leaves: Leaf[]): void {
    for (const leaf of leaves) this.#count(leaf, 1);
    for (const leaf of this.#leaves.splice(at, count, ...leaves)) this.#retire(leaf);
  }

  #count(leaf: Leaf, change: 1 | -1): void {
    this.#keyCount += change * leaf.count;
    this.#sizeBytes += change * leaf.sizeBytes;
  }

  #retire(leaf: Leaf): void {
    this.#count(leaf, -1);
    this.#forgetDecoded(leaf);
    leaf.release();
  }

  #unlink(retired: ReadonlySet<Leaf>): void {
    this.#leaves = this.#leaves.filter((leaf) => !retired.has(leaf));
    this.#coveredTo = '';
  }

  #forgetDecoded(leaf: Leaf): void {
    this.#decoded.delete(leaf);
    leaf.forgetDecoded();
  }

  /** Evicts the least recently listed leaves. Of those that were never listed, it keeps the most recently changed. */
  #evictIfFull(): void {
    if (this.sizeBytes <= this.#maxBytes || this.#leaves.length === 0) return;
    const evicted = new Set<Leaf>();
    for (const leaf of this.#leaves.toSorted((a, b) => a.readAt - b.readAt || a.changedAt - b.changedAt)) {
      if (this.sizeBytes <= EVICTION_TARGET * this.#maxBytes) break;
      evicted.add(leaf);
      this.#retire(leaf);
    }
    this.#unlink(evicted);
    this.#lastEviction = { maxBytes: this.#maxBytes, keptBytes: this.#sizeBytes };
  }

  /** The index of the leaf that covers the key, or -1. */
  #indexOf(keyText: string): number {
    const at = firstEndingAfter(this.#leaves, keyText);
    return at < this.#leaves.length && this.#leaves[at]!.from <= keyText ? at : -1;
  }
}

function whole(leaf: Leaf): LeafPart {
  return { leaf, start: 0, end: leaf.count };
}
