/** Runs each exchange through both transports, and compares what the server and the client observe. */
import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync } from 'node:zlib';
import { classifyConnectionError, describeConnectionFailure } from '../../client/calls/connection-errors.ts';
import { readBytes } from '../../client/calls/response-body.ts';
import { freePorts } from '../../test/harness/free-ports.ts';
import { fetchWithNodeHttp } from './light-fetch.ts';
import type { ClientInit } from './send-request.ts';

type Exchange = {
  readonly otherOrigin: string;
  readonly abort: () => void;
  /** Resolves when the client has read a part of the body. */
  readonly progress: Promise<void>;
};
type Responder = (response: ServerResponse, exchange: Exchange) => unknown;

const TEXT = '{"greeting":"grüß dich"}';
const headers = { authorization: 'Bearer secret', 'content-type': 'application/json' };
const requests: readonly ClientInit[] = [
  { method: 'GET', headers, body: null },
  { method: 'PUT', headers, body: new Uint8Array([0, 255]) },
  { method: 'PUT', headers, body: new Uint8Array() },
  { method: 'POST', headers, body: TEXT },
  { method: 'POST', headers: { ...headers, authorization: 'Bearer sécret' }, body: TEXT },
  { method: 'POST', headers, body: null },
  { method: 'DELETE', headers, body: null },
];
const closedOrigin = `http://127.0.0.1:${await freePorts(1)}`;

function reply(
  status: number,
  fields: Record<string, string | string[]> = {},
  body: string | Buffer = TEXT,
): Responder {
  return (response) => response.writeHead(status, fields).end(body);
}

function replyRaw(text: string): Responder {
  return (response) => response.socket!.end(text);
}

function afterProgress(finish: Responder, isCompressed = false): Responder {
  return async (response, exchange) => {
    if (isCompressed) response.setHeader('content-encoding', 'gzip');
    response.write(isCompressed ? gzipSync(TEXT) : TEXT);
    await exchange.progress;
    finish(response, exchange);
  };
}

const close: Responder = (response) => response.socket!.end();
const reset: Responder = (response) => response.socket!.resetAndDestroy();
const timeOut: Responder = (_, { abort }) => abort();

const responders: Readonly<Record<string, Responder>> = {
  ...Object.fromEntries(
    [200, 204, 304, 401, 404, 407, 421, 503].map((status) => [
      `status ${status}`,
      reply(status, { etag: ['"1"', '"2"'] }),
    ]),
  ),
  ...Object.fromEntries(
    [201, 301, 302, 303, 307, 308].map((status) => [`status ${status}`, reply(status, { location: '/moved' })]),
  ),
  'a stopping member': reply(200, { connection: 'close' }),
  'a large body': reply(200, {}, TEXT.repeat(20_000)),
  'a redirect to another origin': (response, { otherOrigin }) =>
    response.writeHead(307, { location: `${otherOrigin}/moved` }).end(),
  'a redirect to a closed port': reply(307, { location: closedOrigin }),
  'a redirect without a location': reply(302),
  'a redirect loop': reply(307, { location: '/' }),
  'a redirect with an unfinished body': (response) => response.writeHead(307, { location: '/moved' }).write(TEXT),
  gzip: reply(200, { 'content-encoding': 'gzip' }, gzipSync(TEXT.repeat(20_000), { level: 0 })),
  deflate: reply(200, { 'content-encoding': 'deflate' }, deflateSync(TEXT)),
  'raw deflate': reply(200, { 'content-encoding': 'deflate' }, deflateRawSync(TEXT)),
  'two encodings': reply(200, { 'content-encoding': 'gzip, br' }, brotliCompressSync(gzipSync(TEXT))),
  'corrupt gzip': reply(200, { 'content-encoding': 'gzip' }),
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
  'a close during a compressed body': afterProgress(close, true),
  'a timeout during a compressed body': afterProgress(timeOut, true),
};

async function listen(t: TestContext, handle: (response: ServerResponse) => unknown): Promise<string> {
  const server = createServer((_, response) => void handle(response)).listen(0, '127.0.0.1');
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function readOutcome(responding: Promise<Response>, onData = () => {}): Promise<object> {
  try {
    const response = await responding;
    const body = Buffer.from(await readBytes(response, onData)).toString();
    const fields = ['ETag', 'connection', 'retry-after'].map((name) => response.headers.get(name));
    return { status: response.status, ok: response.ok, path: new URL(response.url).pathname, fields, body };
  } catch (error) {
    return { kind: classifyConnectionError(error), ...describeConnectionFailure(error, 'http://member') };
  }
}

async function observe(t: TestContext, send: typeof fetchWithNodeHttp, request: ClientInit, respond: Responder) {
  const received: object[] = [];
  const controller = new AbortController();
  const abort = () => controller.abort(new Error('timed out'));
  const progress = Promise.withResolvers<void>();
  const handle = async (response: ServerResponse): Promise<void> => {
    const { req } = response;
    received.push({ ...req.headers, host: null, method: req.method, url: req.url, body: await buffer(req) });
    if (req.url === '/moved') response.end('moved');
    else respond(response, { otherOrigin, abort, progress: progress.promise });
  };
  const [origin, otherOrigin] = [await listen(t, handle), await listen(t, handle)];
  const init = { ...request, cache: 'no-store', signal: controller.signal };
  return { outcome: await readOutcome(send(`${origin}/v1/kv/a%2Fb?c=d+e`, init), progress.resolve), received };
}

async function assertSame(t: TestContext, request: ClientInit, respond: Responder): Promise<void> {
  assert.deepEqual(await observe(t, fetchWithNodeHttp, request, respond), await observe(t, fetch, request, respond));
}

for (const [name, respond] of Object.entries(responders)) {
  test(`behaves like fetch for ${name}`, async (t) => {
    for (const request of requests.slice(0, 2)) await assertSame(t, request, respond);
  });
}

test('sends and redirects each kind of request like fetch', async (t) => {
  for (const status of [302, 307])
    for (const request of requests) await assertSame(t, request, reply(status, { location: '/moved' }));
});

test('behaves like fetch for a refused connection and for an aborted signal', async () => {
  for (const init of [{}, { signal: AbortSignal.abort() }]) {
    const expected = await readOutcome(fetch(closedOrigin, init));
    assert.deepEqual(await readOutcome(fetchWithNodeHttp(closedOrigin, init)), expected);
  }
});

test('reads JSON with a byte order mark, and reuses the connection', async (t) => {
  const url = await listen(t, (response) => response.end(`\ufeff${response.socket!.remotePort}`));
  const readPort = async () => (await fetchWithNodeHttp(url, {})).json();
  assert.equal(await readPort(), await readPort());
});

test('the connect timeout reports an unsent request, and spares a slow response', async (t) => {
  const arrival = Promise.withResolvers<ServerResponse>();
  const url = await listen(t, arrival.resolve);
  t.mock.method(dns, 'lookup', () => {});
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const unconnected = readOutcome(fetchWithNodeHttp(url.replace('127.0.0.1', 'localhost'), {}));
  const slow = fetchWithNodeHttp(url, {});
  const response = await arrival.promise;
  t.mock.timers.tick(10_000);
  response.end(TEXT);
  assert.deepEqual(await unconnected, { kind: 'Other', wasConnected: false, why: 'connection timed out' });
  assert.equal(await (await slow).text(), TEXT);
});
