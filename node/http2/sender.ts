/**
 * The sending half of a connection. The frames of one event loop iteration are written together. Data is subject to
 * flow control (RFC 9113, section 5.2) and socket backpressure. Waiting streams are served round-robin, one frame each.
 */

import type { Socket } from 'node:net';
import { TurnoverMap } from '../../platform/runtime/turnover-map.ts';
import type { Bytes } from '../admission/spliced-bytes.ts';
import { LARGE_RESPONSE_BYTES, type Transfer } from '../admission/transfer.ts';
import { writeGathered } from './gathered-write.ts';
import { TABLE_SIZE_ZERO } from './hpack/encode.ts';
import { Output } from './output.ts';
import {
  DEFAULT_HEADER_TABLE_BYTES,
  DEFAULT_MAX_FRAME_BYTES,
  DEFAULT_WINDOW_BYTES,
  Flag,
  FrameType,
  MAX_WINDOW_BYTES,
} from './protocol.ts';
import type { SettingsChange } from './settings.ts';
import { NO_TRAILERS, type Stream, type StreamOwner } from './stream.ts';

/** Maximum size of one write. Further data waits until the socket has accepted it. */
const MAX_WRITE_BYTES = 256 * 1024;
/**
 * Clients are assumed to read data in blocks of this size, as Go's client does, and may send control frames after each
 * block.
 */
const CHUNK_BYTES = 4096;

export class Sender {
  /** Frames that flow control does not hold back. Call `schedule` after adding to it. */
  readonly output: Output = new Output();
  /** Writes as much as flow control and the socket allow. */
  readonly flush: () => void;
  readonly #socket: Socket;
  readonly #flushScheduler: FlushScheduler;
  /** Called when a stream has been completely sent. */
  readonly #onFinished: (stream: Stream) => void;
  /** Counts a slow client's buffered response toward the memory budget. */
  readonly #hold: (stream: Stream) => Transfer;
  #window = DEFAULT_WINDOW_BYTES;
  #streamWindow = DEFAULT_WINDOW_BYTES;
  /** Streams with queued data and an open stream window. */
  readonly #ready = new TurnoverMap<Stream>();
  #waitingBytes = 0;
  #dataChunks = 0;
  #mustSendTableSize = false;
  #isScheduled = false;

  constructor(
    { socket, client }: Pick<StreamOwner, 'socket' | 'client'>,
    flushScheduler: FlushScheduler,
    onFinished: (stream: Stream) => void,
    hold: (stream: Stream) => Transfer,
  ) {
    this.#socket = socket;
    this.flush = client.guard(() => this.#flush());
    this.#flushScheduler = flushScheduler;
    this.#onFinished = onFinished;
    this.#hold = hold;
  }

  /** The initial send window of a new stream. */
  get streamWindow(): number {
    return this.#streamWindow;
  }

  /** The total number of `CHUNK_BYTES` blocks of data sent. Each DATA frame counts as at least one. */
  get dataChunks(): number {
    return this.#dataChunks;
  }

  /** The size of the queued data of all streams. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** Whether the socket is applying backpressure. */
  get isBlocked(): boolean {
    return this.#socket.writableNeedDrain;
  }

  schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#flushScheduler.schedule(this);
  }

  /**
   * Applies the client's settings.
   * @param streams the open streams
   */
  apply({ headerTableBytes, initialWindowBytes }: SettingsChange, streams: Iterable<Stream>): boolean {
    if (headerTableBytes !== undefined && headerTableBytes < DEFAULT_HEADER_TABLE_BYTES) this.#mustSendTableSize = true;
    if (initialWindowBytes === undefined) return true;
    const by = initialWindowBytes - this.#streamWindow;
    this.#streamWindow = initialWindowBytes;
    for (const stream of streams) if (!this.raiseStreamWindow(stream, by)) return false;
    return true;
  }

