/**
 * A TCP or TLS connection that carries frames. It coalesces the frames of one event loop iteration into one write and
 * responds to pings. It sends a goodbye frame on a clean close, which distinguishes that from a crash.
 *
 * Under backpressure, frames are queued here and not in the socket, so that urgent frames can overtake them.
 */
import type { Socket } from 'node:net';
import type { Clock } from '../../../platform/runtime/clock.ts';
import { freeBuffer } from '../../../platform/runtime/free-buffer.ts';
import { formatAddress } from '../address.ts';
import type { RefusedHandshake } from '../types.ts';
import { BodyReader } from '../wire/body-reader.ts';
import { FrameReader } from '../wire/frame-reader.ts';
import { FrameType } from '../wire/frame-types.ts';
import { FrameWriter } from '../wire/frame-writer.ts';
import { type Goodbye, GREETING_LIMIT_BYTES, readGoodbye, writeGoodbye } from '../wire/handshake-frames.ts';
import { ProtocolError } from '../wire/protocol-error.ts';

/** Describes the end of a connection that the local side did not ask to close. */
export type ConnectionEnd = {
  /** Whether the peer sent a goodbye frame first. */
  readonly isDeliberate: boolean;
  readonly reason: string;
  readonly refusal: RefusedHandshake | null;
};

export interface ConnectionHandler {
  /**
   * Handles a frame, whose type is `body[0]`. Not called for Goodbye, Ping or Pong. May throw `ProtocolError`.
   * @param isOwned whether the handler may keep `body`. Otherwise it is valid only during the call.
   */
  frame(body: Buffer, isOwned: boolean): void;
  /** Called when part of a frame has arrived. */
  receiving?(): void;
  /** Called once, unless the local side closed the connection. */
  ended(end: ConnectionEnd): void;
}

/** Byte counters. A peer's counters accumulate across all of its connections. */
export type Traffic = { bytesSent: number; bytesReceived: number };

/** The number of ticks without incoming data after which the peer is considered dead. */
const SILENT_TICKS = 5;
/** How long the peer may take to close after a goodbye frame. */
const LINGER_MS = 500;
/** Bytes passed to the socket at a time. A larger frame is passed whole. */
const PORTION_BYTES = 256 * 1024;
/** A write of this size occupies a link of 10 Mbit/s for 50 ms. */
const BULK_BYTES = 64 * 1024;
/** A smaller chunk costs less to collect than to free. */
const MIN_FREED_BYTES = 8 * 1024;
/** A ping this slow suggests that smaller writes have accumulated in the kernel's buffer. */
const CONGESTED_ROUND_TRIP_MS = 250;
/** The next pong may respond to a ping from before the congestion, so only the one after it shows the end. */
const PONGS_AFTER_CONGESTION = 2;
/** The weight of a new sample in the smoothed round-trip time (as in TCP, RFC 6298). */
const ROUND_TRIP_GAIN = 1 / 8;
/** The number of recent samples used for the minimum round-trip time. */
const ROUND_TRIPS_KEPT = 10;

export class Connection {
  readonly remoteAddress: string;
  /** The peer's address; null if the socket is already closed. */
  readonly remoteHost: string | null;
  /** Resolves when the socket is closed. */
  readonly closed: Promise<void>;
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #reader: FrameReader;
  readonly #maxFrameBytes: number;
  #handler: ConnectionHandler;
  #traffic: Traffic = { bytesSent: 0, bytesReceived: 0 };
  #isOpen = true;
  #isFlushScheduled = false;
  #hasReceived = true;
  #silentTicks = 0;
  #isPinging = false;
  #pingSentAtMs: number | null = null;
  #pongsUntilClear = 0;
  #roundTripMs: number | null = null;
  #clockSkewMs: number | null = null;
  readonly #recentRoundTripsMs: number[] = [];

  /** Buffers frames. Call `flushSoon` after writing to it. */
  readonly writer: FrameWriter;
  /** Buffers frames that overtake those of `writer`. */
  readonly urgentWriter: FrameWriter;

