/**
 * Buffers the rows that a conversion produces in random order, so that a key with many versions costs one write and no
 * lookup. Meanwhile RocksDB receives only history, which is in key order, so its compactions move most files instead
 * of rewriting them.
 *
 * The rows are in a hash table outside V8's heap. A `Map` takes twice the memory, and slows every garbage collection.
 *
 *   record  key size i32 · value size i32, or -1 for a delete · value capacity i32 · key · value
 */
import type { EngineOperation } from '../../store/engine/index.ts';

type RowChange = Exclude<EngineOperation, { kind: 'DeleteRange' }> & { readonly key: Buffer };

const VALUE_SIZE = 4;
const VALUE_CAPACITY = 8;
const HEADER_BYTES = 12;
const DELETED = -1;
/** Marks a record that a larger one has replaced. */
const MOVED = -2;
/** Lets a row stay in place while its varints grow. */
const SPARE_VALUE_BYTES = 2;
/** Offset 0 marks an empty slot. */
const FIRST_RECORD = 1;

export class DeferredRows {
  #records: Buffer;
  #end = FIRST_RECORD;
  /** Pairs of a record's offset and its key's hash, with linear probing. At most half are in use. */
  #slots = new Int32Array(16);
  #count = 0;

  /** @param capacityBytes the initial capacity, which takes no memory until it is used */
  constructor(capacityBytes: number) {
    this.#records = Buffer.allocUnsafeSlow(capacityBytes);
  }

  get sizeBytes(): number {
    return this.#end;
  }

  /** Returns null for a deleted row, and undefined for an unknown one. The result is valid until the row changes. */
  get(key: Buffer): Buffer | null | undefined {
    const record = this.#slots[this.#slotOf(key, hashOf(key))]!;
    return record === 0 ? undefined : this.#valueAt(record);
  }

  /** @param value null to delete the row */
  set(key: Buffer, value: Buffer | null): void {
    const hash = hashOf(key);
    const slot = this.#slotOf(key, hash);
    const valueBytes = value?.length ?? DELETED;
    let record = this.#slots[slot]!;
    if (record === 0 || valueBytes > this.#records.readInt32LE(record + VALUE_CAPACITY)) {
      if (record === 0) this.#count += 1;
      else this.#records.writeInt32LE(MOVED, record + VALUE_SIZE);
      record = this.#append(key, valueBytes + SPARE_VALUE_BYTES);
      this.#slots[slot] = record;
      this.#slots[slot + 1] = hash;
    }
    this.#records.writeInt32LE(valueBytes, record + VALUE_SIZE);
    if (value !== null) this.#records.set(value, record + HEADER_BYTES + key.length);
    if (4 * this.#count > this.#slots.length) this.#growSlots();
  }

  /** Yields all rows in batches, and then empties the buffer. No row may be set meanwhile. */
  *drain(batchRows: number): Generator<readonly RowChange[], void, undefined> {
    const records = this.#records;
    let batch: RowChange[] = [];
    for (let record = FIRST_RECORD; record < this.#end;) {
      const keyEnd = record + HEADER_BYTES + records.readInt32LE(record);
      if (records.readInt32LE(record + VALUE_SIZE) !== MOVED) {
        const key = records.subarray(record + HEADER_BYTES, keyEnd);
        const value = this.#valueAt(record);
        batch.push(value === null ? { kind: 'Delete', key } : { kind: 'Put', key, value });
      }
      record = keyEnd + records.readInt32LE(record + VALUE_CAPACITY);
      if (batch.length < batchRows && record < this.#end) continue;
      yield batch;
      batch = [];
    }
    this.#slots.fill(0);
    this.#count = 0;
    this.#end = FIRST_RECORD;
  }

  #valueAt(record: number): Buffer | null {
    const start = record + HEADER_BYTES + this.#records.readInt32LE(record);
    const valueBytes = this.#records.readInt32LE(record + VALUE_SIZE);
    return valueBytes === DELETED ? null : this.#records.subarray(start, start + valueBytes);
  }

  #append(key: Buffer, valueCapacityBytes: number): number {
    const record = this.#end;
    this.#end += HEADER_BYTES + key.length + valueCapacityBytes;
    if (this.#end > this.#records.length) this.#records = Buffer.concat([this.#records], 2 * this.#end);
    this.#records.writeInt32LE(key.length, record);
    this.#records.writeInt32LE(valueCapacityBytes, record + VALUE_CAPACITY);
    this.#records.set(key, record + HEADER_BYTES);
    return record;
  }

  /** The slot that holds this key, or the empty slot where it belongs. */
  #slotOf(key: Buffer, hash: number): number {
    const mask = this.#slots.length - 2;
    for (let slot = hash & mask; ; slot = (slot + 2) & mask) {
      const record = this.#slots[slot]!;
      if (record === 0 || (this.#slots[slot + 1] === hash && this.#hasKey(record, key))) return slot;
    }
  }

  #hasKey(record: number, key: Buffer): boolean {
    if (this.#records.readInt32LE(record) !== key.length) return false;
    for (let n = 0; n < key.length; n += 1) if (this.#records[record + HEADER_BYTES + n] !== key[n]) return false;
    return true;
  }

  #growSlots(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(2 * old.length);
    const mask = this.#slots.length - 2;
    for (let from = 0; from < old.length; from += 2) {
      if (old[from] === 0) continue;
      let slot = old[from + 1]! & mask;
      while (this.#slots[slot] !== 0) slot = (slot + 2) & mask;
      this.#slots[slot] = old[from]!;
      this.#slots[slot + 1] = old[from + 1]!;
    }
  }
}

/** FNV-1a, with the high bits folded into the low ones, which choose the slot. */
function hashOf(key: Buffer): number {
  let hash = 0x811c9dc5 | 0;
  for (let n = 0; n < key.length; n += 1) hash = Math.imul(hash ^ key[n]!, 0x01000193);
  return hash ^ (hash >>> 15);
}
