/** Parses frames (RFC 9113, section 4.1) from arbitrarily split chunks. */
import { ConnectionError } from './errors.ts';
import { DEFAULT_MAX_FRAME_BYTES, ErrorCode, FRAME_HEAD_BYTES } from './protocol.ts';

/** A frame whose payload is `bytes` from `start` to `end`, including any padding and priority fields. */
export type Frame = { type: number; flags: number; streamId: number; bytes: Buffer; start: number; end: number };

const EMPTY = Buffer.alloc(0);

export class FrameReader {
  #chunk: Buffer = EMPTY;
  #at = 0;
  /** The start of a frame header that spans chunks. */
  readonly #head = Buffer.alloc(FRAME_HEAD_BYTES);
  #headBytes = 0;
  /** The start of a frame payload that spans chunks. */
  #body: Buffer | null = null;
  #bodyBytes = 0;
  readonly #frame: Frame = { type: 0, flags: 0, streamId: 0, bytes: EMPTY, start: 0, end: 0 };

  /** Adds the next chunk. All frames of the previous chunk must have been read. Frames are views into their chunk. */
  push(chunk: Buffer): void {
    this.#chunk = chunk;
    this.#at = 0;
  }

  /**
   * Returns the next frame, or null if more input is needed. The same object is reused for every frame.
   * @throws ConnectionError for an oversized frame, as soon as its header arrives
   */
  next(): Frame | null {
    if (this.#body === null) {
      const length = this.#readHead();
      if (length === null) return null;
      if (length <= this.#chunk.length - this.#at) return this.#found(this.#chunk, this.#at, length);
      this.#body = Buffer.allocUnsafe(length);
      this.#bodyBytes = 0;
    }
    const body = this.#body;
    const taken = this.#chunk.copy(body, this.#bodyBytes, this.#at);
    this.#bodyBytes += taken;
    this.#at += taken;
    if (this.#bodyBytes < body.length) return this.#exhausted();
    this.#body = null;
    const frame = this.#frame;
    frame.bytes = body;
    frame.start = 0;
    frame.end = body.length;
    return frame;
  }

  /** Reads a frame header. Returns the payload length, or null if the header is incomplete. */
  #readHead(): number | null {
    if (this.#headBytes === 0 && this.#chunk.length - this.#at >= FRAME_HEAD_BYTES) {
      const at = this.#at;
      this.#at += FRAME_HEAD_BYTES;
      return this.#parseHead(this.#chunk, at);
    }
    const taken = this.#chunk.copy(this.#head, this.#headBytes, this.#at);
    this.#headBytes += taken;
    this.#at += taken;
    if (this.#headBytes < FRAME_HEAD_BYTES) return this.#exhausted();
    this.#headBytes = 0;
    return this.#parseHead(this.#head, 0);
  }

  #parseHead(bytes: Buffer, at: number): number {
    const length = (bytes[at]! << 16) | (bytes[at + 1]! << 8) | bytes[at + 2]!;
    if (length > DEFAULT_MAX_FRAME_BYTES) {
      throw new ConnectionError(ErrorCode.FrameSizeError, `frame of ${length} bytes exceeds the maximum size`);
    }
    const frame = this.#frame;
    frame.type = bytes[at + 3]!;
    frame.flags = bytes[at + 4]!;
    frame.streamId = ((bytes[at + 5]! & 0x7f) << 24) | (bytes[at + 6]! << 16) | (bytes[at + 7]! << 8) | bytes[at + 8]!;
    return length;
  }

  #found(bytes: Buffer, start: number, length: number): Frame {
    const frame = this.#frame;
    frame.bytes = bytes;
    frame.start = start;
    frame.end = start + length;
    this.#at = frame.end;
    return frame;
  }

  /** Releases the consumed chunk and the last frame. */
  #exhausted(): null {
    this.#chunk = EMPTY;
    this.#at = 0;
    this.#frame.bytes = EMPTY;
    return null;
  }
}
