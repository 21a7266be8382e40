/** An HTTP server with scripted responses that records the requests it receives. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { freePorts } from '../../test/harness/free-ports.ts';
import type { ApiErrorCode } from '../api/errors.ts';
import { apiHeaders } from '../api/headers.ts';

export type Asked = {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly headers: IncomingMessage['headers'];
  readonly body: string;
};

export type Responder = (response: ServerResponse, asked: Asked) => void;

export class FakeMember implements AsyncDisposable {
  readonly asked: Asked[] = [];
  readonly #server: Server;
  #responder: Responder;

  private constructor(server: Server, responder: Responder) {
    this.#server = server;
    this.#responder = responder;
  }

  static async start(responder: Responder): Promise<FakeMember> {
    const server = createServer();
    const member = new FakeMember(server, responder);
    server.on('request', (request, response) => void member.#serve(request, response));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return member;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  respond(responder: Responder): void {
    this.#responder = responder;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    const url = new URL(request.url!, 'http://member');
    const asked = {
      method: request.method!,
      path: url.pathname,
      query: url.searchParams,
      headers: request.headers,
      body: Buffer.concat(chunks).toString(),
    };
    this.asked.push(asked);
    this.#responder(response, asked);
  }
}

export function json(status: number, body: unknown, headers: Record<string, string> = {}): Responder {
  return (response) =>
    response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(body));
}

export function failure(status: number, code: ApiErrorCode, headers: Record<string, string> = {}): Responder {
  return json(status, { error: { code, message: `made to answer ${code}` } }, headers);
}

/** Closes the connection after reading the request and before responding, so that the outcome is unknown. */
export const hangUp: Responder = (response) => response.destroy();

/** Returns the responses in order, then repeats the last one. */
export function inTurn(...responses: Responder[]): Responder {
  let next = 0;
  return (response, asked) => responses[Math.min(next++, responses.length - 1)]!(response, asked);
}

const LATER_THAN_ALL_EVENTS = 1_000_000;

/** Responds with a watch stream that sends these events verbatim, then stays open or ends. */
export function eventStream(
  events: readonly (readonly [name: string, data: object])[],
  then: 'open' | 'end',
): Responder {
  return (response) => {
    response.writeHead(200, { 'content-type': 'text/event-stream', [apiHeaders.revision]: LATER_THAN_ALL_EVENTS });
    for (const [name, data] of events) response.write(`event: ${name}\ndata: ${JSON.stringify(data)}\n\n`);
    if (then === 'end') response.end();
  };
}

/** An address with no listener. */
export async function deadEndpoint(): Promise<string> {
  return `http://127.0.0.1:${await freePorts(1)}`;
}
