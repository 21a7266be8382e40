import assert from 'node:assert/strict';
import { once } from 'node:events';
import { constants, createServer, type Http2ServerResponse } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { Code } from '../../node/etcd/grpc/status.ts';
import { until } from '../../test/harness/until.ts';
import { etcdMethod, GrpcConnection } from './grpc-connection.ts';

const WATCH = etcdMethod('Watch/Watch', 'Watch');

test('a connection sends pings only while it has a stream, because etcd closes it otherwise', async (t) => {
  let pings = 0;
  const server = createServer((request, response) => {
    if (request.method === 'GET') response.end('ok');
  });
  server.on('session', (session) => session.on('ping', () => (pings += 1)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  t.mock.timers.enable({ apis: ['setInterval'] });
  const connection = await GrpcConnection.open(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, {});
  try {
    t.mock.timers.tick(30_000);
    await connection.get('/version', 60_000);
    assert.equal(pings, 0);
    connection.stream(WATCH, {});
    t.mock.timers.tick(10_000);
    await until('a ping', () => pings > 0);
  } finally {
    connection.close();
  }
});

test('a unary call returns the response, or the reason why there is none', async (t) => {
  // A DeleteRangeResponse with `deleted: 7`.
  const frame = Buffer.of(0, 0, 0, 0, 2, 0x10, 7);
  const server = createServer(({ headers: { script }, stream }, response) => {
    stream.on('error', () => {});
    if (script === 'reset') stream.close(constants.NGHTTP2_INTERNAL_ERROR);
    if (script === 'proxy') response.writeHead(502).end('Bad Gateway');
    if (script === 'truncated') response.end(frame.subarray(0, -1));
    if (script === 'ok' || script === 'failed') {
      response.addTrailers({ 'grpc-status': script === 'ok' ? Code.Ok : Code.Internal, 'grpc-message': 'a%20b' });
      response.write(frame.subarray(0, 3), () => response.end(frame.subarray(3)));
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const connection = await GrpcConnection.open(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, {});
  t.after(() => {
    connection.close();
    server.close();
  });
  const call = (script: string, timeoutMs = 60_000) =>
    connection.call<object, { deleted: bigint }>(
      etcdMethod('KV/DeleteRange', 'DeleteRange'),
      {},
      { script },
      timeoutMs,
    );
  assert.equal((await call('ok')).deleted, 7n);
  await assert.rejects(call('failed'), { code: Code.Internal, message: 'a b' });
  await assert.rejects(call('reset'), { code: Code.Unavailable, message: /broke/ });
  await assert.rejects(call('proxy'), { code: Code.Unavailable, message: /HTTP 502/ });
  await assert.rejects(call('truncated'), { code: Code.Unavailable, message: /returned no response/ });
  await assert.rejects(call('silent', 1), { code: Code.DeadlineExceeded });
});

/** Connects with idle timeouts to a server that responds to GET requests, and leaves calls to the test. */
async function connectToManualServer(t: TestContext) {
  const responses: Http2ServerResponse[] = [];
  const server = createServer(({ method }, response) => (method === 'GET' ? response.end() : responses.push(response)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const connection = await GrpcConnection.open(url, {}, { detectsSilence: false, timeouts: 'Idle' });
  t.after(() => {
    connection.close();
    server.close();
  });
  const call = (timeoutMs: number, maxBytes?: number) => connection.callUndecoded(WATCH, {}, {}, timeoutMs, maxBytes);
  return { responses, call, roundTrip: () => connection.get('/', 60_000) };
}

test('an idle timeout ends a call only when the whole connection is silent', async (t) => {
  const { responses, call, roundTrip } = await connectToManualServer(t);
  t.mock.timers.enable({ apis: ['setInterval', 'setTimeout'] });
  const slow = call(5000);
  for (const byte of [0, 0, 0, 0, 1]) {
    await roundTrip();
    responses[0]!.write(Buffer.of(byte));
    t.mock.timers.tick(4000);
  }
  responses[0]!.end(Buffer.of(7));
  assert.deepEqual(await slow, Buffer.of(7));
  const silent = call(5000);
  t.mock.timers.tick(5000);
  await assert.rejects(silent, { code: Code.DeadlineExceeded });
});

test('a response above the size limit is abandoned before it arrives', async (t) => {
  const { responses, call, roundTrip } = await connectToManualServer(t);
  const large = call(60_000, 100);
  await roundTrip();
  responses[0]!.write(Buffer.of(0, 0, 0, 0, 101));
  await Promise.all([assert.rejects(large, { code: Code.ResourceExhausted }), once(responses[0]!, 'close')]);
});
