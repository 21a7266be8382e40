/**
 * The server side of one HTTP/2 connection (RFC 9113). It is optimized for thousands of small requests with short,
 * repetitive responses, alongside streams that last for days. It implements neither server push nor prioritization.
 *
 *     const connection = new Connection(socket, { onStream: (stream) => receiver, onClose, … });
 */

import type { Socket } from 'node:net';
import type { Admission } from '../admission/admission.ts';
import type { Client } from '../admission/client.ts';
import { Transfer } from '../admission/transfer.ts';
import { UNRESERVED_BODY_BYTES } from '../admission/upload.ts';
import { AbuseLimits } from './abuse-limits.ts';
import { ConnectionError, StreamError } from './errors.ts';
import {
  type Frame,
  FrameReader,
  PRIORITY_BYTES,
  Preface,
  stripPadding,
  stripPriority,
  validateFrame,
} from './frame-reader.ts';
import { encodeHeaders } from './hpack/encode.ts';
import { HpackError } from './hpack/hpack-error.ts';
import { DEFAULT_HEADER_TABLE_BYTES, DEFAULT_WINDOW_BYTES, ErrorCode, Flag, FrameType, Setting } from './protocol.ts';
import { ReceiveWindow } from './receive-window.ts';
import { HeaderBlock, RequestHeads } from './request-head.ts';
import { type FlushScheduler, Sender } from './sender.ts';
import { encodeSettings, parseSettings } from './settings.ts';
import { type Receiver, Stream, type StreamOwner } from './stream.ts';
import { StreamTable } from './stream-table.ts';

export type ConnectionOptions = {
  /** Handles a new request. Returns null to ignore the request body. */
  readonly onStream: (stream: Stream) => Receiver | null;
  readonly onClose: (connection: Connection) => void;
  readonly flushScheduler: FlushScheduler;
  readonly admission: Admission;
  readonly maxStreams?: number | null;
  readonly settingsTimeoutMs?: number;
};

const MAX_STREAMS = 20_000;
const CONNECTION_WINDOW_BYTES = 4 << 20;
/** Maximum size of a request's headers, both decoded and encoded. */
const MAX_HEADER_LIST_BYTES = 64 * 1024;
const FRAMES_PER_TURN = 64;
/** Maximum output, such as ping acknowledgements, buffered for a client that does not read. */
const MAX_BLOCKED_BYTES = 64 * 1024;
/** Reading pauses for at most this long while the memory budget is spent. Further requests are then refused. */
const MEMORY_PAUSE = { maxMs: 1000, stepMs: 10, maxUnsentBytes: 1 << 20 };
const SETTINGS_TIMEOUT_MS = 10_000;
/**
 * Timeouts for closing a connection: first for the socket to flush the last bytes, then for the peer to read them and
 * disconnect.
 */
const LAST_WRITE_MS = 30_000;
const LINGER_MS = 1000;

const PING = Buffer.from('quorate?');
const TOO_LARGE = encodeHeaders([[':status', '431']]);

export class Connection implements StreamOwner {
  readonly socket: Socket;
  readonly client: Client;
  mustAcknowledgePings = true;
  readonly #options: ConnectionOptions;
  readonly #maxStreams: number;
  readonly #reader = new FrameReader();
  readonly #heads = new RequestHeads(DEFAULT_HEADER_TABLE_BYTES, MAX_HEADER_LIST_BYTES);
  readonly #sender: Sender;
  readonly #window = new ReceiveWindow(CONNECTION_WINDOW_BYTES);
  readonly #abuse: AbuseLimits;
  readonly #streams = new StreamTable();
  readonly #preface = new Preface();
  #hasSettings = false;
  #block: HeaderBlock | null = null;
  #isAwaitingPing = false;
  /** Whether received frames wait for their turn. The socket must stay paused until they are processed. */
  #isDeferred = false;
  /** Whether the last pause for memory ended without freeing any. */
  #isMemoryPauseExhausted = false;
  /** Whether this side has ended the connection. Further input is discarded. */
  #isOver = false;
  #timer: NodeJS.Timeout;

