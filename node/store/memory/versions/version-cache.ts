/**
 * Caches the newest versions of recently written or read keys that the range cache lacks, so that puts and reads of them
 * skip the engine. The cache always matches the applied state, because the store updates it when each batch becomes
 * visible to readers.
 *
 * A put needs only the metadata of the version that it replaces. The cache therefore keeps metadata for many keys and
 * values only for the most recent ones. It has two generations, and an accessed key moves to the young one. When the
 * young generation is full, it replaces the old one. This approximates LRU eviction without its cost per hit.
 */

import { MAX_KEPT_VALUE_BYTES, type Version } from '../../engine/layout/row-values.ts';
import { KeyTable } from './key-table.ts';
import { ValueRingBuffer } from './value-ring-buffer.ts';

export type CacheLimits = {
  /** The maximum number of keys per generation: a power of two. */
  readonly keysPerGeneration: number;
  /** Memory for values. */
  readonly valueBytes: number;
};

/** The space reserved for a typical key. With longer keys, a generation holds fewer. */
const BYTES_PER_KEY = 32;
/** The initial capacity. The first generation grows on demand, so that a small store uses little memory. */
const FIRST_KEYS = 1 << 8;
/** Longer keys are not cached, because a few would fill a whole generation. */
const MAX_KEY_BYTES = 4096;

export class VersionCache {
  readonly #maxKeys: number;
  readonly #maxValueBytes: number;
  readonly #values: ValueRingBuffer;
  #young: Generation;
  #old: Generation;

  /** @param maxValueBytes larger values are not cached, because they would evict many small ones */
  constructor({ keysPerGeneration, valueBytes }: CacheLimits, maxValueBytes: number = MAX_KEPT_VALUE_BYTES) {
    this.#maxValueBytes = maxValueBytes;
    this.#values = new ValueRingBuffer(valueBytes);
    this.#maxKeys = keysPerGeneration;
    const firstKeys = Math.min(FIRST_KEYS, keysPerGeneration);
    this.#young = new Generation(firstKeys);
    this.#old = new Generation(firstKeys);
  }

  /**
   * Returns the newest version of a key, possibly without its value. Null: the key does not exist. Undefined: not
   * cached.
   */
  get(keyText: string, key: Buffer): Version | null | undefined {
    let number = this.#young.keys.find(keyText);
    if (number === -1) {
      const old = this.#old.keys.find(keyText);
      if (old === -1) return undefined;
      // Adding this key may swap the generations and clear `from`. The copy below still works, because `clear` resets
      // only the key table and not the version fields.
      const from = this.#old;
      number = this.#numberOf(keyText);
      this.#young.copy(number, from, old);
    }
    return this.#young.version(number, key, this.#values);
  }

  has(keyText: string): boolean {
    return this.#young.keys.find(keyText) !== -1 || this.#old.keys.find(keyText) !== -1;
  }

  set(keyText: string, version: Version | null): void {
    const number = this.#numberOf(keyText);
    if (number === -1) return;
    const value = version?.value ?? null;
    const isKept = value !== null && value.length <= this.#maxValueBytes;
    this.#young.set(number, version, isKept ? this.#values.add(value) : NOWHERE);
  }

  /** The key's number in the young generation, assigned if necessary. -1 if the key is too long. */
  #numberOf(keyText: string): number {
    if (keyText.length > MAX_KEY_BYTES) return -1;
    const known = this.#young.keys.find(keyText);
    if (known !== -1) return known;
    const added = this.#young.keys.add(keyText);
    if (added !== -1) return added;
    this.#growOrRotate();
    return this.#young.keys.add(keyText);
  }

  #growOrRotate(): void {
    if (this.#young.maxKeys < this.#maxKeys) {
      this.#young = this.#young.enlarged();
      return;
    }
    const next = this.#old.maxKeys === this.#maxKeys ? this.#old : new Generation(this.#maxKeys);
    next.keys.clear();
    this.#old = this.#young;
    this.#young = next;
  }
}

/** The offset of a value that is not cached. */
const NOWHERE = -1;

/** Versions indexed by key number, with one typed array per field. Objects would take five times the memory. */
class Generation {
  readonly maxKeys: number;
  readonly keys: KeyTable;
  readonly #createRevision: Float64Array;
  readonly #modRevision: Float64Array;
  readonly #sub: Uint32Array;
  /** 0 means that the key is deleted. */
  readonly #version: Float64Array;
  readonly #lease: BigUint64Array;
  readonly #valueBytes: Uint32Array;
  readonly #valueAt: Float64Array;

  constructor(maxKeys: number) {
    this.maxKeys = maxKeys;
    this.keys = new KeyTable(maxKeys, Math.max(MAX_KEY_BYTES, BYTES_PER_KEY * maxKeys));
    this.#createRevision = new Float64Array(maxKeys);
    this.#modRevision = new Float64Array(maxKeys);
    this.#sub = new Uint32Array(maxKeys);
    this.#version = new Float64Array(maxKeys);
    this.#lease = new BigUint64Array(maxKeys);
    this.#valueBytes = new Uint32Array(maxKeys);
    this.#valueAt = new Float64Array(maxKeys);
  }

  /** Returns a copy with the same key numbers and twice the capacity. */
  enlarged(): Generation {
    const larger = new Generation(2 * this.maxKeys);
    for (const keyText of this.keys.texts()) larger.keys.add(keyText);
    larger.#createRevision.set(this.#createRevision);
    larger.#modRevision.set(this.#modRevision);
    larger.#sub.set(this.#sub);
    larger.#version.set(this.#version);
    larger.#lease.set(this.#lease);
    larger.#valueBytes.set(this.#valueBytes);
    larger.#valueAt.set(this.#valueAt);
    return larger;
  }

  set(number: number, version: Version | null, valueAt: number): void {
    this.#version[number] = version?.version ?? 0;
    if (version === null) return;
    this.#createRevision[number] = version.createRevision;
    this.#modRevision[number] = version.modRevision;
    this.#sub[number] = version.sub;
    this.#lease[number] = version.lease;
    this.#valueBytes[number] = version.valueBytes;
    this.#valueAt[number] = valueAt;
  }

  copy(number: number, from: Generation, at: number): void {
    this.#version[number] = from.#version[at]!;
    this.#createRevision[number] = from.#createRevision[at]!;
    this.#modRevision[number] = from.#modRevision[at]!;
    this.#sub[number] = from.#sub[at]!;
    this.#lease[number] = from.#lease[at]!;
    this.#valueBytes[number] = from.#valueBytes[at]!;
    this.#valueAt[number] = from.#valueAt[at]!;
  }

  version(number: number, key: Buffer, values: ValueRingBuffer): Version | null {
    const version = this.#version[number]!;
    if (version === 0) return null;
    const valueBytes = this.#valueBytes[number]!;
    const valueAt = this.#valueAt[number]!;
    return {
      key,
      value: valueAt === NOWHERE ? null : values.get(valueAt, valueBytes),
      valueBytes,
      createRevision: this.#createRevision[number]!,
      modRevision: this.#modRevision[number]!,
      sub: this.#sub[number]!,
      version,
      lease: this.#lease[number]!,
    };
  }
}
