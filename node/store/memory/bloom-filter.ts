/**
 * A scalable Bloom filter over strings, with about one false positive in a few hundred. When it is full, it adds a
 * level of twice the size, so existing strings need not be added again.
 */
import { hashText } from './text-hash.ts';

const BITS_PER_TEXT = 16;
const PROBES = 6;
const SEED = 0x811c9dc5;

export class BloomFilter {
  /** The bits of each level. A string is in one level, and new strings go to the last and largest. */
  readonly #levels: Uint32Array[] = [];
  /** The remaining capacity of the last level. */
  #remaining = 0;
  #count = 0;

  /** @param capacity the capacity of the first level: a power of two, up to 2^27 */
  constructor(capacity: number) {
    this.#addLevel(capacity);
  }

  /** The approximate number of distinct strings added. */
  get count(): number {
    return this.#count;
  }

  /** False means that the string was never added. */
  mayHave(text: string): boolean {
    const first = hashText(text, SEED);
    return this.#find(first, stepOf(first));
  }

  add(text: string): void {
    const first = hashText(text, SEED);
    const step = stepOf(first);
    if (this.#find(first, step)) return;
    if (this.#remaining === 0) this.#addLevel(2 * capacityOf(this.#levels.at(-1)!));
    const bits = this.#levels.at(-1)!;
    const mask = bits.length * 32 - 1;
    let probe = first;
    for (let n = 0; n < PROBES; n += 1) {
      const bit = probe & mask;
      bits[bit >>> 5]! |= 1 << (bit & 31);
      probe = (probe + step) | 0;
    }
    this.#remaining -= 1;
    this.#count += 1;
  }

  #addLevel(capacity: number): void {
    this.#levels.push(new Uint32Array((capacity * BITS_PER_TEXT) / 32));
    this.#remaining = capacity;
  }

  #find(first: number, step: number): boolean {
    for (let level = this.#levels.length - 1; level >= 0; level -= 1) {
      if (hasAll(this.#levels[level]!, first, step)) return true;
    }
    return false;
  }
}

/** The distance between a string's probe bits. Rehashing the first hash is faster than hashing the string again. */
function stepOf(first: number): number {
  const mixed = Math.imul(first ^ (first >>> 16), 0x45d9f3b);
  return (mixed ^ (mixed >>> 15)) | 1;
}

function capacityOf(bits: Uint32Array): number {
  return (bits.length * 32) / BITS_PER_TEXT;
}

function hasAll(bits: Uint32Array, first: number, step: number): boolean {
  const mask = bits.length * 32 - 1;
  let probe = first;
  for (let n = 0; n < PROBES; n += 1) {
    const bit = probe & mask;
    if ((bits[bit >>> 5]! & (1 << (bit & 31))) === 0) return false;
    probe = (probe + step) | 0;
  }
  return true;
}
