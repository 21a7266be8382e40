/**
 * The sending half of a connection. Frames of one turn are gathered and written at once. Data wait for the client's
 * windows (RFC 9113, section 5.2) and for the socket, and streams that wait take turns, a frame each.
 */
import type { Socket } from 'node:net';
import type { BufferedResponse } from '../server/response-budget.ts';
import { LARGE_RESPONSE_BYTES } from '../server/response-budget.ts';
import type { FlushScheduler } from './flush-scheduler.ts';
import { FORGET_TABLE } from './hpack/encode.ts';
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
import { NO_TRAILERS, type Stream } from './stream.ts';

/** The most bytes of one write; more waits until the socket has taken it. */
const MAX_WRITE_BYTES = 256 * 1024;
/** A client is taken to read data in pieces of this size, as Go's does: it may have something to say after each. */
const PIECE_BYTES = 4096;

export class Sender {
  /** Frames that no window holds back. Whoever adds to it calls `schedule`. */
  readonly output: Output = new Output();
  readonly #socket: Socket;
  readonly #turn: FlushScheduler;
  /** Called when all of a stream was sent. */
  readonly #onFinished: (stream: Stream) => void;
  /** Counts the answer of a stream whose client takes its time. */
  readonly #hold: (stream: Stream, bytes: number) => BufferedResponse;
  #window = DEFAULT_WINDOW_BYTES;
  #streamWindow = DEFAULT_WINDOW_BYTES;
  /** Streams that wait to send data, and whose own window has room. */
  readonly #ready = new Set<Stream>();
  #waitingBytes = 0;
  #dataPieces = 0;
  #mustForgetTable = false;
  #isScheduled = false;

  constructor(
    socket: Socket,
    turn: FlushScheduler,
    onFinished: (stream: Stream) => void,
    hold: (stream: Stream, bytes: number) => BufferedResponse,
  ) {
    this.#socket = socket;
    this.#turn = turn;
    this.#onFinished = onFinished;
    this.#hold = hold;
  }

  /** How many bytes a new stream may send at first. */
  get streamWindow(): number {
    return this.#streamWindow;
  }

  /** How many bytes of all streams wait for windows or for the socket. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** How many pieces of data were ever sent. Each frame has at least one. */
  get dataPieces(): number {
    return this.#dataPieces;
  }

  /** Whether the client does not read as fast as it is written to. */
  get isBlocked(): boolean {
    return this.#socket.writableNeedDrain;
  }

  schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#turn.schedule(this);
  }

  /** Takes over the client's settings. @param streams those that are open */
  apply({ headerTableBytes, initialWindowBytes }: SettingsChange, streams: Iterable<Stream>): boolean {
    if (headerTableBytes !== undefined && headerTableBytes < DEFAULT_HEADER_TABLE_BYTES) this.#mustForgetTable = true;
    if (initialWindowBytes === undefined) return true;
    const by = initialWindowBytes - this.#streamWindow;
    this.#streamWindow = initialWindowBytes;
    for (const stream of streams) if (!this.raiseStreamWindow(stream, by)) return false;
    return true;
  }

  /** Raises the connection's window. False when it would be larger than a window can be. */
  raiseWindow(by: number): boolean {
    this.#window += by;
    if (this.#ready.size > 0) this.schedule();
    return this.#window <= MAX_WINDOW_BYTES;
  }

  /** Raises a stream's window. False when it would be larger than a window can be. */
  raiseStreamWindow(stream: Stream, by: number): boolean {
    stream.sendWindow += by;
    if (stream.waiting.bytes > 0) {
      if (stream.sendWindow > 0) this.#ready.add(stream);
      else this.#ready.delete(stream);
      this.schedule();
    }
    return stream.sendWindow <= MAX_WINDOW_BYTES;
  }

  headers(streamId: number, block: Buffer, isEnd: boolean): void {
    let rest = block;
    if (this.#mustForgetTable) {
      this.#mustForgetTable = false;
      rest = Buffer.concat([FORGET_TABLE, block]);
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

  data(stream: Stream, chunk: Buffer): void {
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
      if (stream.held !== null) stream.held.add(length);
      // Small answers are counted too when many of them wait on one connection.
      else if (this.#waitingBytes > LARGE_RESPONSE_BYTES) stream.held = this.#hold(stream, stream.waiting.heldBytes);
      if (stream.sendWindow > 0) this.#ready.add(stream);
    }
    this.schedule();
  }

  /** Ends a stream, after all its data. */
  finish(stream: Stream, block: Buffer): void {
    if (stream.waiting.bytes > 0) {
      stream.trailers = block;
      return;
    }
    this.#finish(stream, block);
  }

  /** Drops everything that a stream still has to send. To be called before the stream's queue is cleared. */
  forget(stream: Stream): void {
    this.#ready.delete(stream);
    this.#release(stream);
    this.#waitingBytes -= stream.waiting.bytes;
  }

  /** Writes as much as windows and the socket have room for. */
  flush(): void {
    this.#isScheduled = false;
    // A blocked socket tells when it has room again.
    if (!this.#socket.writable || this.isBlocked) return;
    this.#takeTurns();
    this.#write();
    if (this.#ready.size > 0 && this.#window > 0 && !this.isBlocked) this.schedule();
  }

  /** Writes everything that was gathered, and ends the socket once it has taken that. */
  end(): void {
    if (!this.#socket.writable) return;
    this.#write();
    this.#socket.end();
  }

  #write(): void {
    const pieces = this.output.take();
    const [first] = pieces;
    if (first === undefined) return;
    if (pieces.length === 1) {
      this.#socket.write(first);
      return;
    }
    this.#socket.cork();
    for (const piece of pieces) this.#socket.write(piece);
    this.#socket.uncork();
  }

  /** Lets streams send a frame each. A stream that has sent its frame goes to the end of the set. */
  #takeTurns(): void {
    for (const stream of this.#ready) {
      if (this.#window <= 0 || this.output.bytes >= MAX_WRITE_BYTES) return;
      this.#ready.delete(stream);
      const room = Math.min(DEFAULT_MAX_FRAME_BYTES, stream.sendWindow, this.#window);
      const heldBytes = stream.waiting.heldBytes;
      const chunk = stream.waiting.take(room);
      this.#waitingBytes -= chunk.length;
      stream.held?.took(chunk.length, heldBytes - stream.waiting.heldBytes);
      this.#frame(stream, chunk);
      if (stream.waiting.bytes > 0) {
        if (stream.sendWindow > 0) this.#ready.add(stream);
        continue;
      }
      this.#release(stream);
      stream.drained();
      const { trailers } = stream;
      if (trailers !== null) this.#finish(stream, trailers);
    }
  }

  #release(stream: Stream): void {
    stream.held?.end();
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

  #frame(stream: Stream, chunk: Buffer): void {
    stream.sendWindow -= chunk.length;
    this.#window -= chunk.length;
    this.#dataPieces += Math.max(1, Math.ceil(chunk.length / PIECE_BYTES));
    this.output.frame(FrameType.Data, Flag.None, stream.id, chunk);
  }
}
