import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Agent, request as httpRequest, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import test from 'node:test';
import { causedBy } from '../../../test/harness/caused-by.ts';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { until } from '../../../test/harness/until.ts';
import { readEvents } from '../testing/read-events.ts';
import { startTestApi } from '../testing/start-test-api.ts';
import { startHttpServer } from './http-server.ts';

test('shutdown finishes an accepted request and closes its connection with the response', async (t) => {
  const { port, member, server } = await startTestApi(t);
  const { promise, resolve } = Promise.withResolvers<void>();
  member.gate = promise;
  const agent = new Agent({ keepAlive: true });
  t.after(() => agent.destroy());
  const request = httpRequest({ host: '127.0.0.1', port, path: '/v1/kv/a', method: 'PUT', agent }).end('v');
  await spinUntil(() => member.calls.length >= 1);
  let isClosed = false;
  const closed = server.close(60_000).then(() => {
    isClosed = true;
  });
  await assert.rejects(fetch(`http://127.0.0.1:${port}/livez`), causedBy(/ECONNREFUSED/), 'nothing new is accepted');
  assert.equal(isClosed, false);
  resolve();
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  assert.deepEqual([response.statusCode, response.headers.connection], [200, 'close']);
  response.resume();
  await closed;
});

test('shutdown lets a slow client read the rest of a large response', async (t) => {
  const { port, server, put } = await startTestApi(t);
  const value = 'v'.repeat(1 << 20);
  for (let n = 0; n < 12; n += 1) await put(`/v1/kv/${n}`, value);
  const agent = new Agent({ keepAlive: true });
  t.after(() => agent.destroy());
  const request = httpRequest({ host: '127.0.0.1', port, path: '/v1/kv?prefix=', agent }).end();
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  const closed = server.close(60_000);
  const reply = await text(response);
  assert.equal(reply.length, Number(response.headers['content-length']));
  assert.ok(reply.length > 4 << 20, 'more than the system takes at once');
  await closed;
});

test('shutdown closes idle connections even while another client is not reading its response', async (t) => {
  const { port, server, put } = await startTestApi(t);
  for (let n = 0; n < 12; n += 1) await put(`/v1/kv/${n}`, 'v'.repeat(1 << 20));
  const idle = connect(port, '127.0.0.1');
  idle.write('GET /livez HTTP/1.1\r\nHost: x\r\n\r\n');
  await once(idle, 'data');
  const request = httpRequest({ host: '127.0.0.1', port, path: '/v1/kv?prefix=' }).end();
  const [unread] = (await once(request, 'response')) as [IncomingMessage];
  const closed = server.close(60_000);
  if (!idle.closed) await once(idle, 'close');
  assert.equal(unread.complete, false);
  unread.resume();
  await closed;
});

test('an unfinished TLS handshake does not block shutdown', async (t) => {
  const api = (await startTestApi(t)).api;
  const files = { serverOptions: () => ({}), keepFresh: () => {}, screen: () => {} };
  const tls = { files, clientCertificates: 'None' } as const;
  const server = await startHttpServer({ api, listen: { host: '127.0.0.1', port: 0 }, tls });
  const silent = connect(server.address.port, '127.0.0.1');
  t.after(() => silent.destroy());
  await once(silent, 'connect');
  const ended = once(silent, 'close');
  await server.close(20);
  await ended;
});

test('shutdown closes idle connections and event streams cleanly', async (t) => {
  const { port, url, server, member } = await startTestApi(t);
  const listenersBefore = member.listenerCount;
  const idle = connect(port, '127.0.0.1');
  idle.write('GET /livez HTTP/1.1\r\nHost: x\r\n\r\n');
  await once(idle, 'data');
  const watch = await readEvents(t, `${url}/v1/watch?prefix=`);
  const events = await readEvents(t, `${url}/v1/events`);
  await watch.next();
  await events.next();
  await server.close(60_000);
  assert.equal(await watch.ended, undefined);
  assert.equal(await events.ended, undefined);
  assert.deepEqual([member.watchesOpen, member.listenerCount], [0, listenersBefore]);
  if (!idle.closed) await once(idle, 'close');
});

test('shutdown aborts remaining requests at the deadline', async (t) => {
  const { port, member, server } = await startTestApi(t);
  member.gate = new Promise(() => undefined);
  const request = httpRequest({ host: '127.0.0.1', port, path: '/v1/kv/a' }).end();
  const failed = once(request, 'error');
  await spinUntil(() => member.calls.length >= 1);
  await server.close(20);
  await assert.rejects(
    failed.then(([error]) => Promise.reject(error)),
    { code: 'ECONNRESET' },
  );
});

test('the kernel probes idle connections for vanished clients', {
  skip: process.platform !== 'linux' && 'platform: needs /proc',
}, async (t) => {
  const { port, request } = await startTestApi(t);
  await (await request('/livez')).text();
  // The columns are the local and remote address, the state (01: established), the queues and the timer (02: keepalive).
  const probed = new RegExp(`:0*${port.toString(16)} \\S+ 01 \\S+ 02:`, 'i');
  await until('a keepalive timer', () => probed.test(readFileSync('/proc/net/tcp', 'latin1')));
});

test('a port that is in use fails with the system error', async (t) => {
  const { port, api } = await startTestApi(t);
  await assert.rejects(startHttpServer({ api, listen: { host: '127.0.0.1', port }, tls: null }), {
    code: 'EADDRINUSE',
  });
});

test('an unsupported Expect header is rejected in the standard error format', async (t) => {
  const { port } = await startTestApi(t);
  const headers = { Expect: 'tea' };
  const request = httpRequest({ host: '127.0.0.1', port, path: '/v1/kv/a', method: 'PUT', headers }).end('v');
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  assert.deepEqual([response.statusCode, response.headers.connection], [400, 'close']);
  const { error } = JSON.parse(await text(response));
  assert.deepEqual(error, {
    code: 'invalid_request',
    message: 'the Expect header supports only 100-continue',
  });
});

test('requests without body headers have an empty body and get responses in order', async (t) => {
  const { port, put } = await startTestApi(t);
  await put('/v1/kv/a', 'v');
  const socket = connect(port, '127.0.0.1');
  t.after(() => socket.destroy());
  const heads = ['GET /v1/kv/a', 'POST /v1/leases', 'PUT /v1/kv/b', 'DELETE /v1/kv/none', 'GET /v1/kv/none'];
  for (const head of heads) socket.write(`${head} HTTP/1.1\r\nHost: x\r\n\r\n`);
  socket.write('PUT /v1/kv/c HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nv\r\n0\r\n\r\n');
  socket.write('HEAD /v1/kv/a HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n');
  const responses = await text(socket);
  const statuses = [...responses.matchAll(/HTTP\/1\.1 (\d+)/g)].map(([, status]) => Number(status));
  assert.deepEqual(statuses, [200, 400, 200, 200, 404, 200, 200]);
});
