/** The messages of one caller, in order, for a handler that pulls them. The stream is held back while too many wait. */
import { setImmediate } from 'node:timers/promises';

/** A client that comes back asks for thousands of watches at once. Writes and heartbeats have their turn after so many. */
const MESSAGES_PER_TURN = 32;

/** Messages are taken by one handler at a time, which may stop at any time. */
export class Inbox implements AsyncIterable<Buffer> {
  readonly #waiting: Buffer[] = [];
  readonly #onEmpty: () => void;
  #bytes = 0;
  #isEnded = false;
  #failure: Error | null = null;
  #wake: (() => void) | null = null;

  /** @param onEmpty called when all messages were taken, so that more are welcome */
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

  /** Ends the inbox. Messages that wait are still taken. */
  end(): void {
    this.#isEnded = true;
    this.#wakeUp();
  }

  /** Fails the inbox. The handler gets the error once it has taken the messages that wait. */
  fail(error: Error): void {
    this.#failure ??= error;
    this.end();
  }

  /** Drops the messages that wait, because the caller has gone. */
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