  /** Takes over a socket. Any bytes already read from it must have been unshifted. */
  constructor(socket: Socket, options: ConnectionOptions) {
    this.socket = socket;
    this.#options = options;
    this.#maxStreams = Math.min(options.maxStreams ?? MAX_STREAMS, MAX_STREAMS);
    const { clients, memory } = options.admission;
    this.client = clients.of(socket);
    const hold = (stream: Stream): Transfer =>
      new Transfer(memory, this.client, 'response', () => this.#abortStream(stream));
    this.#sender = new Sender(socket, options.flushScheduler, (stream) => this.#finished(stream), hold);
    this.#abuse = new AbuseLimits(this.#sender);
    this.#timer = setTimeout(() => this.#settingsTimeout(), options.settingsTimeoutMs ?? SETTINGS_TIMEOUT_MS).unref();
    const { output } = this.#sender;
    output.frame(FrameType.Settings, Flag.None, 0, settingsOf(this.#maxStreams));
    output.windowUpdate(0, CONNECTION_WINDOW_BYTES - DEFAULT_WINDOW_BYTES);
    this.#sender.schedule();
    socket.setNoDelay(true);
    socket.on('error', ignore);
    socket.on('close', () => this.#onSocketClose());
    socket.on('end', () => this.#onSocketEnd());
    socket.on('drain', () => this.#onSocketDrain());
    socket.on('data', (chunk: Buffer) => this.#onSocketData(chunk));
    socket.resume();
    if (socket.destroyed) this.#onSocketClose();
  }

  /** Closes gracefully: accepts no new streams, and ends the connection after the last open one. */
  close(): void {
    if (this.#isOver || this.#streams.isLeaving) return;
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

  sendData(stream: Stream, chunk: Buffer): void {
    this.#sender.data(stream, chunk);
  }

  finish(stream: Stream, block: Buffer): void {
    this.#sender.finish(stream, block);
  }

  reset(stream: Stream): void {
    this.#sendReset(stream.id, ErrorCode.InternalError);
    this.#closeStream(stream);
  }

  refuse(stream: Stream, limitReason?: string): void {
    if (limitReason !== undefined) this.#noteRefusal(limitReason);
    this.#sendReset(stream.id, ErrorCode.RefusedStream);
    this.#closeStream(stream);
  }

  raiseWindow(stream: Stream, bytes: number): void {
    this.#sender.output.windowUpdate(stream.id, bytes);
    this.#sender.schedule();
  }

  #onSocketData(chunk: Buffer): void {
    if (this.#isOver) return;
    try {
      this.#reader.push(this.#preface.isComplete ? chunk : this.#preface.strip(chunk));
    } catch (error) {
      return this.#fail(error);
    }
    if (this.#options.admission.scheduler.admits(this.client)) this.#processFrames();
    else this.#defer();
  }

  readonly #processFrames = (): void => {
    this.#isDeferred = false;
    try {
      for (let count = 0; !this.#isOver; count += 1) {
        if (count === FRAMES_PER_TURN) return this.#defer();
        const frame = this.#reader.next();
        if (frame === null) break;
        const heldBytes = this.client.usage.memory;
        this.#process(frame);
        if (this.client.usage.memory > heldBytes && this.#needsMemory()) return this.#pauseForMemory(0);
      }
    } catch (error) {
      this.#fail(error);
    }
    // Do not buffer responses without limit for a client that sends but does not read (CVE-2019-9512, -9515).
    if (this.#sender.isBlocked && this.#sender.output.bytes > MAX_BLOCKED_BYTES) this.socket.pause();
    else if (this.socket.isPaused()) this.socket.resume();
  };

  #defer(): void {
    this.#isDeferred = true;
    this.socket.pause();
    this.#options.admission.scheduler.defer('input', this.client, this.#processFrames);
  }

  #needsMemory(): boolean {
    const hasHeadroom = this.#options.admission.memory.hasHeadroom(this.client);
    if (hasHeadroom) this.#isMemoryPauseExhausted = false;
    return !hasHeadroom && !this.#isMemoryPauseExhausted && !this.#isOver;
  }

  /**
   * Holds back small requests, which no stream window can, until earlier ones have freed memory. The pause is bounded,
   * because the unread frames may be the ones that free it, such as the window updates that responses wait for.
   */
  #pauseForMemory(pausedMs: number): void {
    const { maxMs, stepMs, maxUnsentBytes } = MEMORY_PAUSE;
    if (pausedMs >= maxMs || this.#sender.waitingBytes > maxUnsentBytes) this.#isMemoryPauseExhausted = true;
    if (!this.#needsMemory()) return this.#defer();
    this.#isDeferred = true;
    this.socket.pause();
    this.#options.admission.clock.after(stepMs, () => this.#pauseForMemory(pausedMs + stepMs));
  }

  #noteRefusal(message: string): void {
    this.#options.admission.limits.record(this.client, { limit: 'http2_connection', message });
  }

  #process(frame: Frame): void {
    const { streamId } = frame;
    try {
      this.#dispatch(frame);
    } catch (error) {
      if (!(error instanceof StreamError)) throw error;
      if (error.code === ErrorCode.RefusedStream) this.#noteRefusal(error.message);
      this.#resetStream(streamId, error.code);
    }
  }

  #dispatch(frame: Frame): void {
    const { type } = frame;
    // Section 4.3: no other frame may be interleaved with a header block.
    if (this.#block !== null && (type !== FrameType.Continuation || frame.streamId !== this.#block.streamId)) {
      throw new ConnectionError(ErrorCode.ProtocolError, 'expected a CONTINUATION frame');
    }
    if (!this.#hasSettings && (type !== FrameType.Settings || (frame.flags & Flag.Ack) !== 0)) {
      throw new ConnectionError(ErrorCode.ProtocolError, 'the preface is not followed by SETTINGS');
    }
    validateFrame(frame);
    switch (type) {
      case FrameType.Data:
        return this.#onData(frame);
      case FrameType.Headers:
        return this.#onHeaders(frame);
      case FrameType.Priority:
        return this.#onPriority(frame);
      case FrameType.RstStream:
        return this.#onRstStream(frame);
      case FrameType.Settings:
        return this.#onSettings(frame);
      case FrameType.Ping:
        return this.#onPing(frame);
      case FrameType.GoAway:
        // Requests in progress still get their responses (section 6.8).
        return this.close();
      case FrameType.WindowUpdate:
        return this.#onWindowUpdate(frame);
      case FrameType.Continuation:
        return this.#onContinuation(frame);
      default:
        // Unknown frames are ignored (section 5.5), but rate limited.
        this.#abuse.spendControl();
    }
  }

  /** Section 6.1. */
  #onData(frame: Frame): void {
    const { streamId, flags } = frame;
    // Padding counts toward flow control.
    const windowBytes = frame.end - frame.start;
    if (!this.#window.receive(windowBytes)) {
      throw new ConnectionError(ErrorCode.FlowControlError, 'DATA exceeds the connection window');
    }
    const raise = this.#window.consume(windowBytes);
    if (raise > 0) {
      this.#sender.output.windowUpdate(0, raise);
      this.#sender.schedule();
    }
    stripPadding(frame);
    const length = frame.end - frame.start;
    const isEnd = (flags & Flag.EndStream) !== 0;
    if (length === 0 && !isEnd) this.#abuse.spendControl();
    const stream = this.#streams.get(streamId);
    if (stream === undefined) return this.#onDataWithoutStream(streamId);
    if (stream.isRemoteEnded) throw new StreamError(ErrorCode.StreamClosed, 'DATA after END_STREAM');
    if (!stream.receiveWindow.receive(windowBytes)) {
      throw new StreamError(ErrorCode.FlowControlError, 'DATA exceeds the stream window');
    }
    stream.receivedBytes += length;
    assertLength(stream, isEnd);
    if (isEnd) stream.isRemoteEnded = true;
    if (length > 0) stream.receiver?.data(frame.bytes.subarray(frame.start, frame.end));
    if (isEnd) stream.receiver?.end();
    // After the receiver has had the chance to pause the stream.
    else stream.consumed(windowBytes);
  }

  #onDataWithoutStream(streamId: number): void {
    if (this.#streams.isIgnored(streamId)) return;
    this.#streams.assertNotIdle(streamId);
    throw new StreamError(ErrorCode.StreamClosed, 'DATA on a closed stream');
  }

  /** Section 6.2. */
  #onHeaders(frame: Frame): void {
    const { streamId, flags, bytes } = frame;
    stripPadding(frame);
    const dependency = stripPriority(frame);
    const isEnd = (flags & Flag.EndStream) !== 0;
    if ((flags & Flag.EndHeaders) !== 0) {
      return this.#onBlock(streamId, isEnd, dependency, bytes, frame.start, frame.end);
    }
    this.#block = new HeaderBlock(streamId, isEnd, dependency, MAX_HEADER_LIST_BYTES);
    this.#block.push(bytes.subarray(frame.start, frame.end));
  }

  /** Section 6.10. */
  #onContinuation(frame: Frame): void {
    const block = this.#block;
    if (block === null) throw new ConnectionError(ErrorCode.ProtocolError, 'unexpected CONTINUATION frame');
    block.push(frame.bytes.subarray(frame.start, frame.end));
    if ((frame.flags & Flag.EndHeaders) === 0) return;
    this.#block = null;
    const bytes = block.join();
    this.#onBlock(block.streamId, block.isEndOfStream, block.dependency, bytes, 0, bytes.length);
  }

  /**
   * Handles a header block. It is decoded even if its stream is refused, because later blocks depend on the HPACK
   * state.
   */
  #onBlock(
    streamId: number,
    isEnd: boolean,
    dependency: number | null,
    bytes: Buffer,
    start: number,
    end: number,
  ): void {
    const stream = this.#streams.get(streamId);
    if (stream !== undefined) {
      this.#onTrailers(stream, isEnd, this.#heads.readTrailers(bytes, start, end));
      return;
    }
    const head = this.#heads.read(bytes, start, end);
    if (this.#streams.isIgnored(streamId)) return this.#abuse.spendControl();
    this.#streams.begin(streamId);
    this.#abuse.earn();
    if (head === 'TooLarge') return this.#refuseTooLarge(streamId, isEnd);
    if (head === 'Malformed' || dependency === streamId) {
      throw new StreamError(ErrorCode.ProtocolError, 'malformed request');
    }
    if (this.#streams.size >= this.#maxStreams) {
      throw new StreamError(ErrorCode.RefusedStream, 'too many streams');
    }
    const opened = new Stream(streamId, head, this, this.#sender.streamWindow);
    assertLength(opened, isEnd);
    opened.isRemoteEnded = isEnd;
    this.#streams.add(opened);
    const receiver = this.#options.onStream(opened);
    if (receiver === null) return;
    if (opened.destroyed) return receiver.closed();
    opened.receiver = receiver;
    if (isEnd) receiver.end();
  }

  /** Section 8.1. */
  #onTrailers(stream: Stream, isEnd: boolean, isValid: boolean): void {
    if (stream.isRemoteEnded) throw new StreamError(ErrorCode.StreamClosed, 'HEADERS after END_STREAM');
    if (!isEnd || !isValid) throw new StreamError(ErrorCode.ProtocolError, 'malformed trailers');
    assertLength(stream, true);
    stream.isRemoteEnded = true;
    stream.receiver?.end();
  }

  /** RFC 6585, section 5. */
  #refuseTooLarge(streamId: number, isEnd: boolean): void {
    this.#sender.headers(streamId, TOO_LARGE, true);
    if (!isEnd) this.#sendReset(streamId, ErrorCode.NoError);
  }

  /** Validates and ignores a PRIORITY frame (section 6.3). */
  #onPriority(frame: Frame): void {
    this.#abuse.spendControl();
    const { streamId, bytes, start, end } = frame;
    if (end - start !== PRIORITY_BYTES)
      throw this.#errorOn(streamId, ErrorCode.FrameSizeError, 'invalid PRIORITY frame size');
    if ((bytes.readUInt32BE(start) & 0x7fffffff) === streamId) {
      throw this.#errorOn(streamId, ErrorCode.ProtocolError, 'a stream must not depend on itself');
    }
  }

  /** Section 6.4. */
  #onRstStream(frame: Frame): void {
    const stream = this.#streams.get(frame.streamId);
    if (stream === undefined && !this.#streams.isIgnored(frame.streamId)) this.#streams.assertNotIdle(frame.streamId);
    // A reset after a response abandons no work. clientv3 ends every `KeepAliveOnce` this way.
    if (stream === undefined || stream.hasSentData) this.#abuse.spendControl();
    else this.#abuse.spendReset();
    if (stream !== undefined) this.#closeStream(stream);
  }

  /** Section 6.5. */
  #onSettings(frame: Frame): void {
    if ((frame.flags & Flag.Ack) !== 0) {
      clearTimeout(this.#timer);
      return;
    }
    const change = parseSettings(frame.bytes, frame.start, frame.end);
    this.#abuse.spendControl(change.initialWindowBytes === undefined ? 1 : 1 + this.#streams.size / 16);
    if (!this.#sender.apply(change, this.#streams.open())) {
      throw new ConnectionError(ErrorCode.FlowControlError, 'INITIAL_WINDOW_SIZE overflows a stream window');
    }
    this.#hasSettings = true;
    this.#sender.output.settingsAck();
    this.#sender.schedule();
  }

  /** Section 6.7. */
  #onPing(frame: Frame): void {
    if ((frame.flags & Flag.Ack) !== 0) {
      this.#isAwaitingPing = false;
      return;
    }
    this.#abuse.spendControl();
    this.#sender.output.frame(FrameType.Ping, Flag.Ack, 0, frame.bytes.subarray(frame.start, frame.end));
    this.#sender.schedule();
  }

  /** Section 6.9. */
  #onWindowUpdate(frame: Frame): void {
    this.#abuse.spendControl();
    const { streamId } = frame;
    const by = frame.bytes.readUInt32BE(frame.start) & 0x7fffffff;
    if (streamId === 0) {
      if (by === 0) throw new ConnectionError(ErrorCode.ProtocolError, 'WINDOW_UPDATE with an increment of 0');
      if (!this.#sender.raiseWindow(by)) {
        throw new ConnectionError(ErrorCode.FlowControlError, 'connection window overflow');
      }
      return;
    }
    const stream = this.#streams.get(streamId);
    if (stream === undefined) {
      // The frame may have been in flight when the stream closed.
      if (!this.#streams.isIgnored(streamId)) this.#streams.assertNotIdle(streamId);
      return;
    }
    if (by === 0) throw new StreamError(ErrorCode.ProtocolError, 'WINDOW_UPDATE with an increment of 0');
    if (!this.#sender.raiseStreamWindow(stream, by)) {
      throw new StreamError(ErrorCode.FlowControlError, 'stream window overflow');
    }
  }

  /** A stream error if the stream is open; otherwise a connection error, because only an open stream can be reset. */
  #errorOn(streamId: number, code: ErrorCode, message: string): StreamError | ConnectionError {
    return this.#streams.get(streamId) === undefined
      ? new ConnectionError(code, message)
      : new StreamError(code, message);
  }

