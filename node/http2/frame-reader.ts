/** Reads a client's frames (RFC 9113, section 4.1) from arbitrarily split chunks, and validates them. */
import { ConnectionError } from './errors.ts';
import { DEFAULT_MAX_FRAME_BYTES, ErrorCode, Flag, FRAME_HEAD_BYTES, FrameType, PREFACE } from './protocol.ts';

/** A frame whose payload is `bytes` from `start` to `end`, including any padding and priority fields. */
export type Frame = { type: number; flags: number; streamId: number; bytes: Buffer; start: number; end: number };

export const PRIORITY_BYTES = 5;
const EMPTY = Buffer.alloc(0);

/** Strips the client's connection preface (section 3.4), which may span several chunks. */
export class Preface {
  #seenBytes = 0;

  get isComplete(): boolean {
    return this.#seenBytes === PREFACE.length;
  }

  /**
   * Returns the part of the chunk that follows the preface.
   * @throws ConnectionError at the first byte that differs from the preface
   */
  strip(chunk: Buffer): Buffer {
    const length = Math.min(chunk.length, PREFACE.length - this.#seenBytes);
    const expected = PREFACE.subarray(this.#seenBytes, this.#seenBytes + length);
    if (!expected.equals(chunk.subarray(0, length))) {
      throw new ConnectionError(ErrorCode.ProtocolError, 'invalid HTTP/2 preface');
    }
    this.#seenBytes += length;
    return chunk.subarray(length);
  }
}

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

/**
 * Makes the checks that are independent of stream state (section 6).
 * @throws ConnectionError
 */
export function validateFrame(frame: Frame): void {
  switch (frame.type) {
    case FrameType.Data:
    case FrameType.Priority:
      return assertOnStream(frame);
    case FrameType.Headers:
      if (frame.streamId % 2 === 0) throw new ConnectionError(ErrorCode.ProtocolError, 'client stream IDs must be odd');
      return;
    case FrameType.RstStream:
      assertOnStream(frame);
      return assertSize(frame, 4);
    case FrameType.Settings:
      assertOnConnection(frame);
      if ((frame.flags & Flag.Ack) !== 0) assertSize(frame, 0);
      return;
    case FrameType.PushPromise:
      throw new ConnectionError(ErrorCode.ProtocolError, 'clients must not send PUSH_PROMISE');
    case FrameType.Ping:
      assertOnConnection(frame);
      return assertSize(frame, 8);
    case FrameType.GoAway:
      assertOnConnection(frame);
      if (frame.end - frame.start < 8) throw new ConnectionError(ErrorCode.FrameSizeError, 'invalid GOAWAY frame size');
      return;
    case FrameType.WindowUpdate:
      return assertSize(frame, 4);
  }
}

function assertOnStream({ streamId }: Frame): void {
  if (streamId === 0) throw new ConnectionError(ErrorCode.ProtocolError, 'stream frame with stream ID 0');
}

function assertOnConnection({ streamId }: Frame): void {
  if (streamId !== 0) throw new ConnectionError(ErrorCode.ProtocolError, 'connection frame with a nonzero stream ID');
}

function assertSize({ start, end }: Frame, size: number): void {
  if (end - start !== size) throw new ConnectionError(ErrorCode.FrameSizeError, `invalid frame size ${end - start}`);
}

/**
 * Adjusts the frame's `start` and `end` to exclude its padding (sections 6.1 and 6.2).
 * @throws ConnectionError
 */
export function stripPadding(frame: Frame): void {
  if ((frame.flags & Flag.Padded) === 0) return;
  if (frame.end === frame.start)
    throw new ConnectionError(ErrorCode.FrameSizeError, 'frame too short for the pad length');
  const padding = frame.bytes[frame.start]!;
  frame.start += 1;
  frame.end -= padding;
  if (frame.end < frame.start) throw new ConnectionError(ErrorCode.ProtocolError, 'padding exceeds the frame size');
}

/**
 * Strips the priority fields, and returns the stream dependency or null if there is none. The caller needs it because a
 * self-dependency is still an error (RFC 7540, section 5.3.1).
 * @throws ConnectionError
 */
export function stripPriority(frame: Frame): number | null {
  if ((frame.flags & Flag.Priority) === 0) return null;
  if (frame.end - frame.start < PRIORITY_BYTES) {
    throw new ConnectionError(ErrorCode.FrameSizeError, 'frame too short for the priority fields');
  }
  const dependency = frame.bytes.readUInt32BE(frame.start) & 0x7fffffff;
  frame.start += PRIORITY_BYTES;
  return dependency;
}
