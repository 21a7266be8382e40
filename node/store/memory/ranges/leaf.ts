/**
 * A leaf of the range cache has the newest version of every key in its span. As objects, each version would cost about
 * 1,000 bytes, so the leaf packs its keys and values into one buffer of records. Even a buffer per value would make a
 * full garbage collection of a large cache block the event loop.
 *
 * The buffer is append-only, so the views that a leaf returns never change. When it is full, the live records move to a
 * new one. A buffer without views is reused instead, because only a full collection would free it. Each large value has
 * its own buffer: it is never moved, and a response that refers to it pins nothing else.
 */

import { invariant } from '../../commands/errors.ts';
import { MAX_KEPT_VALUE_BYTES, type Version } from '../../engine/layout/row-values.ts';
import type { TextSpan } from '../../keys/text-span.ts';
import type { LeaseId } from '../../keys/types.ts';
import { isOversized, isReusable, type LeafMemory } from './leaf-memory.ts';

/** Larger values stay in the engine, where the round trip costs little compared with the copy. */
export const MAX_CACHED_VALUE_BYTES: number = 64 << 10;
/** Larger values have their own buffers. A GiB of them is still few enough for the garbage collector. */
export const MAX_PACKED_VALUE_BYTES: number = 16 << 10;

/** The offsets of a record's fields. The key is followed by the value, if that is packed. */
const CREATE_REVISION = 0;
const MOD_REVISION = 8;
const VERSION = 16;
const LEASE = 24;
const SUB = 32;
const VALUE_BYTES = 36;
const KEY_BYTES = 40;
const KEY = 44;

/** Holds the records of a leaf while it repacks them into the same buffer. */
const scratch = Buffer.allocUnsafeSlow(160 << 10);

/** The memory of the objects and native allocations behind a leaf, a key's array slots, and a separate value. */
const OVERHEAD_BYTES = { leaf: 800, key: 24, value: 300 };

/** A value with its own buffer. A leaf shares it with its copies. */
type SeparateValue = { readonly bytes: Buffer; leaves: number };

/** The versions of a leaf at [start, end). */
export type LeafPart = { readonly leaf: Leaf; readonly start: number; readonly end: number };

/** The approximate memory that a version takes in a leaf. */
export function cachedBytes(keyBytes: number, valueBytes: number): number {
  return OVERHEAD_BYTES.key + recordBytes(keyBytes, valueBytes) + separateBytes(valueBytes);
}

/** The contents of a leaf, which determine when it splits. */
export type LeafSize = { readonly count: number; readonly packedBytes: number; readonly separateBytes: number };

/** The size after adding a version. */
export function sizeWith(size: LeafSize, { key, valueBytes }: Version): LeafSize {
  return {
    count: size.count + 1,
    packedBytes: size.packedBytes + recordBytes(key.length, valueBytes),
    separateBytes: size.separateBytes + separateBytes(valueBytes),
  };
}

export class Leaf implements TextSpan, LeafSize {
  readonly from: string;
  readonly to: string | null;
  /** No key of the span has changed after this revision. */
  changedAt = 0;
  /** The sequence number of the last range read, or 0 if there was none. */
  readAt = 0;
  readonly #memory: LeafMemory;
  #records: Buffer;
  #fields: DataView;
  /** Whether a reader may still read `#records`, which then must not be reused. */
  #hasViews = false;
  /** The values that `forResponseAt` has copied since the last repack. */
  #copiedBytes = 0;
  #usedBytes = 0;
  #liveBytes = 0;
  #separateBytes = 0;
  /** The offset of each key's record, in key order. */
  readonly #offsets: number[] = [];
  readonly #values: (SeparateValue | null)[] = [];
  /** The number of values that are too large to cache. */
  #absentValues = 0;
  #decoded: (Version | undefined)[] | null = null;
  #holders = 1;

  /**
   * Copies consecutive parts of other leaves, and then the versions. The caller holds the new leaf.
   *
   * @param versions in key order
   */
  constructor(
    { from, to }: TextSpan,
    memory: LeafMemory,
    parts: readonly LeafPart[],
    versions: readonly Version[] = [],
  ) {
    this.from = from;
    this.to = to;
    this.#memory = memory;
    for (const { key, valueBytes } of versions) this.#liveBytes += recordBytes(key.length, valueBytes);
    for (const { leaf, start, end } of parts)
      for (let n = start; n < end; n += 1) this.#liveBytes += leaf.#recordBytesAt(n);
    this.#records = memory.allocate(this.#liveBytes);
    this.#fields = new DataView(this.#records.buffer);
    for (const { leaf, start, end } of parts) {
      this.changedAt = Math.max(this.changedAt, leaf.changedAt);
      this.readAt = Math.max(this.readAt, leaf.readAt);
      for (let n = start; n < end; n += 1) {
        this.#offsets.push(this.#append(leaf.#records, leaf.#offsets[n]!, leaf.#recordBytesAt(n)));
        this.#values.push(leaf.#values[n] ?? null);
        this.#countValue(this.count - 1, 1);
      }
    }
    for (const version of versions) this.#insert(this.count, version);
    memory.bytes += this.#ownBytes;
  }

