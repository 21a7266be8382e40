/**
 * Reads the Server-Sent Events of one response. Events are pulled one at a time, so a slow reader applies backpressure
 * instead of filling memory.
 */
import { createParser, type EventSourceMessage } from 'eventsource-parser';
import { readWithIdleTimeout } from '../calls/idle-timeout.ts';

export type ServerEvent = EventSourceMessage;

/**
 * The stream counts as broken after this many probe intervals without data (see idle-timeout.ts). A healthy member
 * sends heartbeats more often than that.
 */
const LONGEST_QUIET_PERIODS = 8;

export class EventStream {
  readonly #reader: ReadableStreamDefaultReader<Uint8Array>;
  readonly #decoder = new TextDecoder();
  readonly #parser = createParser({ onEvent: (event) => this.#parsed.push(event) });
  readonly #parsed: ServerEvent[] = [];
  readonly #isMemberAlive: () => Promise<boolean>;
  readonly #onData: (() => void) | undefined;
  #taken = 0;

  constructor(body: ReadableStream<Uint8Array>, isMemberAlive: () => Promise<boolean>, onData?: () => void) {
    this.#reader = body.getReader();
    this.#isMemberAlive = isMemberAlive;
    this.#onData = onData;
  }

  /** Returns the next event, or null if the stream has ended, broken or timed out, or `signal` was aborted. */
  async next(signal?: AbortSignal): Promise<ServerEvent | null> {
    while (this.#taken === this.#parsed.length) {
      this.#parsed.length = 0;
      this.#taken = 0;
      const chunk = await this.#read(signal);
      if (chunk === null) return null;
      this.#onData?.();
      this.#parser.feed(this.#decoder.decode(chunk, { stream: true }));
    }
    return this.#parsed[this.#taken++]!;
  }

  async close(): Promise<void> {
    // Canceling a broken stream rejects, but then there is nothing left to close.
    await this.#reader.cancel().catch(() => undefined);
  }

  async #read(signal?: AbortSignal): Promise<Uint8Array | null> {
    if (signal?.aborted) return null;
    const close = () => void this.close();
    signal?.addEventListener('abort', close, { once: true });
    try {
      const { done, value } = await readWithIdleTimeout(
        this.#reader.read(),
        this.#isMemberAlive,
        LONGEST_QUIET_PERIODS,
      );
      return done ? null : value;
    } catch {
      return null;
    } finally {
      signal?.removeEventListener('abort', close);
    }
  }
}
