/** Applies the rules for each type of frame that a client sends (RFC 9113, section 6), and opens its streams. */

import { UNRESERVED_BODY_BYTES } from '../admission/upload.ts';
import { AbuseLimits } from './abuse-limits.ts';
import { ConnectionError, StreamError } from './errors.ts';
import { type Frame, PRIORITY_BYTES, stripPadding, stripPriority, validateFrame } from './frame-reader.ts';
import { encodeHeaders } from './hpack/encode.ts';
import { DEFAULT_HEADER_TABLE_BYTES, DEFAULT_WINDOW_BYTES, ErrorCode, Flag, FrameType, Setting } from './protocol.ts';
import { ReceiveWindow } from './receive-window.ts';
import { HeaderBlock, RequestHeads } from './request-head.ts';
import type { Sender } from './sender.ts';
import { encodeSettings, parseSettings } from './settings.ts';
import { type Receiver, Stream, type StreamOwner } from './stream.ts';
import type { StreamTable } from './stream-table.ts';

export type FrameHandlerOptions = {
  /** Handles a new request. Returns null to ignore the request body. */
  readonly onStream: (stream: Stream) => Receiver | null;
  readonly maxStreams?: number | null;
};

/** The part of the connection that frames act on. */
export type FrameTarget = StreamOwner & {
  sendReset(streamId: number, code: ErrorCode): void;
  closeStream(stream: Stream): void;
  noteRefusal(message: string): void;
  onSettingsAck(): void;
  onPingAck(payload: Buffer): void;
  close(): void;
};

const MAX_STREAMS = 20_000;
const CONNECTION_WINDOW_BYTES = 4 << 20;
/** Maximum size of a request's headers, both decoded and encoded. */
const MAX_HEADER_LIST_BYTES = 64 * 1024;
const TOO_LARGE = encodeHeaders([[':status', '431']]);

export class FrameHandler {
  readonly #connection: FrameTarget;
  readonly #sender: Sender;
  readonly #streams: StreamTable;
  readonly #options: FrameHandlerOptions;
  readonly #maxStreams: number;
  readonly #heads = new RequestHeads(DEFAULT_HEADER_TABLE_BYTES, MAX_HEADER_LIST_BYTES);
  readonly #window = new ReceiveWindow(CONNECTION_WINDOW_BYTES);
  readonly #abuse: AbuseLimits;
  #hasSettings = false;
  #block: HeaderBlock | null = null;

  constructor(connection: FrameTarget, sender: Sender, streams: StreamTable, options: FrameHandlerOptions) {
    this.#connection = connection;
    this.#sender = sender;
    this.#streams = streams;
    this.#options = options;
    this.#maxStreams = Math.min(options.maxStreams ?? MAX_STREAMS, MAX_STREAMS);
    this.#abuse = new AbuseLimits(this.#sender);
  }

  /** Sends the server's preface, with the limits that this handler enforces (section 3.4). */
  announceLimits(): void {
    const settings = encodeSettings([
      [Setting.MaxConcurrentStreams, this.#maxStreams],
      [Setting.InitialWindowSize, UNRESERVED_BODY_BYTES],
      [Setting.MaxHeaderListSize, MAX_HEADER_LIST_BYTES],
    ]);
    const { output } = this.#sender;
    output.frame(FrameType.Settings, Flag.None, 0, settings);
    output.windowUpdate(0, CONNECTION_WINDOW_BYTES - DEFAULT_WINDOW_BYTES);
    this.#sender.schedule();
  }

  /** @throws ConnectionError or HpackError. A stream error only resets its stream. */
  process(frame: Frame): void {
    const { streamId } = frame;
    try {
      this.#dispatch(frame);
    } catch (error) {
      if (!(error instanceof StreamError)) throw error;
      if (error.code === ErrorCode.RefusedStream) this.#connection.noteRefusal(error.message);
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
        return this.#connection.close();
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
    const opened = new Stream(streamId, head, this.#connection, this.#sender.streamWindow);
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
    if (!isEnd) this.#connection.sendReset(streamId, ErrorCode.NoError);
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
    if (stream !== undefined) this.#connection.closeStream(stream);
  }

  /** Section 6.5. */
  #onSettings(frame: Frame): void {
    if ((frame.flags & Flag.Ack) !== 0) return this.#connection.onSettingsAck();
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
    const payload = frame.bytes.subarray(frame.start, frame.end);
    if ((frame.flags & Flag.Ack) !== 0) return this.#connection.onPingAck(payload);
    this.#abuse.spendControl();
    this.#sender.output.frame(FrameType.Ping, Flag.Ack, 0, payload);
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
    this.#connection.sendReset(streamId, code);
    const stream = this.#streams.get(streamId);
    if (stream !== undefined) this.#connection.closeStream(stream);
    this.#abuse.spendReset();
  }
}

/** Throws if the body's length does not match the request's content-length (section 8.1.1). */
function assertLength({ head, receivedBytes }: Stream, isEnd: boolean): void {
  const { contentLength } = head;
  if (contentLength === null) return;
  if (receivedBytes > contentLength || (isEnd && receivedBytes < contentLength)) {
    throw new StreamError(ErrorCode.ProtocolError, 'content-length does not match the body');
  }
}