  get count(): number {
    return this.#offsets.length;
  }

  /** The size of the live records. */
  get packedBytes(): number {
    return this.#liveBytes;
  }

  /** The memory of the values that have their own buffers. */
  get separateBytes(): number {
    return this.#separateBytes;
  }

  get sizeBytes(): number {
    return this.#ownBytes + this.#separateBytes;
  }

  get hasAllValues(): boolean {
    return this.#absentValues === 0;
  }

  /** Whether a reader holds the leaf. It must not be changed then. */
  get isShared(): boolean {
    return this.#holders > 1;
  }

  hold(): void {
    this.#holders += 1;
    this.#hasViews = true;
  }

  release(): void {
    if (--this.#holders > 0) return;
    this.#memory.bytes -= this.#ownBytes;
    for (let n = 0; this.#separateBytes > 0; n += 1) this.#countValue(n, -1);
    if (!this.#hasViews) this.#memory.recycle(this.#records);
  }

  /** The position of the first key that is not before `keyText`. */
  positionOf(keyText: string): number {
    let low = 0;
    for (let high = this.count; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.#compareAt(middle, keyText) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  hasAt(n: number, keyText: string): boolean {
    return n < this.count && this.#compareAt(n, keyText) === 0;
  }

  keyTextAt(n: number): string {
    const start = this.#offsets[n]! + KEY;
    return this.#records.toString('latin1', start, start + this.keyBytesAt(n));
  }

  keyBytesAt(n: number): number {
    return this.#fields.getUint32(this.#offsets[n]! + KEY_BYTES, true);
  }

  valueBytesAt(n: number): number {
    return this.#fields.getUint32(this.#offsets[n]! + VALUE_BYTES, true);
  }

  leaseAt(n: number): LeaseId {
    return this.#fields.getBigUint64(this.#offsets[n]! + LEASE, true);
  }

  /** The key and a packed value are views, which pin the leaf's buffer. */
  versionAt(n: number): Version {
    this.#hasViews = true;
    const start = this.#offsets[n]! + KEY;
    const end = start + this.keyBytesAt(n);
    const valueBytes = this.valueBytesAt(n);
    const packed = valueBytes <= MAX_PACKED_VALUE_BYTES ? this.#records.subarray(end, end + valueBytes) : null;
    return this.#versionWith(n, this.#records.subarray(start, end), packed);
  }

  /**
   * Like `versionAt`, for a version that may be kept for long. It copies a packed value.
   *
   * @param maxCopiedBytes a larger packed value is omitted
   */
  detachedAt(n: number, key: Buffer, maxCopiedBytes: number): Version {
    const valueBytes = this.valueBytesAt(n);
    if (valueBytes > Math.min(maxCopiedBytes, MAX_PACKED_VALUE_BYTES)) return this.#versionWith(n, key, null);
    const start = this.#offsets[n]! + KEY + key.length;
    const copy = Buffer.allocUnsafe(valueBytes);
    this.#records.copy(copy, 0, start, start + valueBytes);
    return this.#versionWith(n, key, copy);
  }

  /**
   * A version for a response. Copies become garbage, but so does a buffer with a view at its next repack. The leaf
   * therefore copies until the copies have cost as much as its buffer. Small values are always copied.
   */
  forResponseAt(n: number, key: Buffer): Version {
    const valueBytes = this.valueBytesAt(n);
    if (valueBytes > MAX_KEPT_VALUE_BYTES && valueBytes <= MAX_PACKED_VALUE_BYTES) {
      if (this.#hasViews || this.#copiedBytes >= this.#records.length) return this.versionAt(n);
      this.#copiedBytes += valueBytes;
    }
    return this.detachedAt(n, key, MAX_PACKED_VALUE_BYTES);
  }

  /** Like `versionAt`, but keeps the object until `forgetDecoded`. A lock examines all its waiters for every request. */
  decodedAt(n: number): Version {
    this.#decoded ??= this.#offsets.map(() => undefined);
    this.#decoded[n] ??= this.versionAt(n);
    return this.#decoded[n];
  }

  forgetDecoded(): void {
    this.#decoded = null;
  }

  /** Copies a key's newest version into the leaf, or removes the key if it is null. */
  set(keyText: string, version: Version | null): void {
    const ownBytes = this.#ownBytes;
    const n = this.positionOf(keyText);
    if (this.hasAt(n, keyText)) this.#remove(n);
    const addedBytes = version === null ? 0 : recordBytes(version.key.length, version.valueBytes);
    this.#liveBytes += addedBytes;
    const isFull = this.#usedBytes + addedBytes > this.#records.length;
    if (isFull || isOversized(this.#records, this.#liveBytes)) this.#repack();
    if (version !== null) this.#insert(n, version);
    this.#memory.bytes += this.#ownBytes - ownBytes;
  }

  #remove(n: number): void {
    this.#liveBytes -= this.#recordBytesAt(n);
    this.#countValue(n, -1);
    this.#offsets.splice(n, 1);
    this.#values.splice(n, 1);
    this.#decoded?.splice(n, 1);
  }

  #insert(n: number, version: Version): void {
    const { key, value, valueBytes } = version;
    const offset = this.#usedBytes;
    const fields = this.#fields;
    fields.setFloat64(offset + CREATE_REVISION, version.createRevision, true);
    fields.setFloat64(offset + MOD_REVISION, version.modRevision, true);
    fields.setFloat64(offset + VERSION, version.version, true);
    fields.setBigUint64(offset + LEASE, version.lease, true);
    fields.setUint32(offset + SUB, version.sub, true);
    fields.setUint32(offset + VALUE_BYTES, valueBytes, true);
    fields.setUint32(offset + KEY_BYTES, key.length, true);
    this.#records.set(key, offset + KEY);
    let separate: SeparateValue | null = null;
    if (valueBytes <= MAX_CACHED_VALUE_BYTES) {
      invariant(value !== null, 'a value must be loaded to be cached');
      if (valueBytes <= MAX_PACKED_VALUE_BYTES) this.#records.set(value, offset + KEY + key.length);
      else {
        separate = { bytes: Buffer.allocUnsafeSlow(valueBytes), leaves: 0 };
        separate.bytes.set(value);
      }
    }
    this.#usedBytes += recordBytes(key.length, valueBytes);
    this.#offsets.splice(n, 0, offset);
    this.#values.splice(n, 0, separate);
    this.#decoded?.splice(n, 0, undefined);
    this.#countValue(n, 1);
  }

  #repack(): void {
    const records = this.#records;
    const staysInPlace = !this.#hasViews && records.length <= scratch.length && isReusable(records, this.#liveBytes);
    this.#records = staysInPlace ? scratch : this.#memory.allocate(this.#liveBytes);
    this.#usedBytes = 0;
    this.#copiedBytes = 0;
    for (let n = 0; n < this.count; n += 1)
      this.#offsets[n] = this.#append(records, this.#offsets[n]!, this.#recordBytesAt(n));
    if (staysInPlace) {
      scratch.copy(records, 0, 0, this.#usedBytes);
      this.#records = records;
      return;
    }
    if (!this.#hasViews) this.#memory.recycle(records);
    this.#hasViews = false;
    this.#fields = new DataView(this.#records.buffer);
    // They would pin the old buffer.
    this.#decoded = null;
  }

  #append(records: Buffer, offset: number, bytes: number): number {
    const start = this.#usedBytes;
    this.#usedBytes += records.copy(this.#records, start, offset, offset + bytes);
    return start;
  }

  #countValue(n: number, change: 1 | -1): void {
    if (this.valueBytesAt(n) > MAX_CACHED_VALUE_BYTES) this.#absentValues += change;
    const value = this.#values[n];
    if (value == null) return;
    const addedBytes = change * separateBytes(value.bytes.length);
    this.#separateBytes += addedBytes;
    const wasHeld = value.leaves > 0;
    value.leaves += change;
    if (!wasHeld || value.leaves === 0) this.#memory.bytes += addedBytes;
  }

  /** The memory without the separate values. */
  get #ownBytes(): number {
    const boundsBytes = this.from.length + (this.to?.length ?? 0);
    return OVERHEAD_BYTES.leaf + boundsBytes + this.#records.length + OVERHEAD_BYTES.key * this.count;
  }

  #recordBytesAt(n: number): number {
    return recordBytes(this.keyBytesAt(n), this.valueBytesAt(n));
  }

  #compareAt(n: number, keyText: string): number {
    const records = this.#records;
    const start = this.#offsets[n]! + KEY;
    const keyBytes = this.keyBytesAt(n);
    const length = Math.min(keyBytes, keyText.length);
    for (let at = 0; at < length; at += 1) {
      const difference = records[start + at]! - keyText.charCodeAt(at);
      if (difference !== 0) return difference;
    }
    return keyBytes - keyText.length;
  }

  #versionWith(n: number, key: Buffer, packedValue: Buffer | null): Version {
    const offset = this.#offsets[n]!;
    const fields = this.#fields;
    return {
      key,
      value: packedValue ?? this.#values[n]?.bytes ?? null,
      valueBytes: this.valueBytesAt(n),
      createRevision: fields.getFloat64(offset + CREATE_REVISION, true),
      modRevision: fields.getFloat64(offset + MOD_REVISION, true),
      sub: fields.getUint32(offset + SUB, true),
      version: fields.getFloat64(offset + VERSION, true),
      lease: this.leaseAt(n),
    };
  }
}

function recordBytes(keyBytes: number, valueBytes: number): number {
  return KEY + keyBytes + (valueBytes <= MAX_PACKED_VALUE_BYTES ? valueBytes : 0);
}

function separateBytes(valueBytes: number): number {
  const isSeparate = valueBytes > MAX_PACKED_VALUE_BYTES && valueBytes <= MAX_CACHED_VALUE_BYTES;
  return isSeparate ? OVERHEAD_BYTES.value + valueBytes : 0;
}
