/**
 * Receives the messages of a bidirectional call. They stay in the reader's buffer, which counts toward the memory budget,
 * until the handler pulls them. Supports one consumer, which may stop at any point.
 */

import { setImmediate } from 'node:timers/promises';
import { pullEach } from '../../../platform/runtime/async-iteration.ts';
import type { Receiver, Stream } from '../../http2/stream.ts';
import type { Call } from './call.ts';
import type { MessageReader } from './message-reader.ts';

/** The callbacks that the gRPC server provides. */
export type StreamingRequestHandler = {
  /** @param fail is called if the client stalls within a message while its memory is needed */
  readerOf(call: Call, fail: (error: Error) => void): MessageReader;
  closed(call: Call): void;
};

/**
 * A reconnecting client can create thousands of watches at once. Yield to writes and heartbeats after this many
 * messages.
 */
const MESSAGES_PER_TURN = 32;

export class StreamingRequests implements Receiver, AsyncIterable<Buffer> {
  readonly #stream: Stream;
  readonly #call: Call;
  readonly #handler: StreamingRequestHandler;
  readonly #reader: MessageReader;
  #takenCount = 0;
  /** The size of the message that the handler has, if the reader's buffer holds only its compressed form. */
  #inflatedBytes = 0;
  #isEnded = false;
  #failure: Error | null = null;
  #wake: (() => void) | null = null;

  constructor(stream: Stream, call: Call, handler: StreamingRequestHandler) {
    this.#stream = stream;
    this.#call = call;
    this.#handler = handler;
    this.#reader = handler.readerOf(call, (error) => this.#discard(error));
    call.onAbort(() => this.#discard(null));
  }

  data(chunk: Buffer): void {
    if (this.#isEnded) return;
    // Backpressure: the client's window stays as it is until the handler has pulled all complete messages.
    this.#stream.pause();
    try {
      this.#reader.push(chunk);
      this.#reader.charge();
    } catch (error) {
      this.#discard(error as Error);
    }
    this.#wake?.();
  }

  end(): void {
    this.#isEnded = true;
    this.#wake?.();
  }

  closed(): void {
    this.#discard(null);
    this.#handler.closed(this.#call);
  }

  [Symbol.asyncIterator](): AsyncIterator<Buffer> {
    return pullEach(() => this.#pull());
  }

  async #pull(): Promise<Buffer | null> {
    const { request, encoding } = this.#call;
    request.hold(-this.#inflatedBytes);
    this.#inflatedBytes = 0;
    if (this.#takenCount > 0 && this.#takenCount % MESSAGES_PER_TURN === 0) await setImmediate();
    for (;;) {
      // Two kilobytes can inflate to a message of the maximum size. Without a wait, the turn must be used at once.
      const turn = encoding === 'gzip' ? request.takeInputTurn() : undefined;
      if (turn !== undefined) await turn;
      const message = this.#reader.next();
      if (message !== null) {
        this.#takenCount += 1;
        request.requestBytes += message.length;
        if (encoding === 'gzip') this.#inflatedBytes = message.length;
        request.hold(this.#inflatedBytes);
        // A copy, because the reader may replace its buffer, which a view would keep.
        return Buffer.from(message);
      }
      if (this.#failure !== null) throw this.#failure;
      if (this.#isEnded) {
        this.#reader.release();
        return null;
      }
      this.#reader.charge();
      this.#stream.resume();
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  #discard(failure: Error | null): void {
    this.#failure ??= failure;
    this.#reader.release();
    this.end();
  }
}
