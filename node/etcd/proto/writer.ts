/**
 * Writes a protobuf message back to front, so that the length of a nested message is known without a sizing pass.
 * Encoders therefore write their fields in reverse order:
 *
 *     const end = writer.position;
 *     encodeHeader(writer, message.header);
 *     writer.message(1, end);
 *
 * As in proto3, zero, false and empty fields are omitted.
 */

import type { Chunk } from '../../admission/chunk.ts';
import { type Bytes, isWorthSplicing, SplicedBytes } from '../../admission/spliced-bytes.ts';

const INITIAL_BYTES = 16 * 1024;
/** Headroom in a buffer that is sized after the previous large message, because similar messages vary slightly. */
const SLACK_BYTES = 1024;
/**
 * The maximum size of a buffer that is sized after the previous large message. The next message may be much smaller,
 * and would still keep the whole buffer in memory.
 */
const MOST_EXPECTED_BYTES = 64 * 1024;
const FRAME_HEAD_BYTES = 5;
const MAX_VARINT_BYTES = 10;

const VARINT = 0;
const LENGTH_DELIMITED = 2;

export class ProtoWriter {
  /** The reusable buffer for most messages. A larger message gets a new buffer, which is handed to the caller. */
  readonly #own: Buffer;
  #buffer: Buffer;
  #start: number;
  /** The chunks that are not copied, last first, each with the number of written bytes that follow it. */
  #attached: { readonly chunk: Chunk; readonly followingBytes: number }[] = [];
  #attachedBytes = 0;
  #isSplicing = false;
  /** The size of the last message that outgrew the reusable buffer. Used to size the next large buffer in one step. */
  #largeBytes = 0;

  constructor(reusableBytes: number = INITIAL_BYTES) {
    this.#own = Buffer.allocUnsafeSlow(reusableBytes);
    this.#buffer = this.#own;
    this.#start = reusableBytes;
  }

  /** The current position, measured from the end of the message. Pass it to `message` or `copySince`. */
  get position(): number {
    return this.#buffer.length - this.#start + this.#attachedBytes;
  }

  /** Finishes a nested message. `end` is the value of `position` before its fields were written. */
  message(field: number, end: number): void {
    this.#varint(this.position - end);
    this.#varint(field * 8 + LENGTH_DELIMITED);
  }

  bytes(field: number, value: Uint8Array): void {
    if (value.length > 0) this.bytesItem(field, value);
  }

  /** Writes an element of a repeated field, even if it is empty. */
  bytesItem(field: number, value: Uint8Array): void {
    this.raw(value);
    this.#varint(value.length);
    this.#varint(field * 8 + LENGTH_DELIMITED);
  }

  string(field: number, value: string): void {
    if (value.length > 0) this.bytesItem(field, Buffer.from(value));
  }

  bool(field: number, value: boolean): void {
    if (!value) return;
    this.#varint(1);
    this.#varint(field * 8 + VARINT);
  }

  /** Writes a field of any of the integer types; the value may be negative. */
  integer(field: number, value: number): void {
    if (value === 0) return;
    this.integerItem(field, value);
  }

  /** Writes an integer even if it is 0, as a oneof requires. */
  integerItem(field: number, value: number): void {
    if (value < 0) this.#bigVarint(BigInt(value));
    else this.#varint(value);
    this.#varint(field * 8 + VARINT);
  }

  /** Writes an int64 or uint64 from a bigint. */
  bigint(field: number, value: bigint): void {
    if (value === 0n) return;
    this.#bigVarint(value);
    this.#varint(field * 8 + VARINT);
  }

