// @test {"suite": "integration"}

/** Tests the HTTP API and the gateway over HTTP/2, as used by browsers, curl, and Go programs and proxies. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type ClientHttp2Session, type ClientHttp2Stream, connect, type OutgoingHttpHeaders } from 'node:http2';
import { text } from 'node:stream/consumers';
import test, { type TestContext } from 'node:test';
import { spinUntil } from '../../test/harness/spin-until.ts';
import { encodeHeaders } from '../http2/hpack/encode.ts';
import { Flag, FrameType, PREFACE } from '../http2/protocol.ts';
import { frameOf, RawClient } from '../http2/testing/raw-client.ts';
import { issue, makeCa, makeTlsPaths } from '../transport/testing/certificates.ts';
import { ReloadingTls } from '../transport/tls/tls.ts';
import { startTestEtcd } from './testing/start-test-etcd.ts';

type Reply = { readonly status: number; readonly headers: OutgoingHttpHeaders; readonly body: string };

function open(t: TestContext, url: string, options: object = {}): ClientHttp2Session {
  const session = connect(url, options);
  session.on('error', () => {});
  t.after(() => session.destroy());
  return session;
}

async function ask(session: ClientHttp2Session, path: string, headers = {}, body?: string | Buffer): Promise<Reply> {
  const stream = session.request({ ':path': path, ...headers }, { endStream: body === undefined });
  if (body !== undefined) stream.end(body);
  return responseTo(stream);
}

async function responseTo(stream: ClientHttp2Stream): Promise<Reply> {
  const [headers] = (await once(stream, 'response')) as [OutgoingHttpHeaders];
  return { status: Number(headers[':status']), headers, body: await text(stream) };
}

test('one connection serves the HTTP API, the gateway and gRPC', async (t) => {
  const { client, call } = await startTestEtcd(t);
  const { session } = client;
  const put = await ask(session, '/v1/kv/a', { ':method': 'PUT' }, 'one');
  assert.deepEqual([put.status, JSON.parse(put.body)], [200, { revision: 2 }]);
  const got = await ask(session, '/v1/kv/a');
  assert.deepEqual([got.status, got.headers['etag'], got.body], [200, '"2"', 'one']);
  const head = await ask(session, '/v1/kv/a', { ':method': 'HEAD' });
  assert.deepEqual([head.status, head.headers['content-length'], head.body], [200, '3', '']);
  const none = await ask(session, '/v1/kv/a', { 'if-none-match': '"2"' });
  assert.deepEqual([none.status, none.body], [304, '']);
  assert.equal((await ask(session, '/v1/kv/none')).status, 404);
  const key = Buffer.from('a');
  const ranged = await ask(session, '/v3/kv/range', { ':method': 'POST' }, `{"key":"${key.toString('base64')}"}`);
  assert.match(ranged.body, /"value":"b25l"/);
  assert.equal((await call('KV/Range', 'RangeRequest', { key }))['count'], 1n);
});

test('bodies of any size are transferred in both directions, even if one side is slow', async (t) => {
  const { client } = await startTestEtcd(t);
  const value = Buffer.from(Array.from({ length: 1 << 20 }, (_, at) => at % 251));
  for (let n = 0; n < 12; n += 1) {
    assert.equal((await ask(client.session, `/v1/kv/${n}`, { ':method': 'PUT' }, value)).status, 200);
  }
  const stream = client.session.request({ ':path': '/v1/kv?prefix=' });
  const [headers] = (await once(stream, 'response')) as [OutgoingHttpHeaders];
  assert.equal((await ask(client.session, '/livez')).status, 200);
  assert.equal((await text(stream)).length, Number(headers['content-length']));
  const waiting = client.session.request({ ':path': '/v1/kv/b', ':method': 'PUT', expect: '100-continue' });
  await once(waiting, 'continue');
  waiting.end('b');
  assert.equal((await responseTo(waiting)).status, 200);
});

test('a watch delivers events immediately, and ends when its client disconnects', async (t) => {
  const { client, member, put } = await startTestEtcd(t);
  const watch = client.session.request({ ':path': '/v1/watch?prefix=' });
  let received = '';
  watch.on('data', (chunk: Buffer) => {
    received += chunk.toString();
  });
  await spinUntil(() => received.includes('event: progress'));
  await put('/v1/kv/a', 'one');
  await spinUntil(() => received.includes('"value":"one"'));
  watch.close();
  await spinUntil(() => member.watchesOpen === 0);
});

test('a client that is too busy reading to acknowledge pings is not disconnected', async (t) => {
  const { port } = await startTestEtcd(t, { pingIntervalMs: 20 });
  const client = await RawClient.open(t, { port });
  const get = encodeHeaders([
    [':method', 'GET'],
    [':scheme', 'http'],
    [':path', '/livez'],
  ]);
  const settings = [frameOf(FrameType.Settings, 0, 0), frameOf(FrameType.Settings, Flag.Ack, 0)];
  const request = frameOf(FrameType.Headers, Flag.EndHeaders | Flag.EndStream, 1, get);
  client.socket.write(Buffer.concat([PREFACE, ...settings, request]));
  for (let n = 0; n < 3; n += 1) await client.nextOf(FrameType.Ping);
  client.request(3, { block: get });
  await client.nextOf(FrameType.Headers, 3);
});

test('requests that are invalid in HTTP/1.1 are rejected, and a body cannot smuggle a request', async (t) => {
  const { client, observed } = await startTestEtcd(t);
  const { session } = client;
  assert.equal((await ask(session, '/livez x HTTP/1.1')).status, 400);
  assert.equal((await ask(session, '/livez', { ':method': 'A B' })).status, 400);
  const hidden = 'DELETE /v1/kv/a HTTP/1.1\r\nHost: x\r\n\r\n';
  assert.equal((await ask(session, '/livez', {}, hidden)).status, 200);
  assert.equal((await ask(session, '/livez')).status, 200);
  assert.deepEqual(observed, ['GET /livez 200', 'GET /livez 200']);
});

test('CONNECT is rejected immediately', async (t) => {
  const { client } = await startTestEtcd(t);
  const tunnel = client.session.request({ ':method': 'CONNECT', ':authority': 'x:1' });
  const [headers] = (await once(tunnel, 'response')) as [OutgoingHttpHeaders];
  assert.equal(headers[':status'], 501);
});

test('a rejection that would close an HTTP/1.1 connection closes only the stream', async (t) => {
  const { client } = await startTestEtcd(t);
  const { session } = client;
  const watch = session.request({ ':path': '/v1/watch?prefix=' });
  await once(watch, 'response');
  let farewells = 0;
  session.on('goaway', () => {
    farewells += 1;
  });
  const body = Buffer.alloc(20 << 20);
  const put = { ':method': 'PUT', 'content-length': body.length };
  for (let n = 0; n < 3; n += 1) assert.equal((await ask(session, '/v1/kv/a', put, body)).status, 413);
  const asking = session.request({ ':path': '/v1/kv/a', ...put, expect: '100-continue' });
  assert.equal((await responseTo(asking)).status, 413);
  assert.equal((await ask(session, '/livez', { ':method': 'BREW' })).status, 400);
  assert.equal((await ask(session, '/livez')).status, 200);
  assert.deepEqual([farewells, watch.closed], [0, false]);
});

test('one connection supports thousands of concurrent requests', async (t) => {
  const { client, member } = await startTestEtcd(t, {}, { budgetBytes: 64 << 20 });
  const count = 2500;
  const { promise, resolve } = Promise.withResolvers<void>();
  const range = member.range.bind(member);
  let open = 0;
  member.range = async (...what) => {
    open += 1;
    if (open === count) resolve();
    await promise;
    return range(...what);
  };
  const responses = await Promise.all(Array.from({ length: count }, () => ask(client.session, '/v1/kv/a')));
  assert.ok(responses.every(({ status }) => status === 404));
});

test('a request over the limit is rejected as retryable, and gRPC has separate limits', async (t) => {
  const { client, call } = await startTestEtcd(t, { maxHttp1Requests: 2, maxCalls: 1 });
  const { session } = client;
  const watches = [1, 2].map(() => session.request({ ':path': '/v1/watch?prefix=' }));
  await Promise.all(watches.map((watch) => once(watch, 'response')));
  const refused = session.request({ ':path': '/v1/kv/a' });
  const [error] = (await once(refused, 'error')) as [Error];
  assert.match(error.message, /NGHTTP2_REFUSED_STREAM/);
  await call('KV/Range', 'RangeRequest', { key: Buffer.from('a') });
  watches[0]!.close();
  assert.equal((await ask(session, '/v1/kv/a')).status, 404);
});

test('a truncated response does not look complete', async (t) => {
  const { client, member } = await startTestEtcd(t);
  const source = await member.openSnapshot();
  member.openSnapshot = async () => ({
    ...source,
    async *chunks() {
      yield Buffer.alloc(10);
      throw new Error('the disk is gone');
    },
  });
  const stream = client.session.request({ ':path': '/v1/snapshot' });
  assert.equal(((await once(stream, 'response')) as [OutgoingHttpHeaders])[0][':status'], 200);
  await assert.rejects(text(stream), { code: 'ERR_HTTP2_STREAM_ERROR' });
  assert.equal((await ask(client.session, '/livez')).status, 200, 'the connection goes on');
});

test('a graceful shutdown finishes accepted requests, ends streams and closes the connection', async (t) => {
  const { client, member, server } = await startTestEtcd(t);
  const watch = client.session.request({ ':path': '/v1/watch?prefix=' });
  const watched = responseTo(watch);
  await once(watch, 'response');
  const { promise, resolve } = Promise.withResolvers<void>();
  member.gate = promise;
  const put = ask(client.session, '/v1/kv/a', { ':method': 'PUT' }, 'one');
  await spinUntil(() => member.calls.some(([name]) => name === 'propose'));
  const closed = server.close(60_000);
  resolve();
  assert.equal((await put).status, 200);
  assert.equal((await watched).status, 200);
  await closed;
});

test('a TLS client that offers both protocols gets gRPC, the HTTP API, and the permissions of its certificate', async (t) => {
  const authority = await makeCa('ours');
  const paths = makeTlsPaths(t);
  await issue(authority, paths, ['127.0.0.1']);
  const tls = {
    files: new ReloadingTls(paths, () => undefined),
    clientCertificates: 'Request',
  } as const;
  const { url, call } = await startTestEtcd(t, {}, { tls, adminAuth: { tokenFile: null, certificateNames: 'Any' } });
  await call('KV/Put', 'PutRequest', { key: Buffer.from('a') });
  const ALPNProtocols = ['h2', 'http/1.1'];
  const [cert, key] = [readFileSync(paths.certPath), readFileSync(paths.keyPath)];
  const known = open(t, url, { ca: authority.pem, ALPNProtocols, cert, key });
  assert.equal((await ask(known, '/v1/cluster')).status, 200);
  assert.equal((await ask(open(t, url, { ca: authority.pem, ALPNProtocols }), '/v1/cluster')).status, 401);
});
