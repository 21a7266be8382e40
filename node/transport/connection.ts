/**
 * One TCP or TLS connection that carries frames: gathers what is sent in a turn into one write, answers pings, says
 * goodbye when it closes on purpose, and tells such an end from a crash.
 *
 * What the system does not take yet waits here and not in the socket, so that urgent frames can overtake it.
 */
import type { Socket } from 'node:net';
import { formatAddress } from './address.ts';
import { BodyReader } from './body-reader.ts';
import { FrameReader } from './frame-reader.ts';
import { FrameType } from './frame-types.ts';
import { FrameWriter } from './frame-writer.ts';
import { type Goodbye, GREETING_LIMIT_BYTES, readGoodbye, writeGoodbye } from './handshake-frames.ts';
import type { TransportClock } from './options.ts';
import { ProtocolError } from './protocol-error.ts';
import type { RefusedHandshake } from './types.ts';

/** How a connection ended, when not this side has closed it. */
export type ConnectionEnd = {
  /** Whether the other side said goodbye first. */
  readonly isDeliberate: boolean;
  readonly reason: string;
  readonly refusal: RefusedHandshake | null;
};

export interface ConnectionHandler {
  /** Takes one frame, whose type is `body[0]`. Goodbye, Ping and Pong do not come here. May throw `ProtocolError`. */
  frame(body: Buffer, isOwned: boolean): void;
  /** Part of a frame has come, and the rest is on its way. */
  receiving?(): void;
  /** Called once, unless this side has closed the connection. */
  ended(end: ConnectionEnd): void;
}

/** The bytes that were carried. A peer's counters go on over all its connections. */
export type Traffic = { bytesSent: number; bytesReceived: number };

/** Ticks of silence after which the other side counts as gone. */
const SILENT_TICKS = 5;
/** How long the other side may take to close after a goodbye. */
const LINGER_MS = 500;
/** How many bytes the socket is given at a time; a larger frame is given whole. */
const PORTION_BYTES = 256 * 1024;
/** How much an answered ping counts in the smoothed round trip (as in TCP, RFC 6298). */
const ROUND_TRIP_GAIN = 1 / 8;
/** Of how many pings the shortest round trip is known. */
const ROUND_TRIPS_KEPT = 10;

export class Connection {
  readonly remoteAddress: string;
  /** The other side's address; null when the socket is gone already. */
  readonly remoteHost: string | null;
  /** Resolves when the socket is closed. */
  readonly closed: Promise<void>;
  readonly #socket: Socket;
  readonly #clock: TransportClock;
  readonly #reader: FrameReader;
  readonly #maxFrameBytes: number;
  #handler: ConnectionHandler;
  #traffic: Traffic = { bytesSent: 0, bytesReceived: 0 };
  #isOpen = true;
  #isFlushScheduled = false;
  #hasHeard = true;
  #silentTicks = 0;
  #isPinging = false;
  #pingSentAtMs: number | null = null;
  #roundTripMs: number | null = null;
  readonly #lateRoundTripsMs: number[] = [];

  /** Gathers frames; call `flushSoon` after writing to it. */
  readonly writer: FrameWriter;
  /** Gathers frames that overtake those of `writer`. */
  readonly urgentWriter: FrameWriter;

  constructor(socket: Socket, clock: TransportClock, maxFrameBytes: number, handler: ConnectionHandler) {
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

  /** The smoothed round trip; null before the first answer to a ping. */
  get roundTripMs(): number | null {
    return this.#roundTripMs;
  }

  /** The shortest of the last round trips; null before the first answer to a ping. */
  get leastRoundTripMs(): number | null {
    return this.#lateRoundTripsMs.length === 0 ? null : Math.min(...this.#lateRoundTripsMs);
  }

  get queuedBytes(): number {
    return this.urgentWriter.pendingBytes + this.writer.pendingBytes + this.#socket.writableLength;
  }

  /** Whether so much waits that a frame would have to wait behind it. */
  get isBacklogged(): boolean {
    return this.queuedBytes > PORTION_BYTES;
  }

  /** @param format the newest format of Raft messages that the other side reads */
  set messageFormat(format: number) {
    this.writer.messageFormat = format;
    this.urgentWriter.messageFormat = format;
  }

  /**
   * Ends the handshake.
   * @param handler takes the frames that follow
   * @param traffic counts what is carried from here on
   * @param pings whether this side asks for signs of life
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

  /** Sends everything that is written in this turn together, at its end. */
  flushSoon(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    process.nextTick(this.#flushNow);
  }

  readonly #flushNow = (): void => {
    this.#isFlushScheduled = false;
    if (this.#isOpen) this.#flush();
  };

  /** Resolves when everything that was queued has gone to the system, or the connection has ended. */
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
   * Looks for signs of life; to be called at a steady pace. A peer that froze or was cut off sends no FIN: only silence
   * tells.
   */
  tick(): void {
    if (!this.#isOpen) return;
    this.#silentTicks = this.#hasHeard ? 0 : this.#silentTicks + 1;
    this.#hasHeard = false;
    if (this.#silentTicks >= SILENT_TICKS) this.#fail('timed out waiting for data from the peer');
    else if (this.#isPinging) this.#ping();
    // A ping of the other side waits behind the large frame that it is sending. If it heard nothing all the while, it would give up
    // the connection, make a new one and begin the frame again, for ever.
    else if (this.#reader.isWithinFrame) this.#writePing(this.#clock.nowMs());
  }

  /** Sends everything that is queued, then a goodbye, and closes. The handler hears no more. */
  close(goodbye: Goodbye): void {
    if (!this.#isOpen) return;
    writeGoodbye(this.writer, goodbye);
    this.#flushAll();
    this.#finish();
  }

  /** Sends everything that is queued, then closes without a goodbye, because a handshake has failed. */
  closeWithoutGoodbye(): void {
    if (!this.#isOpen) return;
    this.#flushAll();
    this.#finish();
  }

  #received(chunk: Buffer): void {
    if (!this.#isOpen) return;
    this.#hasHeard = true;
    this.#traffic.bytesReceived += chunk.length;
    try {
      this.#reader.push(chunk, this.#onFrame);
      if (this.#isOpen && this.#reader.isWithinFrame) this.#handler.receiving?.();
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#fail(error.message);
    }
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
    if (this.#pingSentAtMs !== null) return;
    this.#pingSentAtMs = this.#clock.nowMs();
    this.#writePing(this.#pingSentAtMs);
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
    this.urgentWriter.end();
    this.flushSoon();
  }

  #ponged(pong: Buffer): void {
    // Only the side that asks for signs of life measures the answers.
    if (!this.#isPinging) return;
    const sentAtMs = new BodyReader(pong).float();
    if (sentAtMs !== this.#pingSentAtMs) throw new ProtocolError('received a response to a ping that was not sent');
    this.#pingSentAtMs = null;
    const sampleMs = this.#clock.nowMs() - sentAtMs;
    this.#lateRoundTripsMs.push(sampleMs);
    if (this.#lateRoundTripsMs.length > ROUND_TRIPS_KEPT) this.#lateRoundTripsMs.shift();
    this.#roundTripMs =
      this.#roundTripMs === null ? sampleMs : this.#roundTripMs + ROUND_TRIP_GAIN * (sampleMs - this.#roundTripMs);
  }

  /** Gives the socket urgent frames, and of the others as many as the system takes. */
  #flush(): void {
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

  /** Gives the connection up. The other side is told, if it can hear, so that it does not take this one for dead. */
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
   * Sends FIN and reads on until the other's. Destroyed at once, a socket with unread bytes answers with RST, which
   * can take the goodbye with it before the other side has read it.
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
