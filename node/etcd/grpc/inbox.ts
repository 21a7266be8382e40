/** A queue of one call's request messages, pulled by its handler. Applies backpressure when too many are waiting. */
import { setImmediate } from 'node:timers/promises';

/**
 * A reconnecting client can create thousands of watches at once. Yield to writes and heartbeats after this many
 * messages.
 */
const MESSAGES_PER_TURN = 32;

/** Supports one consumer at a time, which may stop at any point. */
export class Inbox implements AsyncIterable<Buffer> {
  readonly #waiting: Buffer[] = [];
  readonly #onEmpty: () => void;
  #bytes = 0;
  #isEnded = false;
  #failure: Error | null = null;
  #wake: (() => void) | null = null;

  /** @param onEmpty a callback that resumes reading when the queue is drained */
  constructor(onEmpty: () => void) {
    this.#onEmpty = onEmpty;
  }

  get size(): number {
    return this.#waiting.length;
  }

  get bytes(): number {
    return this.#bytes;
  }

  push(message: Buffer): void {
    this.#waiting.push(message);
    this.#bytes += message.length;
    this.#wakeUp();
  }

  /** Ends the inbox. Queued messages are still delivered. */
  end(): void {
    this.#isEnded = true;
    this.#wakeUp();
  }

  /** Fails the inbox. The handler gets the error after the queued messages. */
  fail(error: Error): void {
    this.#failure ??= error;
    this.end();
  }

  /** Drops the queued messages after the client has disconnected. */
  discard(): void {
    this.#waiting.length = 0;
    this.#bytes = 0;
    this.end();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Buffer, void, undefined> {
    for (let taken = 0; ; ) {
      const message = this.#waiting.shift();
      if (message !== undefined) {
        this.#bytes -= message.length;
        yield message;
        taken += 1;
        if (taken % MESSAGES_PER_TURN === 0 && this.#waiting.length > 0) await setImmediate();
      } else if (this.#isEnded) {
        if (this.#failure !== null) throw this.#failure;
        return;
      } else {
        this.#onEmpty();
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
    }
  }

  #wakeUp(): void {
    this.#wake?.();
    this.#wake = null;
  }
}
