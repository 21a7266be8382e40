// @test {"suite": "integration"}

/**
 * Sends every call to a real member, with random standard headers and framings. The HTTP/2 property test uses an echo
 * service, so only this one reaches the bridge, the gateway and the HTTP API. A contained error fails it too.
 */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import test, { type TestContext } from 'node:test';
import fc from '../../test/fast-check.ts';
import { until } from '../../test/harness/until.ts';
import { encodeHeaders } from '../http2/hpack/encode.ts';
import { Flag, FrameType } from '../http2/protocol.ts';
import { RawClient } from '../http2/testing/raw-client.ts';
import { gatewayRoutes } from './gateway/routes.ts';
import { calls, methods, typesOf } from './testing/every-call.ts';
import { frame } from './testing/grpc-client.ts';
import { startTestEtcd } from './testing/start-test-etcd.ts';

type Field = readonly [name: string, value: string];
type Request = { readonly method: string; readonly path: string; readonly headers: Field[]; readonly body: Buffer };

const routeRequests = Object.entries(calls)
  // A profile outlasts its request, and covers the test's own process.
  .filter(([call]) => call !== 'POST /v1/profile')
  .map(([call, [, path, body]]): Request => {
    const [method = '', route = ''] = call.split(' ');
    const bytes = body instanceof Uint8Array ? Buffer.from(body) : Buffer.from(JSON.stringify(body) ?? '');
    return { method, path: path ?? route, headers: [], body: bytes };
  });

const grpcRequests = Object.entries(methods).map(
  ([path, [, message]]): Request => ({
    method: 'POST',
    path: `/${path}`,
    headers: [['content-type', 'application/grpc']],
    body: frame(`${typesOf(path)}Request`, message),
  }),
);

const gatewayRequests = [...gatewayRoutes].map(([path, { method }]): Request => {
  const json = JSON.stringify(methods[method.slice(1)]![1], (_, value) =>
    value?.type === 'Buffer' ? Buffer.from(value.data).toString('base64') : value,
  );
  return { method: 'POST', path: `/v3/${path}`, headers: [], body: Buffer.from(json) };
});

/** The request fields of RFC 9110 to 9113 and of WebSockets, CORS, proxies and gRPC, each with typical values. */
const STANDARD_HEADERS: Record<string, readonly string[]> = {
  accept: ['*/*', 'text/event-stream', 'text/html', 'application/openmetrics-text'],
  'accept-encoding': ['gzip, br', 'identity;q=0'],
  'accept-language': ['en'],
  'access-control-request-method': ['PUT'],
  authorization: ['Bearer x', 'Basic eDp5'],
  'cache-control': ['no-cache'],
  connection: ['close', 'keep-alive', 'Upgrade', 'trailer'],
  'content-encoding': ['gzip'],
  'content-length': ['0', '1', '99999999999999999999'],
  'content-range': ['bytes 0-1/2'],
  'content-type': ['application/json', 'application/grpc+proto', 'text/plain; charset=utf-16'],
  cookie: ['a=b'],
  expect: ['100-continue', '100-Continue'],
  forwarded: ['for=192.0.2.1'],
  'grpc-encoding': ['gzip'],
  'grpc-metadata-hasleader': ['true'],
  'grpc-timeout': ['1n', '99999999H'],
  host: ['localhost', '[::1'],
  'http2-settings': ['AAMAAABk'],
  'idempotency-key': ['a'],
  'if-match': ['*', '"1"'],
  'if-modified-since': ['Thu, 01 Jan 1970 00:00:00 GMT'],
  'if-none-match': ['*', 'W/"1"'],
  'if-range': ['"1"'],
  'keep-alive': ['timeout=5'],
  'last-event-id': ['1'],
  'max-forwards': ['0'],
  origin: ['null', 'http://localhost'],
  'proxy-connection': ['keep-alive'],
  range: ['bytes=0-1'],
  'sec-fetch-site': ['cross-site'],
  'sec-websocket-key': ['AAAAAAAAAAAAAAAAAAAAAA=='],
  'sec-websocket-protocol': ['Bearer, x'],
  'sec-websocket-version': ['13'],
  'set-cookie': ['a=b'],
  te: ['trailers', 'gzip'],
  trailer: ['x', 'content-length'],
  'transfer-encoding': ['chunked', 'gzip, chunked'],
  upgrade: ['websocket', 'h2c'],
  'user-agent': ['curl/8'],
};

const oddValue = fc.oneof(fc.string({ maxLength: 12 }), fc.constantFrom('', '-1', 'é', 'a\tb'));
const header = fc
  .constantFrom(...Object.entries(STANDARD_HEADERS))
  .chain(([name, values]) =>
    fc.tuple(fc.constant(name), fc.oneof({ arbitrary: fc.constantFrom(...values), weight: 4 }, oddValue)),
  );