  /** Resets a stream after a client error. This counts toward the client's reset limit (CVE-2025-8671). */
  #resetStream(streamId: number, code: ErrorCode): void {
    this.#sendReset(streamId, code);
    const stream = this.#streams.get(streamId);
    if (stream !== undefined) this.#closeStream(stream);
    this.#abuse.spendReset();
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

  #sendReset(streamId: number, code: ErrorCode): void {
    this.#sender.output.rstStream(streamId, code);
    this.#sender.schedule();
    this.#streams.noteReset(streamId);
  }

  /** Closes a stream after its response is sent. If the client is still sending, asks it to stop (section 8.1). */
  #finished(stream: Stream): void {
    if (!stream.isRemoteEnded) this.#sendReset(stream.id, ErrorCode.NoError);
    this.#closeStream(stream);
  }

  #closeStream(stream: Stream): void {
    this.#streams.delete(stream);
    this.#sender.forget(stream);
    stream.close();
    this.#endIfIdle();
  }

  #endIfIdle(): void {
    if (this.#streams.isLeaving && !this.#isOver && this.#streams.size === 0) this.#end();
  }

  /**
   * Resumes reading once the client has read some output. The client can then send requests again, even if the rest of
   * a large response immediately refills the socket.
   */
  #onSocketDrain(): void {
    this.#sender.flush();
    if (this.socket.isPaused() && !this.#isDeferred) this.socket.resume();
  }

  #settingsTimeout(): void {
    // The acknowledgement may be among the frames that wait for their turn.
    if (this.#isDeferred) return void this.#timer.refresh();
    this.#fail(new ConnectionError(ErrorCode.SettingsTimeout, 'SETTINGS were not acknowledged'));
  }

  #fail(error: unknown): void {
    if (this.#isOver) return;
    const fault = error instanceof HpackError ? new ConnectionError(ErrorCode.CompressionError, error.message) : error;
    if (!(fault instanceof ConnectionError)) throw fault;
    if (fault.code === ErrorCode.EnhanceYourCalm) this.#noteRefusal(fault.message);
    this.#sender.output.goAway(this.#streams.lastId, fault.code, fault.message);
    this.#end();
    this.#closeAll();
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

function settingsOf(maxStreams: number): Buffer {
  return encodeSettings([
    [Setting.MaxConcurrentStreams, maxStreams],
    [Setting.InitialWindowSize, UNRESERVED_BODY_BYTES],
    [Setting.MaxHeaderListSize, MAX_HEADER_LIST_BYTES],
  ]);
}

/** Throws if the body's length does not match the request's content-length (section 8.1.1). */
function assertLength({ head, receivedBytes }: Stream, isEnd: boolean): void {
  const { contentLength } = head;
  if (contentLength === null) return;
  if (receivedBytes > contentLength || (isEnd && receivedBytes < contentLength)) {
    throw new StreamError(ErrorCode.ProtocolError, 'content-length does not match the body');
  }
}

function ignore(): void {}