  /** Increases the connection's window. Returns false on overflow. */
  raiseWindow(by: number): boolean {
    this.#window += by;
    if (this.#ready.size > 0) this.schedule();
    return this.#window <= MAX_WINDOW_BYTES;
  }

  /** Increases a stream's window. Returns false on overflow. */
  raiseStreamWindow(stream: Stream, by: number): boolean {
    stream.sendWindow += by;
    if (stream.waiting.bytes > 0) {
      if (stream.sendWindow > 0) this.#ready.set(stream.id, stream);
      else this.#ready.delete(stream.id);
      this.schedule();
    }
    return stream.sendWindow <= MAX_WINDOW_BYTES;
  }

  headers(streamId: number, block: Buffer, isEnd: boolean): void {
    let rest = block;
    if (this.#mustSendTableSize) {
      this.#mustSendTableSize = false;
      rest = Buffer.concat([TABLE_SIZE_ZERO, block]);
    }
    let type: number = FrameType.Headers;
    let flags: number = isEnd ? Flag.EndStream : Flag.None;
    while (rest.length > DEFAULT_MAX_FRAME_BYTES) {
      this.output.frame(type, flags, streamId, rest.subarray(0, DEFAULT_MAX_FRAME_BYTES));
      rest = rest.subarray(DEFAULT_MAX_FRAME_BYTES);
      type = FrameType.Continuation;
      flags = Flag.None;
    }
    this.output.frame(type, flags | Flag.EndHeaders, streamId, rest);
    this.schedule();
  }

  data(stream: Stream, chunk: Bytes): void {
    const { length } = chunk;
    const goesAtOnce =
      length <= DEFAULT_MAX_FRAME_BYTES &&
      length <= stream.sendWindow &&
      length <= this.#window &&
      stream.waiting.bytes === 0 &&
      this.#ready.size === 0 &&
      this.output.bytes < MAX_WRITE_BYTES &&
      !this.isBlocked;
    if (goesAtOnce) {
      this.#frame(stream, chunk);
    } else {
      stream.hold(chunk);
      this.#waitingBytes += length;
      if (stream.sendWindow > 0) this.#ready.set(stream.id, stream);
      // Small responses also count toward the budget when many are queued on one connection.
      if (this.#waitingBytes > LARGE_RESPONSE_BYTES) stream.held ??= this.#hold(stream);
      // This comes last, because it may abort the stream.
      stream.held?.resize(stream.waiting.heldBytes);
    }
    this.schedule();
  }

  /** Ends a stream after its queued data is sent. */
  finish(stream: Stream, block: Buffer): void {
    if (stream.waiting.bytes > 0) {
      stream.trailers = block;
      return;
    }
    this.#finish(stream, block);
  }

  /** Discards a stream's unsent data. Call it before clearing the stream's queue. */
  forget(stream: Stream): void {
    this.#ready.delete(stream.id);
    this.#release(stream);
    this.#waitingBytes -= stream.waiting.bytes;
  }

  /** Writes all buffered output, then ends the socket. */
  end(): void {
    if (!this.#socket.writable) return;
    this.#write();
    this.#socket.end();
  }

  #flush(): void {
    this.#isScheduled = false;
    // A blocked socket emits 'drain' when it is writable again.
    if (!this.#socket.writable || this.isBlocked) return;
    this.#sendRoundRobin();
    this.#write();
    if (this.#ready.size > 0 && this.#window > 0 && !this.isBlocked) this.schedule();
  }

  #write(): void {
    if (this.output.bytes > 0) writeGathered(this.#socket, this.output.take());
  }

  /** Sends one frame per stream, round-robin. A stream that has sent moves to the end of the queue. */
  #sendRoundRobin(): void {
    for (const stream of this.#ready.values()) {
      if (this.#window <= 0 || this.output.bytes >= MAX_WRITE_BYTES) return;
      this.#ready.delete(stream.id);
      const capacity = Math.min(DEFAULT_MAX_FRAME_BYTES, stream.sendWindow, this.#window);
      const chunk = stream.waiting.take(capacity);
      this.#waitingBytes -= chunk.length;
      // Streams that share a connection share its pace.
      stream.held?.advance(chunk.length * (this.#ready.size + 1));
      stream.held?.resize(stream.waiting.heldBytes);
      this.#frame(stream, chunk);
      if (stream.waiting.bytes > 0) {
        if (stream.sendWindow > 0) this.#ready.set(stream.id, stream);
        continue;
      }
      this.#release(stream);
      stream.drained();
      const { trailers } = stream;
      if (trailers !== null) this.#finish(stream, trailers);
    }
  }

  #release(stream: Stream): void {
    stream.held?.resize(0);
    stream.held = null;
  }

  #finish(stream: Stream, block: Buffer): void {
    if (block === NO_TRAILERS) {
      this.output.frame(FrameType.Data, Flag.EndStream, stream.id, NO_TRAILERS);
      this.schedule();
    } else {
      this.headers(stream.id, block, true);
    }
    this.#onFinished(stream);
  }

  #frame(stream: Stream, chunk: Bytes): void {
    stream.hasSentData = true;
    stream.sendWindow -= chunk.length;
    this.#window -= chunk.length;
    this.#dataChunks += Math.max(1, Math.ceil(chunk.length / CHUNK_BYTES));
    this.output.frame(FrameType.Data, Flag.None, stream.id, chunk);
  }
}

type Flushable = { flush(): void };

/**
 * Flushes each connection once per event loop iteration, after all input is processed, to make one system call per
 * connection.
 */
export class FlushScheduler {
  #waiting: Flushable[] = [];

  /** Calls `flush` at the end of this iteration. Call it at most once per iteration for each connection. */
  schedule(one: Flushable): void {
    this.#waiting.push(one);
    if (this.#waiting.length === 1) setImmediate(this.#end);
  }

  readonly #end = (): void => {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const one of waiting) one.flush();
  };
}
