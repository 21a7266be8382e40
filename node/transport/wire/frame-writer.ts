/**
 * Buffers frames until they are written to a socket. Small fields are copied into one buffer, and large payloads are
 * referenced.
 *
 * A frame is: body length (u32, little endian), CRC-32 of the body (u32), body. The CRC is needed because TCP's
 * checksum misses one in 65,536 corrupt segments, and some virtual networks skip it entirely. A flipped bit in an entry
 * would make replicas diverge permanently.
 */
import { crc32 } from 'node:zlib';

export const FRAME_HEADER_BYTES = 8;

/** Payloads of this size or larger are referenced, which is cheaper than copying. */
const BY_REFERENCE_BYTES = 16 * 1024;
const FIRST_BUFFER_BYTES = 4 * 1024;
/** A buffer that grew beyond this size in a burst is not retained. */
const KEPT_BUFFER_BYTES = 256 * 1024;
const NO_BYTES = Buffer.alloc(0);

/** A payload to insert before the byte at `at`. */
type Reference = { at: number; readonly data: Uint8Array };

export class FrameWriter {
  readonly #maxFrameBytes: number;
  #buffer: Buffer = NO_BYTES;
  /** All bytes before this offset have been taken. */
  #start = 0;
  #position = 0;
  #references: Reference[] = [];
  #referencedBytes = 0;
  /** Where the current frame starts, in the buffer and in the references. */
  #frameStart = 0;
  #frameReferences = 0;
  /** The number of `take` results not yet released. While it is nonzero, the socket may still read from the buffer. */
  #outstanding = 0;

  constructor(maxFrameBytes: number) {
    this.#maxFrameBytes = maxFrameBytes;
  }

  /** Size of the complete frames that have not been taken. */
  get pendingBytes(): number {
    return this.#position - this.#start + this.#referencedBytes;
  }

  /** Size of the current frame's body. */
  get bodyBytes(): number {
    let bytes = this.#position - this.#frameStart - FRAME_HEADER_BYTES;
    for (let i = this.#frameReferences; i < this.#references.length; i++) bytes += this.#references[i]!.data.length;
    return bytes;
  }

  begin(type: number): void {
    this.#reserve(FRAME_HEADER_BYTES + 1);
    this.#frameStart = this.#position;
    this.#frameReferences = this.#references.length;
    this.#position += FRAME_HEADER_BYTES;
    this.#buffer[this.#position++] = type;
  }

  /** Ends the frame. If it exceeds the size limit, discards it and returns false. */
  end(): boolean {
    const bodyStart = this.#frameStart + FRAME_HEADER_BYTES;
    const bodyBytes = this.bodyBytes;
    if (bodyBytes > this.#maxFrameBytes) {
      this.#leaveOut();
      return false;
    }
    let checksum = 0;
    let from = bodyStart;
    for (let i = this.#frameReferences; i < this.#references.length; i++) {
      const { at, data } = this.#references[i]!;
      checksum = crc32(data, crc32(this.#buffer.subarray(from, at), checksum));
      from = at;
    }
    checksum = crc32(this.#buffer.subarray(from, this.#position), checksum);
    this.#buffer.writeUInt32LE(bodyBytes, this.#frameStart);
    this.#buffer.writeUInt32LE(checksum, this.#frameStart + 4);
    return true;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#position++] = value;
  }

  /** Writes a nonnegative integer below 2^53 as a varint: seven bits per byte, least significant first. */
  natural(value: number): void {
    if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`cannot send ${value} as a natural number`);
    this.#reserve(8);
    let rest = value;
    for (; rest >= 0x8000_0000; rest = Math.floor(rest / 128)) this.#buffer[this.#position++] = (rest % 128) | 0x80;
    for (; rest >= 0x80; rest >>>= 7) this.#buffer[this.#position++] = (rest & 0x7f) | 0x80;
    this.#buffer[this.#position++] = rest;
  }

  float(value: number): void {
    this.#reserve(8);
    this.#position = this.#buffer.writeDoubleLE(value, this.#position);
  }

  /** Writes length-prefixed bytes. */
  bytes(data: Uint8Array): void {
    this.natural(data.length);
    this.raw(data);
  }

  /** Writes bytes without a length prefix. They must be the last field of their frame. */
  raw(data: Uint8Array): void {
    if (data.length >= BY_REFERENCE_BYTES) {
      this.#references.push({ at: this.#position, data });
      this.#referencedBytes += data.length;
      return;
    }
    this.#reserve(data.length);
    this.#buffer.set(data, this.#position);
    this.#position += data.length;
  }

  text(value: string): void {
    const sizeBytes = Buffer.byteLength(value);
    this.natural(sizeBytes);
    this.#reserve(sizeBytes);
    this.#position += this.#buffer.write(value, this.#position);
  }

  /**
   * Takes complete frames, oldest first: up to `maxBytes`, but at least one. Call `release` once the socket is done
   * with them.
   */
  take(maxBytes: number = Number.POSITIVE_INFINITY): Uint8Array[] {
    const end =
      this.pendingBytes <= maxBytes
        ? { position: this.#position, references: this.#references.length }
        : this.#endOfFrames(maxBytes);
    const parts: Uint8Array[] = [];
    let from = this.#start;
    for (const { at, data } of this.#references.splice(0, end.references)) {
      if (at > from) parts.push(this.#buffer.subarray(from, at));
      parts.push(data);
      from = at;
      this.#referencedBytes -= data.length;
    }
    if (end.position > from) parts.push(this.#buffer.subarray(from, end.position));
    this.#start = end.position;
    this.#outstanding += 1;
    return parts;
  }

  release(): void {
    this.#outstanding -= 1;
    if (this.#outstanding > 0 || this.#position > this.#start) return;
    this.#start = 0;
    this.#position = 0;
    if (this.#buffer.length > KEPT_BUFFER_BYTES) this.#buffer = NO_BYTES;
  }

  /** The end of the last frame that `take` may return, in the buffer and in the references. */
  #endOfFrames(maxBytes: number): { readonly position: number; readonly references: number } {
    let position = this.#start;
    let references = 0;
    let bytes = 0;
    while (position < this.#position) {
      let frameBytes = FRAME_HEADER_BYTES + this.#buffer.readUInt32LE(position);
      bytes += frameBytes;
      if (bytes > maxBytes && position > this.#start) break;
      // Referenced payloads take no space in the buffer.
      while (references < this.#references.length) {
        const { at, data } = this.#references[references]!;
        if (at - position >= frameBytes) break;
        frameBytes -= data.length;
        references += 1;
      }
      position += frameBytes;
    }
    return { position, references };
  }

  #leaveOut(): void {
    this.#position = this.#frameStart;
    for (let i = this.#frameReferences; i < this.#references.length; i++) {
      this.#referencedBytes -= this.#references[i]!.data.length;
    }
    this.#references.length = this.#frameReferences;
  }

  /**
   * Grows the buffer. Taken bytes stay in place, because the socket may be reading them; the rest move to a new buffer.
   */
  #reserve(sizeBytes: number): void {
    if (this.#position + sizeBytes <= this.#buffer.length) return;
    const kept = this.#position - this.#start;
    let capacity = Math.max(this.#buffer.length, FIRST_BUFFER_BYTES);
    while (capacity < 2 * kept + sizeBytes) capacity *= 2;
    const next = Buffer.allocUnsafeSlow(capacity);
    this.#buffer.copy(next, 0, this.#start, this.#position);
    for (const reference of this.#references) reference.at -= this.#start;
    this.#frameStart -= this.#start;
    this.#position = kept;
    this.#start = 0;
    this.#buffer = next;
  }
}
