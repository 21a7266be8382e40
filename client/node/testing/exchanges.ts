/** Scripted exchanges, to compare what the server and the client observe with two transports. */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { createServer as createTlsServer, type ServerOptions } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import { gzipSync } from 'node:zlib';
import { classifyConnectionError, describeConnectionFailure } from '../../calls/connection-errors.ts';
import { readBytes } from '../../calls/response-body.ts';
import type { ClientInit } from '../send-request.ts';

export type Send = (url: string, init: ClientInit) => Promise<Response>;

type Exchange = {
  readonly otherOrigin: string;
  readonly abort: () => void;
  /** Resets the TCP connection, also below TLS. */
  readonly reset: () => void;
  /** Resolves when the client has read a part of the body. */
  readonly progress: Promise<void>;
};
export type Responder = (response: ServerResponse, exchange: Exchange) => unknown;

export const TEXT = '{"greeting":"grüß dich"}';
const headers = { authorization: 'Bearer secret', 'content-type': 'application/json' };
export const requests: readonly ClientInit[] = [
  { method: 'GET', headers, body: null },
  { method: 'PUT', headers, body: new Uint8Array([0, 255]) },
  { method: 'PUT', headers, body: new Uint8Array() },
  { method: 'POST', headers, body: TEXT },
  { method: 'POST', headers: { ...headers, authorization: 'Bearer sécret' }, body: TEXT },
  { method: 'POST', headers: { ...headers, authorization: 'Bearer secret\n' }, body: TEXT },
  { method: 'POST', headers: Object.entries(headers), body: TEXT },
  { method: 'POST', headers, body: null },
  { method: 'DELETE', headers, body: null },
];

export function reply(
  status: number,
  fields: Record<string, string | string[]> = {},
  body: string | Buffer = TEXT,
): Responder {
  return (response) => response.writeHead(status, fields).end(body);
}

function replyRaw(text: string): Responder {
  return (response) => response.socket!.end(text);
}

export function afterProgress(finish: Responder, isCompressed = false): Responder {
  return async (response, exchange) => {
    if (isCompressed) response.setHeader('content-encoding', 'gzip');
    response.write(isCompressed ? gzipSync(TEXT) : TEXT);
    await exchange.progress;
    finish(response, exchange);
  };
}

export const close: Responder = (response) => response.socket!.end();
const reset: Responder = (_, exchange) => exchange.reset();
export const timeOut: Responder = (_, { abort }) => abort();

/** The responses that `fetch` returns as they are, and the ways in which a connection can fail. */
export const responders: Readonly<Record<string, Responder>> = {
  ...Object.fromEntries(
    [200, 204, 304, 401, 404, 503].map((status) => [`status ${status}`, reply(status, { etag: ['"1"', '"2"'] })]),
  ),
  'a stopping member': reply(200, { connection: 'close' }),
  'a large body': reply(200, {}, TEXT.repeat(20_000)),
  'a body that ends with the connection': replyRaw(`HTTP/1.0 200 OK\r\n\r\n${TEXT}`),
  'another protocol': replyRaw('SSH-2.0-OpenSSH\r\n'),
  'an upgrade': replyRaw('HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: h2c\r\n\r\n'),
  'truncated headers': replyRaw('HTTP/1.1 200 OK\r\neta'),
  'a truncated body': replyRaw('HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n{}'),
  'oversized headers': reply(200, { etag: 'x'.repeat(100_000) }),
  'a close before the response': close,
  'a reset before the response': reset,
  'a timeout before the response': timeOut,
  'a slow body': afterProgress((response) => response.end(TEXT)),
  'an invalid chunk': afterProgress(replyRaw('invalid\r\n')),
  'a close during the body': afterProgress(close),
  'a reset during the body': afterProgress(reset),
  'a timeout during the body': afterProgress(timeOut),
};

export async function listen(
  t: TestContext,
  handle: (response: ServerResponse, connection: Socket) => unknown,
  tls?: ServerOptions,
): Promise<string> {
  const connectionsByPort = new Map<number | undefined, Socket>();
  const server = (tls === undefined ? createServer() : createTlsServer(tls)).listen(0, '127.0.0.1');
  server.on('connection', (socket: Socket) => connectionsByPort.set(socket.remotePort, socket));
  server.on('request', ({ socket }, response) => void handle(response, connectionsByPort.get(socket.remotePort)!));
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return `${tls === undefined ? 'http' : 'https'}://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

export async function readOutcome(responding: Promise<Response>, onData = () => {}): Promise<object> {
  try {
    const response = await responding;
    const body = Buffer.from(await readBytes(response, onData)).toString();
    const fields = ['ETag', 'connection', 'retry-after'].map((name) => response.headers.get(name));
    return { status: response.status, ok: response.ok, path: new URL(response.url).pathname, fields, body };
  } catch (error) {
    return { kind: classifyConnectionError(error), ...describeConnectionFailure(error, 'http://member') };
  }
}

export async function observe(
  t: TestContext,
  send: Send,
  request: ClientInit,
  respond: Responder,
  tls?: ServerOptions,
): Promise<{ outcome: object; received: Record<string, unknown>[] }> {
  const received: Record<string, unknown>[] = [];
  const controller = new AbortController();
  const abort = () => controller.abort(new Error('timed out'));
  const progress = Promise.withResolvers<void>();
  const handle = async (response: ServerResponse, connection: Socket): Promise<void> => {
    const { req } = response;
    received.push({ ...req.headers, host: null, method: req.method, url: req.url, body: await buffer(req) });
    if (req.url === '/moved') response.end('moved');
    else
      respond(response, { otherOrigin, abort, reset: () => connection.resetAndDestroy(), progress: progress.promise });
  };
  const [origin, otherOrigin] = [await listen(t, handle, tls), await listen(t, handle, tls)];
  const init = { ...request, cache: 'no-store', signal: controller.signal };
  return { outcome: await readOutcome(send(`${origin}/v1/kv/a%2Fb?c=d+e`, init), progress.resolve), received };
}
