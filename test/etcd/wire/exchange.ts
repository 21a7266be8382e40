/** One call on a raw connection, and everything that its client can observe. */
import { EventEmitter, once } from 'node:events';
import type { Message } from '../../../node/etcd/testing/grpc-client.ts';

export type Headers = Readonly<Record<string, string>>;

/** A message in proto3 JSON, or bytes to send in its place. */
export type Request = Message | Buffer;

export type Observation = {
  status: number | null;
  headers: Message;
  trailers: Message;
  /** In proto3 JSON. A body that is not JSON is `{ text }`. */
  messages: Message[];
  /** Whether an HTTP chunk or a WebSocket message of a stream held several documents, or part of one. */
  isMisframed: boolean;
  /** How the server ended the call, or `open`. */
  end: string;
};

/** Only a failing test waits this long. */
const TIMEOUT_MS = 60_000;

export abstract class Exchange {
  protected readonly seen: Observation = {
    status: null,
    headers: {},
    trailers: {},
    messages: [],
    isMisframed: false,
    end: 'open',
  };
  readonly #changes = new EventEmitter();

  abstract send(request: Request): this;
  /** Signals that no more requests follow, if the transport can. */
  abstract halfClose(): this;
  protected abstract abort(): void;

  /** Cancels the call if it is still open, and returns what was observed until now. */
  close(): Observation {
    const observation = structuredClone(this.seen);
    this.abort();
    return observation;
  }

  /** Waits until the messages satisfy the condition, or the call ends. After an error, it waits for the end. */
  async until(condition: (messages: readonly Message[]) => boolean): Promise<void> {
    const { seen } = this;
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const hasFailed = () => (seen.status ?? 0) >= 300 || seen.messages.some(({ error, code }) => error ?? code);
    while (seen.end === 'open' && (hasFailed() || !condition(seen.messages))) {
      await once(this.#changes, 'change', { signal }).catch(() => {
        throw new Error(`the call is still open after ${JSON.stringify(this.close()).slice(0, 1000)}`);
      });
    }
  }

  received(count: number): Promise<void> {
    return this.until(({ length }) => length >= count);
  }

  async ended(): Promise<Observation> {
    await this.until(() => false);
    return this.close();
  }

  protected noteMessage(message: Message): void {
    this.seen.messages.push(message);
    this.#changes.emit('change');
  }

  protected noteEnd(end: string): void {
    if (this.seen.end === 'open') this.seen.end = end;
    this.#changes.emit('change');
  }
}
