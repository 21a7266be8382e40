/** Runs each exchange through both transports, and compares what the server and the client observe. */
import assert from 'node:assert/strict';
import dns from 'node:dns';
import type { ServerResponse } from 'node:http';
import { type TestContext, test } from 'node:test';
import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync } from 'node:zlib';
import type { ClientInit } from '../../client/node/send-request.ts';
import {
  afterProgress,
  close,
  listen,
  observe,
  type Responder,
  readOutcome,
  reply,
  requests,
  responders,
  type Send,
  TEXT,
  timeOut,
} from '../../client/node/testing/exchanges.ts';
import { freePorts } from '../../test/harness/free-ports.ts';
import { fetchWithNodeHttp } from './light-fetch.ts';

const closedOrigin = `http://127.0.0.1:${await freePorts(1)}`;

/** The responses that `fetch` may act on. */
const fallbackResponders: Readonly<Record<string, Responder>> = {
  'status 407': reply(407),
  'status 421': reply(421),
  ...Object.fromEntries(
    [201, 301, 302, 303, 307, 308].map((status) => [`status ${status}`, reply(status, { location: '/moved' })]),
  ),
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
  'a close during a compressed body': afterProgress(close, true),
  'a timeout during a compressed body': afterProgress(timeOut, true),
};

async function assertSame(t: TestContext, request: ClientInit, respond: Responder): Promise<void> {
  assert.deepEqual(
    await observe(t, fetchWithNodeHttp, request, respond),
    await observe(t, fetch as Send, request, respond),
  );
}

for (const [name, respond] of Object.entries({ ...responders, ...fallbackResponders })) {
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
