/**
 * Buffers outgoing frames until the end of the event loop iteration. Small frames are copied into one shared buffer,
 * the "slab". Large payloads are referenced until the write.
 */
import type { Bytes } from '../admission/spliced-bytes.ts';
import { type ErrorCode, Flag, FRAME_HEAD_BYTES, FrameType } from './protocol.ts';

/** Payloads of this size or larger are not copied into the slab. */
const NO_COPY_BYTES = 1024;
const MIN_SLAB_BYTES = 1024;
const MAX_SLAB_BYTES = 64 * 1024;

export class Output {
  #slab: Buffer = Buffer.alloc(0);
  /** The bounds of the bytes in the slab that are not yet in `#pieces`. */
  #start = 0;
  #end = 0;
  #pieces: Bytes[] = [];
  #bytes = 0;
  /**
   * The size of the next slab. It adapts to the load, so that an idle connection holds little memory and a busy one
   * does not allocate in every iteration.
   */
  #nextSlabBytes = MIN_SLAB_BYTES;

  /** The number of bytes that `take` would return. */
  get bytes(): number {
    return this.#bytes;
  }

  frame(type: number, flags: number, streamId: number, payload: Bytes): void {
    const { length } = payload;
    if (length >= NO_COPY_BYTES) {
      this.#head(length, type, flags, streamId, 0);
      this.#cut();
      this.#pieces.push(payload);
    } else {
      const at = this.#head(length, type, flags, streamId, length);
      payload.copy(this.#slab, at);
    }
    this.#bytes += length;
  }

  rstStream(streamId: number, code: ErrorCode): void {
    this.#number(FrameType.RstStream, streamId, code);
  }

  windowUpdate(streamId: number, bytes: number): void {
    this.#number(FrameType.WindowUpdate, streamId, bytes);
  }

  settingsAck(): void {
    this.#head(0, FrameType.Settings, Flag.Ack, 0, 0);
  }

  goAway(lastStreamId: number, code: ErrorCode, reason: string): void {
    const payload = Buffer.alloc(8 + reason.length);
    payload.writeUInt32BE(lastStreamId, 0);
    payload.writeUInt32BE(code, 4);
    payload.write(reason, 8, 'latin1');
    this.frame(FrameType.GoAway, Flag.None, 0, payload);
  }

  /** Removes and returns all frames, in order. */
  take(): Bytes[] {
    this.#cut();
    const pieces = this.#pieces;
    this.#pieces = [];
    // Shrink the slab size gradually. Otherwise, one small write between two bursts, such as a ping acknowledgement,
    // would make the next burst start with a tiny slab.
    this.#nextSlabBytes = Math.min(
      MAX_SLAB_BYTES,
      Math.max(MIN_SLAB_BYTES, this.#bytes * 4, this.#nextSlabBytes >>> 1),
    );
    this.#bytes = 0;
    return pieces;
  }

  #number(type: number, streamId: number, value: number): void {
    const at = this.#head(4, type, Flag.None, streamId, 4);
    writeUInt32(this.#slab, at, value);
    this.#bytes += 4;
  }

  /** Writes a frame header and reserves `reservedBytes` after it. Returns the payload's offset in the slab. */
  #head(length: number, type: number, flags: number, streamId: number, reservedBytes: number): number {
    if (this.#slab.length - this.#end < FRAME_HEAD_BYTES + reservedBytes) this.#grow(FRAME_HEAD_BYTES + reservedBytes);
    const slab = this.#slab;
    const at = this.#end;
    slab[at] = length >>> 16;
    slab[at + 1] = length >>> 8;
    slab[at + 2] = length;
    slab[at + 3] = type;
    slab[at + 4] = flags;
    writeUInt32(slab, at + 5, streamId);
    this.#end = at + FRAME_HEAD_BYTES + reservedBytes;
    this.#bytes += FRAME_HEAD_BYTES;
    return at + FRAME_HEAD_BYTES;
  }

  #cut(): void {
    if (this.#end > this.#start) this.#pieces.push(this.#slab.subarray(this.#start, this.#end));
    this.#start = this.#end;
  }

  #grow(needed: number): void {
    this.#cut();
    this.#slab = Buffer.allocUnsafe(Math.max(needed, this.#nextSlabBytes));
    this.#start = 0;
    this.#end = 0;
    this.#nextSlabBytes = Math.min(MAX_SLAB_BYTES, this.#nextSlabBytes * 2);
  }
}

function writeUInt32(bytes: Buffer, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}
