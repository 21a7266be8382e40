/** Appends numbers and bytes to a growing buffer, for every format in this directory. */
import { invariant } from '../commands/errors.ts';

/** Larger records get their own allocation. */
const MAX_SHARED_BYTES = 8 * 1024;
const SLAB_BYTES = 64 * 1024;

/**
 * Memory shared by consecutive records, so that a small record costs a single object. A slab is freed only when all of
 * its records are unreachable, so records that share a slab should have similar lifetimes.
 */
export class Slab {
  bytes: Buffer = Buffer.allocUnsafeSlow(SLAB_BYTES);
  used = 0;
}

const shortLived = new Slab();

/** Whether a record from `ByteWriter` is too large to share its memory with others. */
export function hasOwnMemory(record: Buffer): boolean {
  return record.length > MAX_SHARED_BYTES;
}

export class ByteWriter {
  readonly #slab: Slab;
  #buffer: Buffer;
  #start: number;
  #position: number;
  #end: number;

  /** @param sizeBytes an estimate of the final size; a good estimate saves a copy */
  constructor(sizeBytes: number, slab: Slab = shortLived) {
    this.#slab = slab;
    if (sizeBytes > MAX_SHARED_BYTES) {
      this.#buffer = Buffer.allocUnsafeSlow(sizeBytes);
      this.#start = 0;
    } else {
      if (slab.used + sizeBytes > SLAB_BYTES) {
        slab.bytes = Buffer.allocUnsafeSlow(SLAB_BYTES);
        slab.used = 0;
      }
      this.#buffer = slab.bytes;
      this.#start = slab.used;
      slab.used += sizeBytes;
    }
    this.#position = this.#start;
    this.#end = this.#start + sizeBytes;
  }

  /** Returns what was written. The writer must not be used afterwards. */
  finish(): Buffer {
    const slab = this.#slab;
    // Return the unused space to the slab, unless another record has been started since.
    if (this.#buffer === slab.bytes && this.#end === slab.used) slab.used = this.#position;
    return this.#buffer.subarray(this.#start, this.#position);
  }

  u8(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#position++] = value;
  }

  /** Writes 32 bits in big-endian order, so that RocksDB keys sort by these numbers. */
  u32(value: number): void {
    this.#reserve(4);
    this.#position = this.#buffer.writeUInt32BE(value, this.#position);
  }

  u48(value: number): void {
    this.#reserve(6);
    this.#position = this.#buffer.writeUIntBE(value, this.#position, 6);
  }

  u64(value: bigint): void {
    this.#reserve(8);
    this.#position = this.#buffer.writeBigUInt64BE(value, this.#position);
  }

  /** Writes an integer from 0 to 2^53 - 1 as LEB128. */
  varint(value: number): void {
    // A closure for the message would be allocated on every call.
    if (!Number.isSafeInteger(value) || value < 0) invariant(false, `${value} is not a safe non-negative integer`);
    this.#reserve(8);
    let rest = value;
    // Bit operations only work on 32 bits.
    while (rest > 0x7fff_ffff) {
      this.#buffer[this.#position++] = (rest % 128) | 128;
      rest = Math.floor(rest / 128);
    }
    while (rest > 127) {
      this.#buffer[this.#position++] = (rest & 127) | 128;
      rest >>>= 7;
    }
    this.#buffer[this.#position++] = rest;
  }

  /** Writes a safe integer as a sign byte and a varint. */
  signed(value: number): void {
    this.u8(value < 0 ? 1 : 0);
    this.varint(Math.abs(value));
  }

  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#buffer.set(bytes, this.#position);
    this.#position += bytes.length;
  }

  /** Writes length-prefixed bytes. */
  bytes(bytes: Uint8Array): void {
    this.varint(bytes.length);
    this.raw(bytes);
  }

  text(text: string): void {
    const sizeBytes = Buffer.byteLength(text);
    this.varint(sizeBytes);
    this.#reserve(sizeBytes);
    this.#position += this.#buffer.write(text, this.#position);
  }

  #reserve(sizeBytes: number): void {
    if (this.#position + sizeBytes <= this.#end) return;
    const length = this.#position - this.#start;
    const larger = Buffer.allocUnsafeSlow(Math.max(length + sizeBytes, 2 * (this.#end - this.#start)));
    this.#buffer.copy(larger, 0, this.#start, this.#position);
    this.#buffer = larger;
    this.#start = 0;
    this.#position = length;
    this.#end = larger.length;
  }
}
