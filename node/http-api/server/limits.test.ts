import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import test, { type TestContext } from 'node:test';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { until } from '../../../test/harness/until.ts';
import { testClient } from '../../admission/testing/test-admission.ts';
import { errorOf, startTestApi } from '../testing/start-test-api.ts';

const maxRequestBytes = 1000;

async function readBody(response: IncomingMessage): Promise<string> {
  let text = '';
  for await (const chunk of response) text += String(chunk);
  return text;
}

test('a value at the size limit is accepted, and one byte more is rejected', async (t) => {
  const { put, request, member } = await startTestApi(t, { limits: { maxRequestBytes } });
  assert.equal((await put('/v1/kv/a', 'x'.repeat(maxRequestBytes))).status, 200);
  const error = await errorOf(await put('/v1/kv/a', 'x'.repeat(maxRequestBytes + 1)));
  assert.deepEqual([error.status, error.code], [413, 'too_large']);
  assert.match(error.message, /larger than 1000 bytes/);
  assert.equal(member.store.revision, 2);
  assert.equal((await request('/v1/kv/a')).headers.get('content-length'), '1000');
});

test('the size limit applies to a body without a declared length', async (t) => {
  const { port, member } = await startTestApi(t, { limits: { maxRequestBytes } });
  const send = async (chunks: string[]) => {
    const request = httpRequest({ host: '127.0.0.1', port, path: '/v1/kv/a', method: 'PUT' });
    for (const chunk of chunks) request.write(chunk);
    request.end();
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    await readBody(response);
    return response.statusCode;
  };
  assert.equal(await send(['x'.repeat(600), 'y'.repeat(400)]), 200);
  assert.equal(await send(['x'.repeat(600), 'y'.repeat(401)]), 413);
  assert.equal(member.store.revision, 2);
});

test('a declared length over the limit is rejected before the body arrives', async (t) => {
  const { port, member } = await startTestApi(t, { limits: { maxRequestBytes } });
  const request = httpRequest({
    host: '127.0.0.1',
    port,
    path: '/v1/kv/a',
    method: 'PUT',
    headers: { 'content-length': '500000000' },
  });
  request.on('error', () => undefined);
  request.flushHeaders();
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  assert.equal(response.statusCode, 413);
  assert.equal(response.headers.connection, 'close', 'nobody reads half a gigabyte to keep a connection');
  request.destroy();
  assert.deepEqual(member.calls, []);
});

test('a request with Expect: 100-continue gets an immediate response', async (t) => {
  const { port } = await startTestApi(t, { limits: { maxRequestBytes } });
  const ask = (length: number) =>
    httpRequest({
      host: '127.0.0.1',
      port,
      path: '/v1/kv/a',
      method: 'PUT',
      headers: { expect: '100-continue', 'content-length': String(length) },
    });
  const refused = ask(maxRequestBytes + 1);
  refused.flushHeaders();
  let mayContinue = false;
  refused.once('continue', () => {
    mayContinue = true;
  });
  const [no] = (await once(refused, 'response')) as [IncomingMessage];
  assert.deepEqual([no.statusCode, mayContinue, no.headers.connection], [413, false, 'close']);
  refused.destroy();

  const taken = ask(3);
  taken.flushHeaders();
  await once(taken, 'continue');
  taken.end('abc');
  const [yes] = (await once(taken, 'response')) as [IncomingMessage];
  assert.equal(yes.statusCode, 200);
  yes.resume();
});

test('a connection survives a rejected body that is small enough to drain', async (t) => {
  const { put, request } = await startTestApi(t, { limits: { maxRequestBytes } });
  for (let at = 0; at < 3; at++) {
    assert.equal((await errorOf(await put('/v1/kv/a', 'x'.repeat(100_000)))).status, 413);
    assert.equal((await request('/v1/kv/a')).status, 404);
  }
});

