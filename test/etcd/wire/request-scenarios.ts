/** Variations of paths, headers and JSON. The RPC does not matter, so most use `Range`. */
import type { Headers } from './exchange.ts';
import { rpcNamed } from './rpcs.ts';
import { type Scenario, scenario } from './scenario.ts';
import { Http1Exchange, type Transport } from './transports.ts';

const range = rpcNamed('KV.Range');

const bodies: Record<string, string> = {
  'empty body': '',
  'camelCase and unknown fields': '{"key":"YQ==","countOnly":true,"other":1}',
  'null field': '{"key":"YQ==","limit":null}',
  'URL-safe base64 without padding': '{"key":"-_8"}',
  'base64 with line breaks': '{"key":"YWFh\\r\\nYQ==\\r\\n"}',
  'integer with an exponent': '{"key":"YQ==","revision":1e9}',
  'quoted integer with an exponent': '{"key":"YQ==","revision":"1.0e9"}',
  'numeric enum': '{"key":"YQ==","sort_order":1}',
  'unknown enum name': '{"key":"YQ==","sort_order":"UP"}',
  'second document': '{"key":"YQ=="}{}',
  'text after the document': '{"key":"YQ=="} text',
};

const BODY = 'content-length: 14\r\n\r\n{"key":"YQ=="}';
const httpRequests: Record<string, string> = {
  'v3beta path': `POST /v3beta/kv/range HTTP/1.1\r\nhost: localhost\r\n${BODY}`,
  'unknown path': `POST /v3/kv/unknown HTTP/1.1\r\nhost: localhost\r\n${BODY}`,
  'double slash': `POST //v3/kv/range HTTP/1.1\r\nhost: localhost\r\n${BODY}`,
  'bare line feeds': `POST /v3/kv/range HTTP/1.1\nhost: localhost\n${BODY.replaceAll('\r', '')}`,
  'version 1.0': `POST /v3/kv/range HTTP/1.0\r\n${BODY}`,
  'chunked request':
    'POST /v3/kv/range HTTP/1.1\r\nhost: localhost\r\ntransfer-encoding: chunked\r\n\r\ne\r\n{"key":"YQ=="}\r\n0\r\n\r\n',
  'wrong method': 'GET /v3/kv/range HTTP/1.1\r\nhost: localhost\r\n\r\n',
  preflight: 'OPTIONS /v3/kv/range HTTP/1.1\r\nhost: localhost\r\norigin: http://example.test\r\n\r\n',
  expvar: 'GET /debug/vars HTTP/1.1\r\nhost: localhost\r\n\r\n',
};

const headers: readonly (readonly [Transport, string, Headers])[] = [
  ['gRPC', 'unknown method', { ':path': '/etcdserverpb.KV/Unknown' }],
  ['gRPC', 'unknown service', { ':path': '/unknown.KV/Range' }],
  ['gRPC', 'content subtype', { 'content-type': 'application/grpc+proto' }],
  ['gRPC', 'unknown encoding', { 'grpc-encoding': 'unknown' }],
  ['gRPC', 'timeout', { 'grpc-timeout': '1H' }],
  ['gRPC', 'leader required', { hasleader: 'true' }],
  ['POST', 'timeout', { 'grpc-timeout': '1H' }],
  ['POST', 'leader required', { 'grpc-metadata-hasleader': 'true' }],
  ['POST', 'form content type', { 'content-type': 'application/x-www-form-urlencoded' }],
  ['POST', 'other origin', { origin: 'http://example.test' }],
  ['POST', 'connection close', { connection: 'close' }],
  ['POST', 'h2c offer', { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': '' }],
  ['WebSocket', 'unary call', {}],
];

export const requestScenarios: readonly Scenario[] = [
  ...Object.entries(bodies).map(([situation, body]) =>
    scenario('POST', range, situation, (caller) => caller.call(Buffer.from(body))),
  ),
  ...Object.entries(httpRequests).map(([situation, text]) =>
    scenario('POST', range, situation, ({ server }) => new Http1Exchange(server).send(Buffer.from(text)).ended()),
  ),
  scenario('POST', rpcNamed('KV.Txn'), 'value with line breaks', (caller) => {
    const put = { key: 'Yg==', value: 'YWJj\r\nZA=\r\n=' };
    return caller.call({ success: [{ request_put: put }, { request_range: { key: put.key } }] });
  }),
  ...headers.map(([transport, situation, fields]) =>
    scenario(transport, range, situation, (caller) => caller.callValid(fields)),
  ),
  ...(['gRPC', 'POST'] as const).map((transport) =>
    scenario(transport, rpcNamed('KV.Put'), 'oversized value', (caller) =>
      caller.call({ key: 'YQ==', value: btoa('v'.repeat(1_600_000)) }),
    ),
  ),
];

const tokenHeaders: readonly (readonly [Transport, name: string, prefix?: string])[] = [
  ['gRPC', 'authorization'],
  ['gRPC', 'authorization', 'Bearer '],
  ['POST', 'authorization', 'Bearer '],
  ['POST', 'token'],
  ['POST', 'grpc-metadata-token'],
  ['POST', 'grpc-metadata-authorization'],
  ['WebSocket', 'authorization'],
  ['WebSocket', 'cookie', 'token='],
];

/** These require authentication to be enabled. */
export const tokenScenarios: readonly Scenario[] = tokenHeaders.map(([transport, name, prefix = '']) =>
  scenario(
    transport,
    transport === 'WebSocket' ? rpcNamed('Watch.Watch') : range,
    `${name}: ${prefix}TOKEN`,
    async (caller) => caller.callValid({ [name]: prefix + (await caller.server.logIn('root')) }),
  ),
);
