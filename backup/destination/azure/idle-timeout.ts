/**
 * A client-side timeout for Azure requests. The SDK has none: its `tryTimeoutInMs` is only a parameter for the server.
 */
import { Readable } from 'node:stream';
import { StoreUnavailable } from '../types.ts';

const UPLOAD_SLICE_BYTES = 64 * 1024;

/** Aborts one request when no data moves for too long. The timer runs only while the caller waits. */
export class IdleTimeout {
  readonly #controller = new AbortController();
  readonly #address: string;
  readonly #timeoutMs: number;
  #timer: NodeJS.Timeout | null = null;

  /** @param address the blob's address, for the error message */
  constructor(address: string, timeoutMs: number) {
    this.#address = address;
    this.#timeoutMs = timeoutMs;
  }

  /** Pass this to the SDK, so that a timeout closes the connection. */
  get abortSignal(): AbortSignal {
    return this.#controller.signal;
  }

  /**
   * Waits for a response.
   *
   * @throws StoreUnavailable
   */
  async wait<T>(pending: Promise<T>): Promise<T> {
    const expired = Promise.withResolvers<never>();
    const timer = setTimeout(() => {
      expired.reject(new StoreUnavailable(`${this.#address}: timed out after ${this.#timeoutMs} ms of inactivity`));
      this.#controller.abort();
    }, this.#timeoutMs);
    this.#timer = timer;
    try {
      // `Promise.race` also ends an operation that ignores the abort signal, such as fetching a credential.
      return await Promise.race([expired.promise, pending]);
    } finally {
      clearTimeout(timer);
      this.#timer = null;
    }
  }

  /** Iterates over a response body or a listing, with a timeout for each item. */
  each<T>(source: AsyncIterable<T>): AsyncIterable<T> {
    const items = source[Symbol.asyncIterator]();
    const iterator: AsyncIterator<T> = {
      next: () => this.wait(items.next()),
      return: async () => (await items.return?.()) ?? { done: true, value: undefined },
    };
    return { [Symbol.asyncIterator]: () => iterator };
  }

  /**
   * A request body that restarts the timer whenever the connection accepts data, so that a slow upload is not aborted.
   */
  upload(content: Buffer): () => Readable {
    return () => Readable.from(this.#slices(content), { objectMode: false });
  }

  *#slices(content: Buffer): Iterable<Buffer> {
    for (let at = 0; at < content.length; at += UPLOAD_SLICE_BYTES) {
      this.#timer?.refresh();
      yield content.subarray(at, at + UPLOAD_SLICE_BYTES);
    }
  }
}
