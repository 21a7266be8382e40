/**
 * Assigns sequential numbers to keys, using memory that V8's garbage collector does not scan. A `Map` with this many
 * strings would add a pause to each collection. The table has a fixed size and can only be cleared as a whole.
 */
import { hashText } from '../text-hash.ts';

const SEED = 0x811c9dc5;

export class KeyTable {
  readonly #maxKeys: number;
  /** The concatenated bytes of all keys. */
  readonly #bytes: Buffer;
  readonly #ends: Uint32Array;
  /** A hash table with linear probing. Each slot holds a key's number plus one, or 0 if it is empty. */
  readonly #slots: Uint32Array;
  #count = 0;

  /** @param maxKeys the capacity in keys, which must be a power of two */
  constructor(maxKeys: number, maxKeyBytes: number) {
    this.#maxKeys = maxKeys;
    this.#bytes = Buffer.alloc(maxKeyBytes);
    this.#ends = new Uint32Array(maxKeys);
    this.#slots = new Uint32Array(2 * maxKeys);
  }

  /** The key's number, or -1 if it is not in the table. */
  find(keyText: string): number {
    return this.#slots[this.#slotOf(keyText)]! - 1;
  }

  /** Adds a new key and returns its number, or -1 if the table is full. */
  add(keyText: string): number {
    const number = this.#count;
    const start = this.#startOf(number);
    if (number === this.#maxKeys || start + keyText.length > this.#bytes.length) return -1;
    this.#bytes.write(keyText, start, 'latin1');
    this.#ends[number] = start + keyText.length;
    this.#slots[this.#slotOf(keyText)] = number + 1;
    this.#count += 1;
    return number;
  }

  /** All keys in the order of their numbers. */
  *texts(): Iterable<string> {
    for (let n = 0; n < this.#count; n += 1) {
      yield this.#bytes.toString('latin1', this.#startOf(n), this.#ends[n]);
    }
  }

  clear(): void {
    this.#slots.fill(0);
    this.#count = 0;
  }

  /** The slot that holds this key, or the empty slot where it belongs. */
  #slotOf(keyText: string): number {
    const mask = this.#slots.length - 1;
    let slot = hashText(keyText, SEED) & mask;
    for (; ; slot = (slot + 1) & mask) {
      const number = this.#slots[slot]! - 1;
      if (number === -1 || this.#isAt(number, keyText)) return slot;
    }
  }

  #isAt(number: number, keyText: string): boolean {
    const start = this.#startOf(number);
    if (this.#ends[number]! - start !== keyText.length) return false;
    for (let n = 0; n < keyText.length; n += 1) {
      if (this.#bytes[start + n] !== keyText.charCodeAt(n)) return false;
    }
    return true;
  }

  #startOf(number: number): number {
    return number === 0 ? 0 : this.#ends[number - 1]!;
  }
}