test('requests over the in-flight limit are rejected immediately, but health checks still work', async (t) => {
  const { put, request, member } = await startTestApi(t, { limits: { maxRequestsInFlight: 2 } });
  const { promise, resolve } = Promise.withResolvers<void>();
  member.gate = promise;
  const waiting = [put('/v1/kv/a', '1'), put('/v1/kv/b', '2')];
  await spinUntil(() => member.calls.length >= 2);
  const refused = await put('/v1/kv/c', '3');
  assert.equal(refused.headers.get('retry-after'), '1');
  const error = await errorOf(refused);
  assert.deepEqual([error.status, error.code], [429, 'overloaded']);
  assert.equal((await request('/v1/kv/a')).status, 429);
  for (const probe of ['/livez', '/readyz', '/metrics', '/version', '/v1/status']) {
    assert.equal((await request(probe)).status, 200, probe);
  }
  resolve();
  for (const response of await Promise.all(waiting)) assert.equal(response.status, 200);
  assert.equal((await put('/v1/kv/c', '3')).status, 200, 'there is room again');
});

test('a body waits for memory before it is read, and is refused only if it cannot even wait', async (t) => {
  const { put, member } = await startTestApi(t);
  // A body that is silent for a second would let the waiting ones in.
  member.machine.stopClock();
  const { admission } = member;
  const { memory } = admission;
  const { promise, resolve } = Promise.withResolvers<void>();
  member.gate = promise;
  const puts = ['a', 'b', 'c'].map((key) => put(`/v1/kv/${key}`, 'x'.repeat(1_400_000)));
  await spinUntil(() => member.calls.length >= 2 && memory.waitingCount >= 1);
  const other = memory.reserve(testClient(admission), 'request');
  other.add(memory.limitBytes);
  assert.equal((await errorOf(await put('/v1/kv/d', 'x'.repeat(600_000)))).code, 'overloaded');
  assert.equal(member.calls.length, 2);
  other.release();
  resolve();
  for (const response of puts) assert.equal((await response).status, 200);
  assert.equal(memory.bytesByUse.body, 0);
});

test('a client that disconnects during its body releases its reservation', async (t) => {
  const { put, port, member } = await startTestApi(t, { limits: { maxRequestsInFlight: 1 } });
  const socket = connect(port, '127.0.0.1');
  await once(socket, 'connect');
  socket.write('PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\nhalf');
  await spinUntil(() => member.admission.memory.usedBytes > 0);
  const { status } = await put('/v1/kv/b', 'v');
  assert.equal(status, 429);
  socket.destroy();
  await until(async () => (await put('/v1/kv/b', 'x'.repeat(1000))).status === 200);
  const values = member.calls.map(([, what]) => String((what as { command: { value: Buffer } }).command.value));
  assert.ok(values.every((value) => !value.startsWith('half')));
  assert.equal(member.admission.memory.usedBytes, 0);
});

test('unread responses count toward the memory budget until their client disconnects', async (t) => {
  const { put, request, member, socket } = await startWithLargePage(t);
  const { memory } = member.admission;
  // The client does not read. The kernel buffers part of the first page, and the member holds the rest.
  socket.write('GET /v1/kv HTTP/1.1\r\nHost: x\r\n\r\n'.repeat(2));
  await spinUntil(() => memory.bytesByUse.response >= 4_600_000);
  assert.equal((await put('/v1/kv/small', 'x'.repeat(100_000))).status, 200);
  assert.equal((await (await request('/v1/kv/small')).text()).length, 100_000);
  socket.destroy();
  await spinUntil(() => memory.usedBytes === 0);
});

test('a stalled response is aborted when its memory is needed', async (t) => {
  const { member, socket } = await startWithLargePage(t);
  const { memory } = member.admission;
  socket.write('GET /v1/kv HTTP/1.1\r\nHost: x\r\n\r\n'.repeat(2));
  await spinUntil(() => memory.bytesByUse.response >= 4_600_000);
  const other = memory.reserve(testClient(member.admission), 'request');
  const neededBytes = memory.limitBytes - memory.bytesByUse.request;
  assert.equal(other.tryAdd(neededBytes), false);
  member.machine.aheadMs = 60_000;
  assert.equal(other.tryAdd(neededBytes), true);
  socket.on('error', () => {});
  socket.resume();
  await once(socket, 'close');
});

/** Starts an API whose first page exceeds 4 MiB, and opens a paused connection. */
async function startWithLargePage(t: TestContext) {
  // With a smaller budget, the page would be streamed instead of held.
  const api = await startTestApi(t, { budgetBytes: 24_000_000 });
  for (let at = 0; at < 4; at++) await api.put(`/v1/kv/${at}`, 'x'.repeat(1_500_000));
  const socket = connect(api.port, '127.0.0.1');
  t.after(() => socket.destroy());
  await once(socket, 'connect');
  return { ...api, socket };
}
