/**
 * The newest versions of keys that were lately written or read, so that neither a put of such a key nor a read costs a trip to the
 * engine. The cache holds exactly what is applied: the store writes to it in the moment in which it lets readers see a batch.
 *
 * A put needs no more of the version that it replaces than some numbers. So they are kept for many keys, and the values of the
 * last few. There are two generations: a key that is asked for moves to the young one; when that is full it becomes the old one,
 * and what was still in the old one is forgotten. That is nearly as good as least recently used, without its cost on each hit.
 */
import { KeyTable } from './key-table.ts';
import { MAX_KEPT_VALUE_BYTES, type Version } from './row-values.ts';
import { ValueRingBuffer } from './value-ring-buffer.ts';

export type CacheLimits = {
  /** How many keys a generation has at most: a power of two. */
  readonly keysPerGeneration: number;
  /** Memory for values: a multiple of 64 KiB. */
  readonly valueBytes: number;
};

/** Room for a key as it usually is; with longer ones a generation has fewer. */
const BYTES_PER_KEY = 32;
/** A generation begins with room for so many keys, and grows while it is the only one: a small store stays small. */
const FIRST_KEYS = 1 << 8;
/** Longer keys are left to the engine: a few would take the room of a whole generation. */
const MAX_KEY_BYTES = 4096;

export class VersionCache {
  readonly #maxKeys: number;
  readonly #values: ValueRingBuffer;
  #young: Generation;
  #old: Generation;

  constructor({ keysPerGeneration, valueBytes }: CacheLimits) {
    this.#values = new ValueRingBuffer(valueBytes);
    this.#maxKeys = keysPerGeneration;
    const firstKeys = Math.min(FIRST_KEYS, keysPerGeneration);
    this.#young = new Generation(firstKeys);
    this.#old = new Generation(firstKeys);
  }

  /** The newest version of a key, perhaps without its value. Null: there is no such key. Undefined: ask the engine. */
  get(keyText: string, key: Buffer): Version | null | undefined {
    let number = this.#young.keys.find(keyText);
    if (number === -1) {
      const old = this.#old.keys.find(keyText);
      if (old === -1) return undefined;
      // The columns outlive `clear`, so the version is still there where the generations change places for this key.
      const from = this.#old;
      number = this.#numberOf(keyText);
      this.#young.copy(number, from, old);
    }
    return this.#young.version(number, key, this.#values);
  }

  set(keyText: string, version: Version | null): void {
    const number = this.#numberOf(keyText);
    if (number === -1) return;
    const value = version?.value ?? null;
    // Larger values are left to history alone, as in the rows: they would push out many small ones.
    const isKept = value !== null && value.length <= MAX_KEPT_VALUE_BYTES;
    this.#young.set(number, version, isKept ? this.#values.add(value) : NOWHERE);
  }

  /** The key's number in the young generation, where it gets one; -1 when it is too long. */
  #numberOf(keyText: string): number {
    if (keyText.length > MAX_KEY_BYTES) return -1;
    const known = this.#young.keys.find(keyText);
    if (known !== -1) return known;
    const added = this.#young.keys.add(keyText);
    if (added !== -1) return added;
    this.#makeRoom();
    return this.#young.keys.add(keyText);
  }

  #makeRoom(): void {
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

/** Where a value is that is not kept. */
const NOWHERE = -1;

/** Versions by the number of their key, a column for each field: objects would take five times as much. */
class Generation {
  readonly maxKeys: number;
  readonly keys: KeyTable;
  readonly #createRevision: Float64Array;
  readonly #modRevision: Float64Array;
  readonly #sub: Uint32Array;
  /** 0: the key is deleted. */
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

  /** The same keys under the same numbers, with room for as many more. */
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
