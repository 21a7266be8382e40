/**
 * The server side of one HTTP/2 connection (RFC 9113). It is optimized for thousands of small requests with short,
 * repetitive responses, alongside streams that last for days. It implements neither server push nor prioritization.
 *
 * This file manages the lifetime of the connection and closes its streams. Input passes through paced-input.ts and
 * frame-handler.ts, and output through sender.ts.
 *
 *     const connection = new Connection(socket, { onStream: (stream) => receiver, onClose, … });
 */

import type { Socket } from 'node:net';
import type { Admission } from '../admission/admission.ts';
import type { Client } from '../admission/client.ts';
import type { Bytes } from '../admission/spliced-bytes.ts';
import { Transfer } from '../admission/transfer.ts';
import { ConnectionError } from './errors.ts';
import { FrameHandler, type FrameHandlerOptions, type FrameTarget } from './frame-handler.ts';
import { HpackError } from './hpack/hpack-error.ts';
import { type InputOwner, PacedInput } from './paced-input.ts';
import { ErrorCode, Flag, FrameType, MAX_STREAM_ID } from './protocol.ts';
import { type FlushScheduler, Sender } from './sender.ts';
import type { Stream } from './stream.ts';
import { StreamTable } from './stream-table.ts';

export type ConnectionOptions = FrameHandlerOptions & {
  readonly onClose: (connection: Connection) => void;
  readonly flushScheduler: FlushScheduler;
  readonly admission: Admission;
  readonly settingsTimeoutMs?: number;
};

const SETTINGS_TIMEOUT_MS = 10_000;
/**
 * Timeouts for closing a connection: first for the socket to flush the last bytes, then for the peer to read them and
 * disconnect.
 */
const LAST_WRITE_MS = 30_000;
const LINGER_MS = 1000;
/** How long a client has to acknowledge the ping that follows the first GOAWAY. */
const GO_AWAY_MS = 1000;

const PING = Buffer.from('quorate?');
const GO_AWAY_PING = Buffer.from('go away?');

export class Connection implements FrameTarget, InputOwner {
  readonly socket: Socket;
  readonly client: Client;
  mustAcknowledgePings = true;
  readonly #options: ConnectionOptions;
  readonly #sender: Sender;
  readonly #input: PacedInput;
  readonly #streams = new StreamTable();
  #isAwaitingPing = false;
  /** Whether this side has ended the connection. Further input is discarded. */
  #isOver = false;
  #timer: NodeJS.Timeout;
  #goAwayTimer: NodeJS.Timeout | undefined;