  /** Writes already encoded bytes. */
  raw(bytes: Uint8Array): void {
    if (this.#isSplicing && isWorthSplicing(bytes)) return this.#attach(bytes);
    this.#reserve(bytes.length);
    this.#start -= bytes.length;
    this.#buffer.set(bytes, this.#start);
  }

  /** Adds already encoded fields without copying them. The message must be finished with `finishChunks`. */
  attach(chunks: readonly Chunk[]): void {
    for (const chunk of chunks.toReversed()) this.#attach(chunk);
  }

  /**
   * Returns the fields that `encode` writes to an empty writer, and resets it. The result may reference their values,
   * which must therefore never change. `encode` must not attach chunks.
   */
  splice(encode: () => void): Bytes {
    this.#isSplicing = true;
    try {
      encode();
      const attached = this.#attached.reverse();
      const written = this.finish();
      return SplicedBytes.of(
        written,
        attached.map(({ chunk, followingBytes }) => ({
          offset: written.length - followingBytes,
          value: chunk as Buffer,
        })),
      );
    } finally {
      this.reset();
    }
  }

  /** Like `finishFrame`, for a message that may have attached chunks. Only nested messages span chunks. */
  finishChunks(): Chunk[] {
    const attached = this.#attached;
    const written = this.finishFrame();
    if (attached.length === 0) return [written];
    const chunks: Chunk[] = [];
    let from = 0;
    for (const { chunk, followingBytes } of attached.reverse()) {
      const to = written.length - followingBytes;
      chunks.push(written.subarray(from, to), chunk);
      from = to;
    }
    return [...chunks, written.subarray(from)].filter(({ length }) => length > 0);
  }

  /** Copies everything written since `end`, an earlier value of `position`. */
  copySince(end: number): Buffer {
    return Buffer.from(this.#buffer.subarray(this.#start, this.#buffer.length - end));
  }

  /**
   * Returns the message as a gRPC frame with its five-byte prefix, and resets the writer.
   *
   * @param moreBytes the size of the rest of the message, which is sent separately
   */
  finishFrame(moreBytes = 0): Buffer {
    const length = this.position + moreBytes;
    this.#reserve(FRAME_HEAD_BYTES);
    this.#start -= FRAME_HEAD_BYTES;
    this.#buffer[this.#start] = 0;
    this.#buffer.writeUInt32BE(length, this.#start + 1);
    return this.finish();
  }

  /** Returns the message and resets the writer. */
  finish(): Buffer {
    const written = this.#buffer.subarray(this.#start);
    const isOwn = this.#buffer === this.#own;
    this.reset();
    if (!isOwn) {
      this.#largeBytes = written.length;
      return written;
    }
    const copy = Buffer.allocUnsafe(written.length);
    copy.set(written);
    return copy;
  }

  /** Discards the partial output of a failed encoder. */
  reset(): void {
    this.#buffer = this.#own;
    this.#start = this.#own.length;
    if (this.#attached.length > 0) this.#attached = [];
    this.#attachedBytes = 0;
    this.#isSplicing = false;
  }

  #attach(chunk: Chunk): void {
    this.#attached.push({ chunk, followingBytes: this.#buffer.length - this.#start });
    this.#attachedBytes += chunk.length;
  }

  #varint(value: number): void {
    if (value < 0x80) {
      this.#reserve(1);
      this.#start -= 1;
      this.#buffer[this.#start] = value;
      return;
    }
    const size = sizeOf(value);
    this.#reserve(size);
    this.#start -= size;
    let at = this.#start;
    let rest = value;
    // Bitwise operators would truncate values above 31 bits.
    for (; rest > 0x7fffffff; rest = Math.floor(rest / 0x80)) this.#buffer[at++] = (rest % 0x80) | 0x80;
    for (; rest >= 0x80; rest >>>= 7) this.#buffer[at++] = (rest & 0x7f) | 0x80;
    this.#buffer[at] = rest;
  }

  #bigVarint(value: bigint): void {
    // Split the value into two numbers, because every bigint operation allocates.
    let low = Number(value & 0xffffffffn);
    let high = Number((value >> 32n) & 0xffffffffn);
    this.#reserve(MAX_VARINT_BYTES);
    const size = high === 0 ? sizeOf(low) : 4 + sizeOf(high * 16 + (low >>> 28));
    this.#start -= size;
    let at = this.#start;
    for (let left = size; left > 1; left -= 1) {
      this.#buffer[at++] = (low & 0x7f) | 0x80;
      low = ((low >>> 7) | (high << 25)) >>> 0;
      high >>>= 7;
    }
    this.#buffer[at] = low;
  }

  #reserve(bytes: number): void {
    if (this.#start >= bytes) return;
    const written = this.#buffer.subarray(this.#start);
    const expected = this.#buffer === this.#own ? Math.min(this.#largeBytes + SLACK_BYTES, MOST_EXPECTED_BYTES) : 0;
    const size = Math.max(this.#buffer.length * 2, written.length + bytes + SLACK_BYTES, expected);
    const larger = Buffer.allocUnsafeSlow(size);
    larger.set(written, size - written.length);
    this.#buffer = larger;
    this.#start = size - written.length;
  }
}

function sizeOf(value: number): number {
  let size = 1;
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) size += 1;
  return size;
}
