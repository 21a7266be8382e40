/**
 * Takes gRPC's messages out of a stream of chunks. Each message is a flag for compression, its length in four bytes,
 * and its content.
 */
import { gunzipSync } from 'node:zlib';
import type { BufferBudget } from './buffer-budget.ts';
import { Code, GrpcError } from './status.ts';

/** How a call compresses its messages, as its header `grpc-encoding` says. Each message says by its flag whether it is compressed. */
export type Encoding = 'identity' | 'gzip';

const HEAD_BYTES = 5;
const COMPRESSED = 1;
/** The room for a message is at most so many times what has arrived of it: five bytes of a head must not take megabytes of the budget. */
const MAX_GROWTH_FACTOR = 8;
const EMPTY = Buffer.alloc(0);

/** The message in a chunk that is exactly one message, as most are; null when it takes a `MessageReader` to tell. */
export function soleMessage(chunk: Buffer, maxBytes: number): Buffer | null {
  if (chunk.length < HEAD_BYTES || chunk[0] !== 0) return null;
  const length = chunk.readUInt32BE(1);
  return length === chunk.length - HEAD_BYTES && length <= maxBytes ? chunk.subarray(HEAD_BYTES) : null;
}

export class MessageReader {
  readonly #maxBytes: number;
  readonly #encoding: Encoding;
  readonly #budget: BufferBudget;
  /** What has come and was not taken yet lies between `#start` and `#end`. */
  #bytes: Buffer = EMPTY;
  #start = 0;
  #end = 0;
  /** Whether the memory is the reader's own, with room behind `#end`; else it is the chunk that came last. */
  #isOwn = false;
  /** The bytes that the budget has been told of. */
  #charged = 0;

  constructor(maxBytes: number, encoding: Encoding, budget: BufferBudget) {
    this.#maxBytes = maxBytes;
    this.#encoding = encoding;
    this.#budget = budget;
  }

  push(chunk: Buffer): void {
    if (this.#start === this.#end) {
      this.#bytes = chunk;
      this.#start = 0;
      this.#end = chunk.length;
      this.#isOwn = false;
      return;
    }
    const left = this.#end - this.#start;
    const hasRoom = this.#isOwn && this.#end + chunk.length <= this.#bytes.length;
    if (!hasRoom) this.#moveTo(Math.max(left + chunk.length, this.#roomFor(left)));
    this.#end += chunk.copy(this.#bytes, this.#end);
  }

  /**
   * The next message; null until there is more. It is a view of the memory that it came in.
   * @throws GrpcError for one that is too large or compressed as it may not be, as soon as its head is there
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
      );
    }
    const end = start + length;
    if (end > this.#end) return null;
    this.#start = end;
    const message = this.#bytes.subarray(start, end);
    return flag === COMPRESSED ? decompressed(message, this.#maxBytes) : message;
  }

  /**
   * Keeps what is left in memory of its own, and tells the budget how much that is. To be called when all whole messages were
   * taken: a chunk has frames of other streams too, and a few bytes of a message would keep all of it. @throws GrpcError when
   * all callers hold too much
   */
  charge(): void {
    if (this.#start === this.#end) this.#bytes = EMPTY;
    else if (!this.#isOwn) this.#moveTo(this.#end - this.#start);
    this.#change(this.#bytes.length);
  }

  /** Drops what is left, because no more messages are taken. */
  release(): void {
    this.#bytes = EMPTY;
    this.#start = 0;
    this.#end = 0;
    this.#change(0);
  }

  /** The room for a message of which so many bytes are here: all that it announces as soon as that is allowed, so that it is copied less. */
  #roomFor(bytes: number): number {
    const announced = bytes < HEAD_BYTES ? 0 : HEAD_BYTES + this.#bytes.readUInt32BE(this.#start + 1);
    return announced > bytes && announced <= MAX_GROWTH_FACTOR * bytes ? announced : 2 * bytes;
  }

  #moveTo(bytes: number): void {
    const own = Buffer.allocUnsafeSlow(bytes);
    this.#end = this.#bytes.copy(own, 0, this.#start, this.#end);
    this.#start = 0;
    this.#bytes = own;
    this.#isOwn = true;
  }

  #change(bytes: number): void {
    const before = this.#charged;
    if (before === bytes) return;
    this.#charged = bytes;
    this.#budget.change(before, bytes);
  }

  #assertFlag(flag: number): void {
    if (flag > COMPRESSED) throw new GrpcError(Code.Internal, `grpc: received unexpected payload format ${flag}`);
    if (flag === COMPRESSED && this.#encoding === 'identity') {
      throw new GrpcError(Code.Internal, 'grpc: compressed flag set with identity or empty encoding');
    }
  }
}

/** Decompresses on this thread: small as messages are, that takes less time than the way to another thread and back. */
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
    );
  }
}