  /** Takes over a socket. Any bytes already read from it must have been unshifted. */
  constructor(socket: Socket, options: ConnectionOptions) {
    this.socket = socket;
    this.#options = options;
    const { clients, memory } = options.admission;
    this.client = clients.of(socket);
    const hold = (stream: Stream): Transfer =>
      new Transfer(memory, this.client, 'response', () => this.#abortStream(stream));
    this.#sender = new Sender(this, options.flushScheduler, (stream) => this.#finished(stream), hold);
    this.#timer = setTimeout(() => this.#settingsTimeout(), options.settingsTimeoutMs ?? SETTINGS_TIMEOUT_MS).unref();
    const handler = new FrameHandler(this, this.#sender, this.#streams, options);
    this.#input = new PacedInput(this, options.admission, this.#sender, handler);
    handler.announceLimits();
    socket.setNoDelay(true);
    socket.on('error', ignore);
    socket.on('close', () => this.#onSocketClose());
    socket.on('end', () => this.#onSocketEnd());
    socket.on('drain', () => this.#onSocketDrain());
    socket.on('data', (chunk: Buffer) => this.#input.push(chunk));
    socket.resume();
    if (socket.destroyed) this.#onSocketClose();
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** New streams are still accepted while `GoingAway`, but not while `Closing`. */
  get phase(): 'Open' | 'GoingAway' | 'Closing' {
    if (this.#isOver || this.#streams.isLeaving) return 'Closing';
    return this.#goAwayTimer === undefined ? 'Open' : 'GoingAway';
  }

  /**
   * Closes without refusing the requests that are already in flight (section 6.8). The first GOAWAY only stops the
   * client from opening streams. Its acknowledgement of the ping proves that all earlier ones have arrived.
   */
  goAway(): void {
    if (this.phase !== 'Open') return;
    this.#goAwayTimer = setTimeout(() => this.#goAwayTimeout(), GO_AWAY_MS).unref();
    this.#sender.output.goAway(MAX_STREAM_ID, ErrorCode.NoError, '');
    this.#sender.output.frame(FrameType.Ping, Flag.None, 0, GO_AWAY_PING);
    this.#sender.schedule();
  }

  /** Accepts no new streams, and ends the connection after the last open one. */
  close(): void {
    if (this.phase === 'Closing') return;
    this.#streams.leave();
    this.#sender.output.goAway(this.#streams.lastId, ErrorCode.NoError, '');
    this.#sender.schedule();
    this.#endIfIdle();
  }

  destroy(): void {
    this.socket.destroy();
  }

  /**
   * Pings the client. With `mustAcknowledgePings`, a client that has not acknowledged the previous ping is disconnected.
   * Without that setting, the ping only makes TCP notice a dead client.
   */
  ping(): void {
    if (this.#isOver) return;
    if (this.#isAwaitingPing && this.mustAcknowledgePings) {
      this.destroy();
      return;
    }
    this.#isAwaitingPing = true;
    this.#sender.output.frame(FrameType.Ping, Flag.None, 0, PING);
    this.#sender.schedule();
  }

  sendHeaders(stream: Stream, block: Buffer): void {
    this.#sender.headers(stream.id, block, false);
  }

  sendData(stream: Stream, chunk: Bytes): void {
    this.#sender.data(stream, chunk);
  }

  finish(stream: Stream, block: Buffer): void {
    this.#sender.finish(stream, block);
  }

  reset(stream: Stream): void {
    this.sendReset(stream.id, ErrorCode.InternalError);
    this.closeStream(stream);
  }

  refuse(stream: Stream, limitReason?: string): void {
    if (limitReason !== undefined) this.noteRefusal(limitReason);
    this.sendReset(stream.id, ErrorCode.RefusedStream);
    this.closeStream(stream);
  }

  raiseWindow(stream: Stream, bytes: number): void {
    this.#sender.output.windowUpdate(stream.id, bytes);
    this.#sender.schedule();
  }

  sendReset(streamId: number, code: ErrorCode): void {
    this.#sender.output.rstStream(streamId, code);
    this.#sender.schedule();
    this.#streams.noteReset(streamId);
  }

  closeStream(stream: Stream): void {
    this.#streams.delete(stream);
    this.#sender.forget(stream);
    stream.close();
    this.#endIfIdle();
  }

  noteRefusal(message: string): void {
    this.#options.admission.limits.record(this.client, { limit: 'http2_connection', message });
  }

  onSettingsAck(): void {
    clearTimeout(this.#timer);
  }

  onPingAck(payload: Buffer): void {
    this.#isAwaitingPing = false;
    if (payload.equals(GO_AWAY_PING)) this.close();
  }

  fail(error: unknown): void {
    const fault = error instanceof HpackError ? new ConnectionError(ErrorCode.CompressionError, error.message) : error;
    if (!(fault instanceof ConnectionError)) {
      // No GOAWAY is sent: the state may be inconsistent, and a wrong stream ID would make the client repeat a write.
      this.#isOver = true;
      return this.client.contain(fault);
    }
    if (this.#isOver) return;
    if (fault.code === ErrorCode.EnhanceYourCalm) this.noteRefusal(fault.message);
    this.#sender.output.goAway(this.#streams.lastId, fault.code, fault.message);
    this.#end();
    this.#closeAll();
  }

  /**
   * Aborts a stream to free memory, when the memory budget is spent and the client is not reading. Sends the
   * stream's error trailers if it has any, and otherwise resets it. Trailers can still be sent, because they bypass
   * flow control. Unlike a reset, trailers can say that the client was not at fault and that the request may have been
   * executed (section 8.7).
   */
  #abortStream(stream: Stream): void {
    // grpc-go ignores the trailers after an incomplete message, and reports an error that clientv3 does not retry.
    if (stream.isReadOnly && stream.hasSentData) return this.refuse(stream);
    if (stream.aborted === null) return this.reset(stream);
    this.#sender.headers(stream.id, stream.aborted, true);
    this.#finished(stream);
  }

  /** Closes a stream after its response is sent. If the client is still sending, asks it to stop (section 8.1). */
  #finished(stream: Stream): void {
    if (!stream.isRemoteEnded) this.sendReset(stream.id, ErrorCode.NoError);
    this.closeStream(stream);
  }

  #endIfIdle(): void {
    if (this.#streams.isLeaving && !this.#isOver && this.#streams.size === 0) this.#end();
  }

  #onSocketDrain(): void {
    this.#sender.flush();
    this.#input.resumeAfterDrain();
  }

  #goAwayTimeout(): void {
    if (this.#input.isDeferred) this.#goAwayTimer?.refresh();
    else this.close();
  }

  #settingsTimeout(): void {
    // The acknowledgement may be among the frames that wait for their turn.
    if (this.#input.isDeferred) return void this.#timer.refresh();
    this.fail(new ConnectionError(ErrorCode.SettingsTimeout, 'SETTINGS were not acknowledged'));
  }

  /**
   * Ends the connection. Buffered output is still sent, and the peer gets a moment to read it. Further input is
   * discarded.
   */
  #end(): void {
    this.#isOver = true;
    this.#destroyAfter(LAST_WRITE_MS);
    this.socket.once('finish', () => this.#destroyAfter(LINGER_MS));
    this.#sender.end();
    this.socket.resume();
  }

  #destroyAfter(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.destroy(), ms).unref();
  }

  /** Handles the client's FIN. An HTTP/2 client that half-closes has disconnected. */
  #onSocketEnd(): void {
    if (!this.#isOver) this.destroy();
  }

  #onSocketClose(): void {
    this.#isOver = true;
    clearTimeout(this.#timer);
    clearTimeout(this.#goAwayTimer);
    this.#closeAll();
    this.#options.onClose(this);
  }

  #closeAll(): void {
    for (const stream of this.#streams.open()) {
      this.#streams.delete(stream);
      this.#sender.forget(stream);
      stream.close();
    }
  }
}

function ignore(): void {}
