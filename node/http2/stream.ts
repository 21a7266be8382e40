/** One request and its response (RFC 9113, section 5), as seen by the handler. */

import type { Socket } from 'node:net';
import type { Client } from '../admission/client.ts';
import type { Bytes } from '../admission/spliced-bytes.ts';
import type { Transfer } from '../admission/transfer.ts';
import { UNRESERVED_BODY_BYTES } from '../admission/upload.ts';
import { ReceiveWindow } from './receive-window.ts';
import type { RequestHead } from './request-head.ts';
import { SendQueue } from './send-queue.ts';

/** Receives the request body of a stream. */
export type Receiver = {
  data(chunk: Buffer): void;
  /** The request is complete. */
  end(): void;
  /** Called once when the stream closes: after the response, a reset, or the loss of the connection. */
  closed(): void;
};

/** The part of the connection that a stream uses. */
export type StreamOwner = {
  readonly socket: Socket;
  readonly client: Client;
  /** Whether a client that does not acknowledge a ping is considered dead. Otherwise only TCP detects that. */
  mustAcknowledgePings: boolean;
  sendHeaders(stream: Stream, block: Buffer): void;
  sendData(stream: Stream, chunk: Bytes): void;
  finish(stream: Stream, block: Buffer): void;
  reset(stream: Stream): void;
  refuse(stream: Stream, limitReason?: string): void;
  raiseWindow(stream: Stream, bytes: number): void;
};

/** A stream's receive window starts small, so that a request can wait for memory, and grows as it is consumed. */
const MAX_WINDOW_BYTES = 1 << 20;
/** `send` applies backpressure once this many bytes are queued. */
const MAX_WAITING_BYTES = 64 * 1024;

const EMPTY_QUEUE = new SendQueue();

export const NO_TRAILERS: Buffer = Buffer.alloc(0);

export class Stream {
  readonly id: number;
  readonly head: RequestHead;
  readonly session: StreamOwner;
  /**
   * The error trailers to send if the response is aborted, as in gRPC. If null, an abort resets the stream, because a
   * truncated response would otherwise look complete.
   */
  aborted: Buffer | null = null;
  /** Whether the request has no effect, so that the client may repeat it after any failure. */
  isReadOnly = false;

  // Only the connection modifies this field and the following ones.
  receiver: Receiver | null = null;
  isRemoteEnded = false;
  /** Whether the response has any data yet. */
  hasSentData = false;
  /** Body bytes received, excluding padding. */
  receivedBytes = 0;
  readonly receiveWindow: ReceiveWindow = new ReceiveWindow(UNRESERVED_BODY_BYTES, MAX_WINDOW_BYTES);
  /** The stream's send window, which may be negative (section 6.9.2). */
  sendWindow: number;
  /** Data waiting to be sent. Most streams never wait, and share one empty queue until `hold` is called. */
  waiting: SendQueue = EMPTY_QUEUE;
  /** Once the queued data is large, this counts it toward the member's memory budget. */
  held: Transfer | null = null;
  /** Trailers to send after the queued data. */
  trailers: Buffer | null = null;

  #hasSentHeaders = false;
  #isFinished = false;
  #isClosed = false;
  #isPaused = false;
  #heldBytes = 0;
  #onClose: (() => void)[] | null = null;
  #drain: PromiseWithResolvers<void> | null = null;

  constructor(id: number, head: RequestHead, session: StreamOwner, sendWindow: number) {
    this.id = id;
    this.head = head;
    this.session = session;
    this.sendWindow = sendWindow;
  }

  get hasSentHeaders(): boolean {
    return this.#hasSentHeaders;
  }

  get destroyed(): boolean {
    return this.#isClosed;
  }

  once(_event: 'close', listener: () => void): void {
    if (this.#onClose === null) this.#onClose = [listener];
    else this.#onClose.push(listener);
  }

  /** Sends the response headers. Call it once, before sending anything else. */
  sendHeaders(block: Buffer): void {
    if (this.#isClosed || this.#isFinished) return;
    this.#hasSentHeaders = true;
    this.session.sendHeaders(this, block);
  }

  /** Sends data. Under backpressure, returns a promise that resolves when the queue drains or the stream closes. */
  send(chunk: Bytes): Promise<void> | undefined {
    if (this.#isClosed || this.#isFinished) return undefined;
    this.session.sendData(this, chunk);
    if (this.waiting.bytes < MAX_WAITING_BYTES) return undefined;
    this.#drain ??= Promise.withResolvers();
    return this.#drain.promise;
  }

  /**
   * Ends the response, and asks the client to stop if it is still sending.
   * @param block the headers if none were sent, or else the trailers. If omitted, the response ends with its data.
   */
  finish(block: Buffer = NO_TRAILERS): void {
    if (this.#isClosed || this.#isFinished) return;
    this.#hasSentHeaders = true;
    this.#isFinished = true;
    this.session.finish(this, block);
  }

  /** Aborts the response with RST_STREAM, so that the client knows it is incomplete. */
  reset(): void {
    if (this.#isClosed || this.#isFinished) return;
    this.#isFinished = true;
    this.session.reset(this);
  }

  /**
   * Resets the stream with REFUSED_STREAM. Clients then repeat the request, so it must have had no effect.
   * @param limitReason recorded as a refusal by the connection's limits
   */
  refuse(limitReason?: string): void {
    if (!this.#isClosed && !this.#isFinished) this.session.refuse(this, limitReason);
  }

  /** Stops sending window updates. The client can still use the rest of its window. */
  pause(): void {
    this.#isPaused = true;
  }

  /** @param windowBytes lets the client send this much without a further round trip */
  resume(windowBytes = 0): void {
    this.#isPaused = false;
    const held = this.#heldBytes;
    this.#heldBytes = 0;
    if (held > 0 || windowBytes > 0) this.#raise(held, windowBytes);
  }

  /** Called by the connection when this many bytes of the receive window were consumed. */
  consumed(bytes: number): void {
    if (this.#isPaused) this.#heldBytes += bytes;
    else this.#raise(bytes);
  }

  /** Called by the connection to queue a chunk that cannot be sent yet. */
  hold(chunk: Bytes): void {
    if (this.waiting === EMPTY_QUEUE) this.waiting = new SendQueue();
    this.waiting.push(chunk);
  }

  /** Called by the connection when the queue is empty. */
  drained(): void {
    this.#drain?.resolve();
    this.#drain = null;
  }

  /** Called once by the connection when the stream closes. */
  close(): void {
    this.#isClosed = true;
    this.waiting = EMPTY_QUEUE;
    this.drained();
    const { receiver } = this;
    this.receiver = null;
    // Each of these frees something, so an error in one must not skip the others.
    const { client } = this.session;
    try {
      receiver?.closed();
    } catch (error) {
      client.contain(error);
    }
    const listeners = this.#onClose;
    this.#onClose = null;
    if (listeners !== null) for (const listener of listeners) client.guard(listener)();
  }

  #raise(bytes: number, windowBytes = 0): void {
    if (this.#isClosed || this.isRemoteEnded) return;
    const raise = this.receiveWindow.consume(bytes, windowBytes);
    if (raise > 0) this.session.raiseWindow(this, raise);
  }
}
