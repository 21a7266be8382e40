/** The part of `Response` that the client uses. The `Response` and `Headers` classes would load `fetch`. */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { HeaderList } from '../calls/header-list.ts';
import { type PartsReader, READ_PARTS, readBytes, readJson } from '../calls/response-body.ts';
import { type ClientInit, toFetchCause } from './send-request.ts';

export function toResponse(url: string, { signal }: ClientInit, message: IncomingMessage): Response {
  return new MessageResponse(url, signal, message) as unknown as Response;
}

class MessageResponse implements PartsReader {
  readonly url: string;
  readonly status: number;
  readonly ok: boolean;
  readonly headers: HeaderList;
  readonly #signal: ClientInit['signal'];
  readonly #message: IncomingMessage;
  /** The message loses its socket when it ends. */
  readonly #socket: Socket;
  #body: ReadableStream<Uint8Array> | undefined;

  constructor(url: string, signal: ClientInit['signal'], message: IncomingMessage) {
    this.url = url;
    this.status = message.statusCode!;
    this.ok = this.status >= 200 && this.status < 300;
    // `IncomingMessage.headers` drops some repeated headers.
    this.headers = new HeaderList(message.rawHeaders);
    this.#signal = signal;
    this.#message = message;
    this.#socket = message.socket;
  }

  /** Created on demand, because only watches and other streams need it. */
  get body(): ReadableStream<Uint8Array> {
    this.#body ??= this.#openStream();
    return this.#body;
  }

  async text(): Promise<string> {
    return new TextDecoder().decode(await readBytes(this as unknown as Response, () => {}));
  }

  json(): Promise<unknown> {
    return readJson(this as unknown as Response, () => {});
  }

  [READ_PARTS](onPart: (part: Uint8Array) => void): Promise<void> {
    const message = this.#message;
    return new Promise((resolve, reject) => {
      // After a wrapper has read from the body, the rest would look like a whole value.
      if (message.readableDidRead || this.#body !== undefined) throw new TypeError('the body has already been read');
      const fail = () => reject(this.#toBodyError(message.errored ?? new Error('the response was closed')));
      if (message.destroyed) return fail();
      message.on('data', onPart);
      message.on('close', () => (message.readableEnded ? resolve() : fail()));
    });
  }

  #openStream(): ReadableStream<Uint8Array> {
    const chunks = this.#message[Symbol.asyncIterator]();
    return new ReadableStream({
      pull: async (controller) => {
        const { done, value } = await chunks.next().catch((error: Error) => {
          throw this.#toBodyError(error);
        });
        if (done) controller.close();
        else controller.enqueue(value);
      },
      cancel: () => void this.#message.destroy(),
    });
  }

  #toBodyError(error: Error): unknown {
    if (this.#signal?.aborted) return this.#signal.reason;
    return new TypeError('terminated', { cause: toFetchCause(error, this.#socket) });
  }
}
