/**
 * Parses gRPC messages from a stream of chunks. Each message has a compression flag, a four-byte length and a payload.
 */
import { gunzipSync } from 'node:zlib';
import type { Transfer } from '../../admission/transfer.ts';
import { Code, GrpcError } from './status.ts';

/** A call's `grpc-encoding`. A flag on each message says whether that message is compressed. */
export type Encoding = 'identity' | 'gzip';

type Meter = Pick<Transfer, 'resize' | 'advance'>;

const HEAD_BYTES = 5;
const COMPRESSED = 1;
/**
 * Limits a message's buffer to this multiple of the bytes received. Otherwise, a client could reserve megabytes by
 * sending only a prefix that announces a large message.
 */
const MAX_GROWTH_FACTOR = 8;
const EMPTY = Buffer.alloc(0);

/** Fast path for the common chunk that holds exactly one message. Returns null if a `MessageReader` is needed. */
export function soleMessage(chunk: Buffer, maxBytes: number): Buffer | null {
  if (chunk.length < HEAD_BYTES || chunk[0] !== 0) return null;
  const length = chunk.readUInt32BE(1);
  return length === chunk.length - HEAD_BYTES && length <= maxBytes ? chunk.subarray(HEAD_BYTES) : null;
}

export class MessageReader {
  readonly #maxBytes: number;
  readonly #encoding: Encoding;
  readonly #meter: Meter | null;
  /** The unconsumed bytes are between `#start` and `#end`. */
  #bytes: Buffer = EMPTY;
  #start = 0;
  #end = 0;
  /** Whether the reader owns the buffer and can append after `#end`. Otherwise the buffer is the latest chunk. */
  #isOwn = false;

  constructor(maxBytes: number, encoding: Encoding, meter: Meter | null = null) {
    this.#maxBytes = maxBytes;
    this.#encoding = encoding;
    this.#meter = meter;
  }

  push(chunk: Buffer): void {
    this.#meter?.advance(chunk.length);
    if (this.#start === this.#end) {
      this.#bytes = chunk;
      this.#start = 0;
      this.#end = chunk.length;
      this.#isOwn = false;
      return;
    }
    const left = this.#end - this.#start;
    const hasCapacity = this.#isOwn && this.#end + chunk.length <= this.#bytes.length;
    if (!hasCapacity) this.#moveTo(Math.max(left + chunk.length, this.#bufferFor(left)));
    this.#end += chunk.copy(this.#bytes, this.#end);
  }

  /**
   * Returns the next message without copying it, or null if more data is needed.
   * @throws GrpcError as soon as the prefix shows that the message is too large or has an invalid compression flag
   */
  next(): Buffer | null {
    const start = this.#start + HEAD_BYTES;
    if (start > this.#end) return null;
    const flag = this.#bytes[this.#start]!;
    this.#assertFlag(flag);
    const length = this.#bytes.readUInt32BE(this.#start + 1);
    if (length > this.#maxBytes) {
      throw new GrpcError(
        Code.ResourceExhausted,
        `grpc: received message larger than max (${length} vs. ${this.#maxBytes})`,
        'request_size',
      );
    }
    const end = start + length;
    if (end > this.#end) return null;
    this.#start = end;
    const message = this.#bytes.subarray(start, end);
    return flag === COMPRESSED ? decompressed(message, this.#maxBytes) : message;
  }

  /**
   * Copies the remaining bytes to a private buffer and charges them to the budget. Call this after consuming all
   * complete messages. Without the copy, a few leftover bytes would keep the whole network buffer in memory, including
   * frames of other streams.
   * @throws LimitError if the budget is spent
   */
  charge(): void {
    if (this.#start === this.#end) this.#bytes = EMPTY;
    else if (!this.#isOwn) this.#moveTo(this.#end - this.#start);
    this.#meter?.resize(this.#bytes.length);
  }

  /** The size of the incomplete message with its prefix, or 0 if the prefix is incomplete too. */
  get announcedBytes(): number {
    return this.#end - this.#start < HEAD_BYTES ? 0 : HEAD_BYTES + this.#bytes.readUInt32BE(this.#start + 1);
  }

  /** Allocates the whole incomplete message, once its memory is reserved. */
  allocateAnnounced(): void {
    if (this.announcedBytes > this.#bytes.length) this.#moveTo(this.announcedBytes);
  }

  /** Drops the remaining bytes when no more messages will be read. */
  release(): void {
    this.#bytes = EMPTY;
    this.#start = 0;
    this.#end = 0;
    this.#meter?.resize(0);
  }

  /**
   * The buffer size for a message of which `bytes` have arrived. Uses the announced size as soon as the growth limit
   * allows, to reduce copying.
   */
  #bufferFor(bytes: number): number {
    const announced = this.announcedBytes;
    return announced > bytes && announced <= MAX_GROWTH_FACTOR * bytes ? announced : 2 * bytes;
  }

  #moveTo(bytes: number): void {
    const own = Buffer.allocUnsafeSlow(bytes);
    this.#end = this.#bytes.copy(own, 0, this.#start, this.#end);
    this.#start = 0;
    this.#bytes = own;
    this.#isOwn = true;
  }

  #assertFlag(flag: number): void {
    if (flag > COMPRESSED) throw new GrpcError(Code.Internal, `grpc: received unexpected payload format ${flag}`);
    if (flag === COMPRESSED && this.#encoding === 'identity') {
      throw new GrpcError(Code.Internal, 'grpc: compressed flag set with identity or empty encoding');
    }
  }
}

/** Decompresses synchronously. Messages are small, so this is faster than a round trip to the thread pool. */
function decompressed(message: Buffer, maxBytes: number): Buffer {
  try {
    return gunzipSync(message, { maxOutputLength: maxBytes });
  } catch (error) {
    const { code, message: reason } = error as NodeJS.ErrnoException;
    if (code !== 'ERR_BUFFER_TOO_LARGE') {
      throw new GrpcError(Code.Internal, `grpc: failed to decompress the received message: ${reason}`);
    }
    throw new GrpcError(
      Code.ResourceExhausted,
      `grpc: received message after decompression larger than max ${maxBytes}`,
      'request_size',
    );
  }
}