  constructor(socket: Socket, clock: Clock, maxFrameBytes: number, handler: ConnectionHandler) {
    this.#socket = socket;
    this.#clock = clock;
    this.#maxFrameBytes = maxFrameBytes;
    this.#handler = handler;
    this.#reader = new FrameReader(Math.min(GREETING_LIMIT_BYTES, maxFrameBytes));
    this.writer = new FrameWriter(maxFrameBytes);
    this.urgentWriter = new FrameWriter(maxFrameBytes);
    this.remoteHost = socket.remoteAddress ?? null;
    this.remoteAddress = formatAddress(socket.remoteAddress ?? 'unknown', socket.remotePort ?? 0);
    this.closed = new Promise((resolve) => socket.once('close', () => resolve()));
    socket.on('data', (chunk: Buffer) => this.#received(chunk));
    socket.on('end', () => this.#lost('the peer closed the connection unexpectedly'));
    socket.on('error', (error) => this.#lost(error.message));
    socket.on('close', () => this.#lost('the connection was closed'));
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** The smoothed round-trip time; null before the first pong. */
  get roundTripMs(): number | null {
    return this.#roundTripMs;
  }

  /** The minimum recent round-trip time; null before the first pong. */
  get leastRoundTripMs(): number | null {
    return this.#recentRoundTripsMs.length === 0 ? null : Math.min(...this.#recentRoundTripsMs);
  }

  /** See `PeerState.clockSkewMs`. */
  get clockSkewMs(): number | null {
    return this.#clockSkewMs;
  }

  get queuedBytes(): number {
    return this.urgentWriter.pendingBytes + this.writer.pendingBytes + this.#socket.writableLength;
  }

  /** Whether enough data is queued to delay a new frame. */
  get isBacklogged(): boolean {
    return this.queuedBytes > PORTION_BYTES;
  }

  /** Whether a new frame may have to wait behind bulk data, in this process or beyond it. */
  get isCongested(): boolean {
    return this.#pongsUntilClear > 0 || this.queuedBytes >= BULK_BYTES;
  }

  /**
   * Completes the handshake.
   * @param handler the handler for all later frames
   * @param traffic the counters to use from now on
   * @param pings whether this side sends keepalive pings
   */
  established(handler: ConnectionHandler, traffic: Traffic, pings: boolean): void {
    traffic.bytesSent += this.#traffic.bytesSent;
    traffic.bytesReceived += this.#traffic.bytesReceived;
    this.#traffic = traffic;
    this.#handler = handler;
    this.#reader.limitBytes = this.#maxFrameBytes;
    this.#isPinging = pings;
    if (pings) this.#ping();
  }

  /** Schedules one write for all frames buffered in this event loop iteration. */
  flushSoon(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    process.nextTick(this.#flushNow);
  }

  readonly #flushNow = (): void => {
    this.#isFlushScheduled = false;
    if (this.#isOpen) this.#flush();
  };

  /** Resolves when all queued data has been passed to the kernel, or the connection has ended. */
  async drained(): Promise<void> {
    if (!this.#isOpen) return;
    this.#flushAll();
    if (!this.#socket.writableNeedDrain) return;
    await new Promise<void>((resolve) => {
      const done = (): void => {
        this.#socket.off('drain', done);
        this.#socket.off('close', done);
        resolve();
      };
      this.#socket.on('drain', done);
      this.#socket.on('close', done);
    });
  }

  /**
   * Checks liveness; call it at a fixed interval. A frozen or partitioned peer sends no FIN, so only a timeout can
   * detect it.
   */
  tick(): void {
    if (!this.#isOpen) return;
    this.#silentTicks = this.#hasReceived ? 0 : this.#silentTicks + 1;
    this.#hasReceived = false;
    if (this.#silentTicks >= SILENT_TICKS) this.#fail('timed out waiting for data from the peer');
    else if (this.#isPinging) this.#ping();
    // The peer is sending a large frame, and its ping is stuck behind that frame, so it gets no pong. Ping the peer to
    // show that this side is alive. Otherwise the peer would time out, reconnect and resend the frame indefinitely.
    else if (this.#reader.isWithinFrame) this.#writePing(this.#clock.nowMs());
  }

  /** Sends all queued frames and a goodbye frame, then closes. The handler is not called again. */
  close(goodbye: Goodbye): void {
    if (!this.#isOpen) return;
    writeGoodbye(this.writer, goodbye);
    this.#flushAll();
    this.#finish();
  }

  /** Sends all queued frames and closes without a goodbye frame, after a failed handshake. */
  closeWithoutGoodbye(): void {
    if (!this.#isOpen) return;
    this.#flushAll();
    this.#finish();
  }

  #received(chunk: Buffer): void {
    if (!this.#isOpen) return;
    this.#hasReceived = true;
    this.#traffic.bytesReceived += chunk.length;
    try {
      this.#reader.push(chunk, this.#onFrame);
      if (this.#isOpen && this.#reader.isWithinFrame) this.#handler.receiving?.();
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#fail(error.message);
    }
    // Node.js may put other reads in the rest of a chunk's buffer.
    if (chunk.length >= MIN_FREED_BYTES && chunk.length === chunk.buffer.byteLength) freeBuffer(chunk);
  }

  readonly #onFrame = (body: Buffer, isOwned: boolean): boolean => {
    switch (body[0]) {
      case FrameType.Ping:
        this.#pong(body);
        break;
      case FrameType.Pong:
        this.#ponged(body);
        break;
      case FrameType.Goodbye:
        this.#ended({ isDeliberate: true, ...readGoodbye(body) });
        break;
      default:
        this.#handler.frame(body, isOwned);
    }
    return this.#isOpen;
  };

  #ping(): void {
    if (this.#pingSentAtMs !== null) {
      this.#noteRoundTrip(this.#clock.nowMs() - this.#pingSentAtMs);
      return;
    }
    this.#pingSentAtMs = this.#clock.nowMs();
    this.#writePing(this.#pingSentAtMs);
  }

  #noteRoundTrip(atLeastMs: number): void {
    if (atLeastMs >= CONGESTED_ROUND_TRIP_MS) this.#pongsUntilClear = PONGS_AFTER_CONGESTION;
  }

  #writePing(atMs: number): void {
    this.urgentWriter.begin(FrameType.Ping);
    this.urgentWriter.float(atMs);
    this.urgentWriter.end();
    this.flushSoon();
  }

  #pong(ping: Buffer): void {
    const reader = new BodyReader(ping);
    this.urgentWriter.begin(FrameType.Pong);
    this.urgentWriter.float(reader.float());
    this.urgentWriter.float(this.#clock.wallMs());
    this.urgentWriter.end();
    this.flushSoon();
  }

  #ponged(pong: Buffer): void {
    // Only the side that sends keepalive pings measures the round-trip time.
    if (!this.#isPinging) return;
    const reader = new BodyReader(pong);
    const sentAtMs = reader.float();
    if (sentAtMs !== this.#pingSentAtMs) throw new ProtocolError('received a response to a ping that was not sent');
    this.#pingSentAtMs = null;
    const sampleMs = this.#clock.nowMs() - sentAtMs;
    if (this.#pongsUntilClear > 0) this.#pongsUntilClear -= 1;
    this.#noteRoundTrip(sampleMs);
    if (reader.remainingBytes > 0) {
      // The peer read its clock at some point of the round trip. Count only the difference that no delay can explain.
      const aheadMs = reader.float() - this.#clock.wallMs();
      this.#clockSkewMs = aheadMs > 0 ? aheadMs : Math.min(0, aheadMs + sampleMs);
    }
    this.#recentRoundTripsMs.push(sampleMs);
    if (this.#recentRoundTripsMs.length > ROUND_TRIPS_KEPT) this.#recentRoundTripsMs.shift();
    this.#roundTripMs =
      this.#roundTripMs === null ? sampleMs : this.#roundTripMs + ROUND_TRIP_GAIN * (sampleMs - this.#roundTripMs);
  }

  /** Writes all urgent frames, and as many others as the socket accepts without backpressure. */
  #flush(): void {
    if (this.queuedBytes >= BULK_BYTES) this.#pongsUntilClear = PONGS_AFTER_CONGESTION;
    if (this.urgentWriter.pendingBytes > 0) this.#write(this.urgentWriter.take(), this.#releaseUrgent);
    while (this.writer.pendingBytes > 0 && this.#socket.writableLength < PORTION_BYTES) {
      this.#write(this.writer.take(PORTION_BYTES), this.#release);
    }
  }

  #flushAll(): void {
    this.#flush();
    if (this.writer.pendingBytes > 0) this.#write(this.writer.take(), this.#release);
  }

  #write(parts: readonly Uint8Array[], written: () => void): void {
    const last = parts.length - 1;
    if (last > 0) this.#socket.cork();
    for (let i = 0; i <= last; i++) {
      const part = parts[i]!;
      this.#traffic.bytesSent += part.length;
      if (i < last) this.#socket.write(part);
      else this.#socket.write(part, written);
    }
    if (last > 0) this.#socket.uncork();
  }

  readonly #releaseUrgent = (): void => this.urgentWriter.release();

  readonly #release = (): void => {
    this.writer.release();
    if (this.#isOpen && this.writer.pendingBytes > 0) this.flushSoon();
  };

  /**
   * Closes the connection after an error. The goodbye frame, if it arrives, tells the peer that this member did not
   * crash.
   */
  #fail(reason: string): void {
    this.close({ reason, refusal: null });
    this.#handler.ended({ isDeliberate: false, reason, refusal: null });
  }

  #lost(reason: string): void {
    if (this.#isOpen) this.#ended({ isDeliberate: false, reason, refusal: null });
    this.#socket.destroy();
  }

  #ended(end: ConnectionEnd): void {
    this.#finish();
    this.#handler.ended(end);
  }

  /**
   * Sends FIN and keeps reading until the peer's FIN. Destroying a socket with unread data sends RST, which can discard
   * the goodbye frame before the peer has read it.
   */
  #finish(): void {
    this.#isOpen = false;
    this.#socket.end();
    this.#socket.resume();
    if (this.#socket.destroyed) return;
    const timer = this.#clock.after(LINGER_MS, () => this.#socket.destroy());
    this.#socket.once('close', () => timer.cancel());
  }
}
