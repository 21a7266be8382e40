/** A ring buffer of recent values, addressed by byte offset. */

/**
 * Values are packed into buffers (slabs) of this size, which are reused. Allocating and dropping buffers would trigger
 * frequent old-generation collections in V8.
 */
const SLAB_BYTES = 64 * 1024;

export class ValueRingBuffer {
  readonly #slabs: (Buffer | undefined)[];
  #end = 0;

  /** @param maxBytes the capacity, which is rounded to whole slabs */
  constructor(maxBytes: number) {
    this.#slabs = Array.from({ length: Math.max(1, Math.floor(maxBytes / SLAB_BYTES)) });
  }

  /** Copies a value of at most 64 KiB into the buffer and returns its offset. */
  add(value: Buffer): number {
    const left = SLAB_BYTES - (this.#end % SLAB_BYTES);
    if (value.length > left) this.#end += left;
    const start = this.#end;
    const slab = this.#slabAt(start);
    this.#slabs[slab] ??= Buffer.allocUnsafeSlow(SLAB_BYTES);
    value.copy(this.#slabs[slab], start % SLAB_BYTES);
    this.#end += value.length;
    return start;
  }

  /** Returns a copy of the value, or null if it has been overwritten. */
  get(start: number, bytes: number): Buffer | null {
    const newestSlab = Math.floor(this.#end / SLAB_BYTES);
    if (Math.floor(start / SLAB_BYTES) <= newestSlab - this.#slabs.length) return null;
    const from = start % SLAB_BYTES;
    const value = Buffer.allocUnsafe(bytes);
    this.#slabs[this.#slabAt(start)]!.copy(value, 0, from, from + bytes);
    return value;
  }

  #slabAt(position: number): number {
    return Math.floor(position / SLAB_BYTES) % this.#slabs.length;
  }
}