const exchanges = (requests: readonly Request[]) =>
  fc.record({
    request: fc.constantFrom(...requests),
    otherMethod: fc.oneof(
      { arbitrary: fc.constant(null), weight: 8 },
      fc.constantFrom('GET', 'HEAD', 'OPTIONS', 'TRACE'),
    ),
    headers: fc.array(header, { maxLength: 4 }),
    framing: fc.constantFrom('Length', 'Chunks', 'ChunksAndTrailers'),
    splitAt: fc.nat(40),
  });
type Exchange = ReturnType<typeof exchanges> extends fc.Arbitrary<infer Value> ? Value : never;

function partsOf({ request, otherMethod, headers, framing, splitAt }: Exchange) {
  const { body, path } = request;
  const length: Field[] = framing === 'Length' ? [['content-length', String(body.length)]] : [];
  const pieces = [body.subarray(0, splitAt), body.subarray(splitAt)].filter((piece) => piece.length > 0);
  return { method: otherMethod ?? request.method, path, fields: [...request.headers, ...length, ...headers], pieces };
}

/** Like `sendHttp2`, it resolves when the response begins, or the member gives up on the request. */
async function sendHttp1(_: TestContext, port: number, exchange: Exchange): Promise<void> {
  const { method, path, fields, pieces } = partsOf(exchange);
  const isChunked = exchange.framing !== 'Length';
  const lines = [['host', 'localhost'], ...(isChunked ? [['transfer-encoding', 'chunked']] : []), ...fields];
  const socket = connect(port, '127.0.0.1').on('error', () => {});
  socket.write(`${method} ${path} HTTP/1.1\r\n${lines.map((line) => `${line.join(': ')}\r\n`).join('')}\r\n`);
  for (const piece of pieces)
    for (const part of isChunked ? [`${piece.length.toString(16)}\r\n`, piece, '\r\n'] : [piece]) socket.write(part);
  if (isChunked) socket.write(`0\r\n${exchange.framing === 'Chunks' ? '' : 'x: y\r\n'}\r\n`);
  await new Promise((resolve) => socket.once('data', resolve).once('close', resolve));
  socket.destroy();
}

async function sendHttp2(t: TestContext, port: number, exchange: Exchange): Promise<void> {
  const { method, path, fields, pieces } = partsOf(exchange);
  const client = await RawClient.connect(t, { port });
  const block = encodeHeaders([
    [':method', method],
    [':scheme', 'http'],
    [':authority', 'localhost'],
    [':path', path],
    ...fields,
  ]);
  const hasTrailers = exchange.framing === 'ChunksAndTrailers';
  client.request(1, { block, isEnd: pieces.length === 0 && !hasTrailers });
  for (const [n, piece] of pieces.entries())
    client.send(FrameType.Data, n === pieces.length - 1 && !hasTrailers ? Flag.EndStream : 0, 1, piece);
  if (hasTrailers) client.request(1, { block: encodeHeaders([['x', 'y']]) });
  await client.next(({ streamId, type }) => streamId === 1 && type !== FrameType.WindowUpdate);
  client.socket.destroy();
}

/** These wait for an event before they respond, or change what later requests may do. */
const UNSUITABLE = /Observe|observe|AuthEnable|auth\/enable|\/v1\/top\?seconds|\/v1\/follow|stop-together/;

for (const [protocol, send, requests] of [
  ['HTTP/1.1', sendHttp1, [...routeRequests, ...gatewayRequests]],
  ['HTTP/2', sendHttp2, [...routeRequests, ...gatewayRequests, ...grpcRequests]],
] as const) {
  test(`no ${protocol} request with standard headers causes an internal error or keeps memory`, async (t) => {
    const etcd = await startTestEtcd(t, { requestTimeoutMs: 100 }, { limits: { requestTimeoutMs: 100 } });
    const { admission } = etcd.member;
    const errors: unknown[] = [];
    admission.clients.onContainedError = (error) => void errors.push(error);
    const property = fc.property(exchanges(requests.filter(({ path }) => !UNSUITABLE.test(path))), async (exchange) => {
      await send(t, etcd.port, exchange);
      const failures = etcd.logged.splice(0).filter(({ event }) => event.endsWith('_failed'));
      assert.deepEqual([...errors.splice(0), ...etcd.faults.splice(0), ...failures], []);
    });
    await fc.assert(property, { numRuns: 600 });
    await until('all requests have ended', () => admission.requests.size === 0 && admission.memory.usedBytes === 0);
    assert.equal((await etcd.request('/v1/kv/missing')).status, 404);
  });
}
