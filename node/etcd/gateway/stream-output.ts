/** Where the JSON documents of a streaming call go. */
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { ClientRequest } from '../../admission/client-request.ts';
import { Http1Output } from '../../http2/http1-output.ts';

export type StreamOutput = {
  readonly isEnded: boolean;
  /** Whether it is too late to report an error with an HTTP status. */
  readonly hasStarted: boolean;
  /** Under backpressure, returns a promise that resolves when the client has caught up. */
  send(document: string): Promise<void> | undefined;
  /** Does nothing if the stream has already ended. */
  end(lastDocument?: string): void;
};

/** `no-transform` disables compression in proxies, which would buffer lines until they have enough data to compress. */
const HEADERS = { 'content-type': 'application/json', 'cache-control': 'no-transform' };

/** Sends each document as one line in its own HTTP chunk, because clients such as etcd3gw parse chunks, not lines. */
export class LineOutput implements StreamOutput {
  readonly #response: ServerResponse;
  readonly #output: Http1Output;

  constructor(response: ServerResponse, { budget, client }: ClientRequest) {
    this.#response = response;
    this.#output = new Http1Output(response, budget, client);
  }

  get isEnded(): boolean {
    return this.#response.writableEnded || this.#response.destroyed;
  }

  get hasStarted(): boolean {
    return this.#response.headersSent;
  }

  send(document: string): Promise<void> | undefined {
    if (!this.hasStarted) this.#response.writeHead(200, HEADERS);
    corkForTick(this.#response.socket);
    return this.#output.write(`${document}\n`);
  }

  end(lastDocument?: string): void {
    if (!this.isEnded) this.#response.end(lastDocument && `${lastDocument}\n`);
  }
}

/**
 * Unless the socket is corked, Node.js 26 corks the response, which merges the writes of one tick into one chunk. A
 * corked socket keeps the chunks apart, and still sends them with one system call.
 */
function corkForTick(socket: Socket | null): void {
  if (socket === null || socket.writableCorked > 0) return;
  socket.cork();
  process.nextTick(() => socket.uncork());
}
