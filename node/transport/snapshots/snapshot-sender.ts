/** Sends one snapshot to one peer, reconnecting and resuming as needed. See snapshot-protocol.ts. */
import { backoffMs } from '../../../platform/runtime/backoff.ts';
import type { TokenBucket } from '../../../platform/runtime/token-bucket.ts';
import type { Connection, Traffic } from '../connections/connection.ts';
import { dial } from '../connections/dial.ts';
import type { TcpNetworkOptions } from '../options.ts';
import type { Hello, Peer, SnapshotOffer } from '../types.ts';
import { BodyReader } from '../wire/body-reader.ts';
import { FrameType } from '../wire/frame-types.ts';
import { writeOffer } from '../wire/handshake-frames.ts';
import { ProtocolError } from '../wire/protocol-error.ts';
import { ConnectionLost, FrameQueue } from './frame-queue.ts';
import { WINDOW_CHUNKS } from './snapshot-protocol.ts';

/** The transfer fails after this many consecutive connections without progress. */
const MAX_ATTEMPTS_WITHOUT_PROGRESS = 5;

/** Thrown when the receiver declines the snapshot or cannot use it. An immediate retry would fail the same way. */
export class SnapshotRejected extends Error {
  override readonly name = 'SnapshotRejected';
}

export class SnapshotTransfer {
  readonly #options: TcpNetworkOptions;
  readonly #own: Hello;
  readonly #peer: Peer;
  /** The peer's addresses, beginning with the one to try next. */
  readonly #addresses: string[];
  readonly #traffic: Traffic;
  readonly #bucket: TokenBucket;
  readonly #offer: SnapshotOffer;
  readonly #chunks: (from: number) => AsyncIterable<Uint8Array>;
  #acknowledged = 0;
  #connection: Connection | null = null;
  #stopped: Error | null = null;
  /** Interrupts the current wait, if any. */
  #interrupt: (() => void) | null = null;

  constructor(
    options: TcpNetworkOptions,
    own: Hello,
    peer: Peer,
    traffic: Traffic,
    bucket: TokenBucket,
    offer: SnapshotOffer,
    chunks: (from: number) => AsyncIterable<Uint8Array>,
  ) {
    this.#options = options;
    this.#own = own;
    this.#peer = peer;
    this.#addresses = [peer.address, ...(peer.otherAddresses ?? [])];
    this.#traffic = traffic;
    this.#bucket = bucket;
    this.#offer = offer;
    this.#chunks = chunks;
  }

  /** Sends the snapshot; resolves when the peer has installed it. */
  async run(): Promise<void> {
    for (let failedAttempts = 0; ;) {
      const acknowledgedBefore = this.#acknowledged;
      try {
        await this.#attempt();
        return;
      } catch (error) {
        if (this.#stopped !== null) throw this.#stopped;
        if (!(error instanceof ConnectionLost)) throw error;
        if (this.#acknowledged > acknowledgedBefore) failedAttempts = 0;
        failedAttempts += 1;
        if (failedAttempts === MAX_ATTEMPTS_WITHOUT_PROGRESS) throw error;
        this.#options.log('warn', 'snapshot_interrupted', { peer: this.#peer.id, reason: error.message });
        await this.#wait(backoffMs(this.#options.reconnect, failedAttempts, this.#options.random));
      }
    }
  }

  stop(reason: string): void {
    this.#stopped = new Error(`the snapshot to member ${this.#peer.id} was stopped: ${reason}`);
    this.#interrupt?.();
  }

  tick(): void {
    this.#connection?.tick();
  }

  async #attempt(): Promise<void> {
    const frames = new FrameQueue(WINDOW_CHUNKS + 2);
    const connection = await this.#connect(frames);
    this.#connection = connection;
    this.#interrupt = () => frames.close(connection, this.#stopped!.message);
    try {
      if (this.#stopped !== null) throw this.#stopped;
      await this.#converse(connection, frames);
      connection.close({ reason: 'done', refusal: null });
    } catch (error) {
      connection.close({ reason: (error as Error).message, refusal: null });
      throw error;
    } finally {
      this.#connection = null;
      this.#interrupt = null;
    }
  }

  async #converse(connection: Connection, frames: FrameQueue): Promise<void> {
    writeOffer(connection.writer, this.#offer);
    connection.flushSoon();
    const firstChunk = accepted(await frames.next());
    let inFlight = 0;
    const responded = (frame: Buffer): void => {
      checkAck(frame);
      inFlight -= 1;
      this.#acknowledged += 1;
    };
    for await (const chunk of this.#chunks(firstChunk)) {
      for (let frame = frames.poll(); frame !== null; frame = frames.poll()) responded(frame);
      while (inFlight >= WINDOW_CHUNKS) responded(await frames.next());
      await this.#wait(this.#bucket.reserve(this.#options.clock.nowMs(), chunk.length));
      if (!connection.isOpen) continue; // `frames` throws the reason in the next iteration or after the last chunk
      connection.writer.begin(FrameType.SnapshotChunk);
      connection.writer.raw(chunk);
      if (!connection.writer.end()) {
        throw new Error(
          `a chunk of ${chunk.length} bytes exceeds the frame size limit of ${this.#options.maxFrameBytes} bytes`,
        );
      }
      inFlight += 1;
      await connection.drained();
    }
    if (connection.isOpen) {
      connection.writer.begin(FrameType.SnapshotComplete);
      connection.writer.end();
      connection.flushSoon();
    }
    while (inFlight > 0) responded(await frames.next());
    const last = await frames.next();
    if (last[0] !== FrameType.SnapshotInstalled) throw rejected(last);
  }

  #connect(frames: FrameQueue): Promise<Connection> {
    return new Promise((resolve, reject) => {
      if (this.#stopped !== null) return reject(this.#stopped);
      const peer = { ...this.#peer, address: this.#addresses[0]! };
      const attempt = dial(this.#options, this.#own, peer, 'Snapshot', {
        connected: (connection) => {
          connection.established(frames, this.#traffic, true);
          this.#interrupt = null;
          resolve(connection);
        },
        failed: (reason) => {
          this.#addresses.push(this.#addresses.shift()!);
          reject(new ConnectionLost(reason));
        },
      });
      this.#interrupt = () => {
        attempt.cancel();
        reject(this.#stopped!);
      };
    });
  }

  async #wait(delayMs: number): Promise<void> {
    if (delayMs === 0) return;
    const whileWaiting = this.#interrupt;
    await new Promise<void>((resolve) => {
      const timer = this.#options.clock.after(delayMs, resolve);
      this.#interrupt = () => {
        timer.cancel();
        whileWaiting?.();
        resolve();
      };
    });
    this.#interrupt = whileWaiting;
  }
}

function accepted(frame: Buffer): number {
  if (frame[0] === FrameType.SnapshotAccepted) return new BodyReader(frame).natural();
  throw rejected(frame);
}

function checkAck(frame: Buffer): void {
  if (frame[0] !== FrameType.SnapshotAck) throw rejected(frame);
}

function rejected(frame: Buffer): Error {
  if (frame[0] === FrameType.SnapshotDeclined) return new SnapshotRejected('the peer declined the snapshot');
  if (frame[0] === FrameType.SnapshotFailed) {
    return new SnapshotRejected(`the peer could not install the snapshot: ${new BodyReader(frame).text()}`);
  }
  return new ProtocolError(`unexpected frame of type ${frame[0]} in a snapshot transfer`);
}
