/** One request and its answer (RFC 9113, section 5), as the part that answers it sees them. */
import type { Socket } from 'node:net';
import type { BufferedResponse } from '../server/response-budget.ts';
import { ReceiveWindow } from './receive-window.ts';
import type { RequestHead } from './request-head.ts';
import { SendQueue } from './send-queue.ts';

/** Takes what the client sends on a stream. */
export type Receiver = {
  data(chunk: Buffer): void;
  /** The client has sent everything. */
  end(): void;
  /** The stream is closed: it was answered or reset, or the connection is gone. Called once. */
  closed(): void;
};

/** The connection, as far as a stream needs it. */
export type StreamOwner = {
  readonly socket: Socket;
  /** Whether a client that leaves a ping unanswered is taken for dead. Otherwise TCP alone tells. */
  mustAnswerPings: boolean;
  sendHeaders(stream: Stream, block: Buffer): void;
  sendData(stream: Stream, chunk: Buffer): void;
  finish(stream: Stream, block: Buffer): void;
  reset(stream: Stream): void;
  raiseWindow(stream: Stream, bytes: number): void;
  /** Takes no new stream, and ends after the last that is open. */
  close(): void;
};

/**
 * The window of a stream. It is larger than HTTP/2's default, so that a large value does not wait for a round trip
 * every 64 KiB.
 */
export const STREAM_WINDOW_BYTES: number = 1 << 20;
/** Once this many bytes wait to be sent, `send` asks its caller to wait. */
const MAX_WAITING_BYTES = 64 * 1024;

const EMPTY_QUEUE = new SendQueue();

export const NO_TRAILERS: Buffer = Buffer.alloc(0);

export class Stream {
  readonly id: number;
  readonly head: RequestHead;
  readonly session: StreamOwner;
  /**
   * The trailers that say that the answer was broken off. Null where trailers say nothing of how an answer ended: one
   * that ends too early would be taken for whole, so its stream is reset.
   */
  brokenOff: Buffer | null = null;

  // The connection alone changes this field and those that follow.
  receiver: Receiver | null = null;
  isRemoteEnded = false;
  /** The bytes of the body that have come, without padding. */
  receivedBytes = 0;
  readonly receiveWindow: ReceiveWindow = new ReceiveWindow(STREAM_WINDOW_BYTES);
  /** How many more bytes the client takes on this stream; may be negative (section 6.9.2). */
  sendWindow: number;
  /**
   * The data that wait to be sent. Most streams never have to wait: they share a queue that stays empty. Only `hold`
   * adds to it.
   */
  waiting: SendQueue = EMPTY_QUEUE;
  /** Counts the bytes that wait, from the moment that they are many. */
  held: BufferedResponse | null = null;
  /** Trailers that are sent when no data wait any more. */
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

  /** Sends the headers of the answer; once, before anything else. */
  sendHeaders(block: Buffer): void {
    if (this.#isClosed || this.#isFinished) return;
    this.#hasSentHeaders = true;
    this.session.sendHeaders(this, block);
  }

  /** Sends data. Resolves when there is room for more, or nobody to send to; undefined when there is room at once. */
  send(chunk: Buffer): Promise<void> | undefined {
    if (this.#isClosed || this.#isFinished) return undefined;
    this.session.sendData(this, chunk);
    if (this.waiting.bytes < MAX_WAITING_BYTES) return undefined;
    this.#drain ??= Promise.withResolvers();
    return this.#drain.promise;
  }

  /**
   * Ends the answer. Whatever the client still sends is of no use then, and it is told so.
   * @param block headers where none were sent before, or trailers; without either the answer ends with its data
   */
  finish(block: Buffer = NO_TRAILERS): void {
    if (this.#isClosed || this.#isFinished) return;
    this.#hasSentHeaders = true;
    this.#isFinished = true;
    this.session.finish(this, block);
  }

  /** Breaks the answer off: the client is told that it is not whole. */
  reset(): void {
    if (this.#isClosed || this.#isFinished) return;
    this.#isFinished = true;
    this.session.reset(this);
  }

  /** The client may send what is left of its window, which is not raised any more. */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    const held = this.#heldBytes;
    this.#heldBytes = 0;
    if (held > 0) this.#raise(held);
  }

  /** Called by the connection when this many bytes of the window were used. */
  consumed(bytes: number): void {
    if (this.#isPaused) this.#heldBytes += bytes;
    else this.#raise(bytes);
  }

  /** Called by the connection to keep a chunk, which is sent when there is room. */
  hold(chunk: Buffer): void {
    if (this.waiting === EMPTY_QUEUE) this.waiting = new SendQueue();
    this.waiting.push(chunk);
  }

  /** Called by the connection when no data wait any more. */
  drained(): void {
    this.#drain?.resolve();
    this.#drain = null;
  }

  /** Called by the connection when the stream is closed; once. */
  close(): void {
    this.#isClosed = true;
    this.waiting = EMPTY_QUEUE;
    this.drained();
    const { receiver } = this;
    this.receiver = null;
    receiver?.closed();
    const listeners = this.#onClose;
    this.#onClose = null;
    if (listeners !== null) for (const listener of listeners) listener();
  }

  #raise(bytes: number): void {
    if (this.#isClosed || this.isRemoteEnded) return;
    const raise = this.receiveWindow.consume(bytes);
    if (raise > 0) this.session.raiseWindow(this, raise);
  }
}
