/**
 * A leaf of the range cache has the newest version of every key in its span. As objects, each version would cost about
 * 1,000 bytes, so the leaf packs its keys and small values into one buffer of records.
 *
 * The buffer is append-only, so the views that a leaf returns never change. When it is full, the live records move to a
 * new one. A buffer without views is reused instead, because only a full collection would free it. Each larger value has
 * its own buffer: it is never moved, and a response that refers to it pins nothing else.
 */

import { invariant } from '../../commands/errors.ts';
import { MAX_KEPT_VALUE_BYTES, type Version } from '../../engine/layout/row-values.ts';
import type { TextSpan } from '../../keys/text-span.ts';
import type { LeaseId } from '../../keys/types.ts';

/** Larger values stay in the engine, where the round trip costs little compared with the copy. */
export const MAX_CACHED_VALUE_BYTES: number = 64 << 10;

/** The offsets of a record's fields. The key is followed by the value, if that is small. */
const CREATE_REVISION = 0;
const MOD_REVISION = 8;
const VERSION = 16;
const LEASE = 24;
const SUB = 32;
const VALUE_BYTES = 36;
const KEY_BYTES = 40;
const KEY = 44;

/** A new buffer has this much capacity per live byte, so that a put moves four records on average. */
const CAPACITY_RATIO = 1.25;
const MIN_CAPACITY_BYTES = 256;
/** A buffer is reused only if it has about the size of a new one. */
const REUSED_RATIO = { min: 1.15, max: 1.4 };
/** Holds the records of a leaf while it repacks them into the same buffer. */
const scratch = Buffer.allocUnsafeSlow(128 << 10);

/** The memory of the objects and native allocations behind a leaf, a key's array slots, and a separate value. */
const OVERHEAD_BYTES = { leaf: 800, key: 24, value: 300 };

/** Counts the memory of all leaves that the cache or a reader still holds. */
export type Meter = { bytes: number };

/** A value with its own buffer. A leaf shares it with its copies. */
type SeparateValue = { readonly bytes: Buffer; leaves: number };

/** The versions of a leaf at [start, end). */
export type LeafPart = { readonly leaf: Leaf; readonly start: number; readonly end: number };

/** The approximate memory that a version takes in a leaf. */
export function cachedBytes(keyBytes: number, valueBytes: number): number {
  const isSeparate = valueBytes > MAX_KEPT_VALUE_BYTES && valueBytes <= MAX_CACHED_VALUE_BYTES;
  return OVERHEAD_BYTES.key + recordBytes(keyBytes, valueBytes) + (isSeparate ? OVERHEAD_BYTES.value + valueBytes : 0);
}

export class Leaf implements TextSpan {
  readonly from: string;
  readonly to: string | null;
  /** No key of the span has changed after this revision. */
  changedAt = 0;
  /** The sequence number of the last range read, or 0 if there was none. */
  readAt = 0;
  readonly #meter: Meter;
  #records: Buffer;
  #fields: DataView;
  #hasViews = false;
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

  /** Copies consecutive parts of other leaves. The caller holds the new leaf. */
  constructor({ from, to }: TextSpan, meter: Meter, parts: readonly LeafPart[] = []) {
    this.from = from;
    this.to = to;
    this.#meter = meter;
    for (const { leaf, start, end } of parts)
      for (let n = start; n < end; n += 1) this.#liveBytes += leaf.#recordBytesAt(n);
    this.#records = allocate(this.#liveBytes);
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
    meter.bytes += this.#ownBytes;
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
  }

  release(): void {
    if (--this.#holders > 0) return;
    this.#meter.bytes -= this.#ownBytes;
    for (let n = 0; n < this.count; n += 1) this.#countValue(n, -1);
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

  /** The key and a small value are views, which pin the leaf's buffer. */
  versionAt(n: number): Version {
    this.#hasViews = true;
    const start = this.#offsets[n]! + KEY;
    const end = start + this.keyBytesAt(n);
    const valueBytes = this.valueBytesAt(n);
    const small = valueBytes <= MAX_KEPT_VALUE_BYTES ? this.#records.subarray(end, end + valueBytes) : null;
    return this.#versionWith(n, this.#records.subarray(start, end), small);
  }

  /** Like `versionAt`, for a version that may be kept for long. It copies a small value. */
  detachedAt(n: number, key: Buffer): Version {
    const valueBytes = this.valueBytesAt(n);
    if (valueBytes > MAX_KEPT_VALUE_BYTES) return this.#versionWith(n, key, null);
    const start = this.#offsets[n]! + KEY + key.length;
    const small = Buffer.allocUnsafe(valueBytes);
    this.#records.copy(small, 0, start, start + valueBytes);
    return this.#versionWith(n, key, small);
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
    if (isFull || this.#records.length > 2 * Math.max(MIN_CAPACITY_BYTES, this.#liveBytes)) this.#repack();
    if (version !== null) this.#insert(n, version);
    this.#meter.bytes += this.#ownBytes - ownBytes;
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
      if (valueBytes <= MAX_KEPT_VALUE_BYTES) this.#records.set(value, offset + KEY + key.length);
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
    this.#records = this.#canReuseBuffer ? scratch : allocate(this.#liveBytes);
    this.#hasViews = false;
    this.#usedBytes = 0;
    for (let n = 0; n < this.count; n += 1)
      this.#offsets[n] = this.#append(records, this.#offsets[n]!, this.#recordBytesAt(n));
    if (this.#records === scratch) {
      scratch.copy(records, 0, 0, this.#usedBytes);
      this.#records = records;
    }
    this.#fields = new DataView(this.#records.buffer);
    // They would pin the old buffer.
    this.#decoded = null;
  }

  get #canReuseBuffer(): boolean {
    const { length } = this.#records;
    const ratio = length / this.#liveBytes;
    return !this.#hasViews && length <= scratch.length && ratio >= REUSED_RATIO.min && ratio <= REUSED_RATIO.max;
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
    const addedBytes = change * (OVERHEAD_BYTES.value + value.bytes.length);
    this.#separateBytes += addedBytes;
    const wasHeld = value.leaves > 0;
    value.leaves += change;
    if (!wasHeld || value.leaves === 0) this.#meter.bytes += addedBytes;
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

  #versionWith(n: number, key: Buffer, smallValue: Buffer | null): Version {
    const offset = this.#offsets[n]!;
    const fields = this.#fields;
    return {
      key,
      value: smallValue ?? this.#values[n]?.bytes ?? null,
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
  return KEY + keyBytes + (valueBytes <= MAX_KEPT_VALUE_BYTES ? valueBytes : 0);
}

/** Avoids Node's pool, whose slabs would pin other data. */
function allocate(liveBytes: number): Buffer {
  return Buffer.allocUnsafeSlow(Math.max(MIN_CAPACITY_BYTES, Math.ceil(CAPACITY_RATIO * liveBytes)));
}
