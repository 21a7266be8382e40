import assert from 'node:assert/strict';
import test from 'node:test';
import type { ApiBatchCall } from '../../../client/api/batch.ts';
import { encodeFrame, FrameReader } from '../../../client/calls/batch-frames.ts';
import { HeaderList } from '../../../client/calls/header-list.ts';
import { readParts } from '../../../client/calls/response-body.ts';
import { until } from '../../../test/harness/until.ts';
import { bearer, enableAuth } from '../../etcd/testing/enable-auth.ts';
import { errorOf, startTestApi, type TestApi } from '../testing/start-test-api.ts';

type Call = readonly [call: string, body?: string, headers?: Record<string, string>];
type Result = { status: number; headers: HeaderList; body: string };

/** `results` fills as they arrive. */
function send({ request }: Pick<TestApi, 'request'>, calls: readonly Call[], init: RequestInit = {}) {
  const bodies = calls.map(([, body = '']) => Buffer.from(body));
  const entries = calls.map(([call, , headers], at): ApiBatchCall => {
    const [method, path] = call.split(' ') as [string, string];
    return { method, path, headers, body_bytes: bodies[at]!.length };
  });
  const results: Result[] = [];
  const frames = new FrameReader(({ call, status, headers }, body) => {
    results[call] = { status, headers: new HeaderList(headers), body: Buffer.from(body).toString() };
  });
  const done = request('/v1/batch', { method: 'POST', body: encodeFrame(entries, bodies), ...init })
    .then((response) => readParts(response, (part) => frames.push(part)))
    .then(() => results);
  return { results, done };
}

const repeat = <T>(length: number, item: T): T[] => Array.from({ length }, () => item);
const statusesOf = async (...args: Parameters<typeof send>) => (await send(...args).done).map(({ status }) => status);

test('a batched call has the result, the headers and the metrics of a single one', async (t) => {
  const options = { limits: { maxRequestBytes: 100 } };
  const [single, batched] = [await startTestApi(t, options), await startTestApi(t, options)];
  const calls: Call[] = [
    ['PUT /v1/kv/a%2Fb', 'ü\n', { 'idempotency-key': '1' }],
    ['PUT /v1/kv/a%2Fb', 'ü\n', { 'idempotency-key': '1', 'x-quorate-retry-age-ms': '5' }],
    ['PUT /v1/kv/a%2Fb', 'other', { 'idempotency-key': '1' }],
    ['PUT /v1/kv/a', '', { 'x-quorate-retry-age-ms': 'long' }],
    ['PUT /v1/kv/a', 'v'.repeat(101)],
    ['PUT /v1/kv?key=a/b', '', { 'if-none-match': '*' }],
    ['GET /v1/kv?key=a/b'],
    ['GET /v1/kv/a/b', '', { 'if-none-match': '"2"' }],
    ['GET /v1/kv/a/b?typo=1'],
    ['POST /v1/txn', '{"then":[{"get":{"key":"a/b"}},{"put":{"key":"c","value":""}}]}'],
    ['POST /v1/txn', '{'],
    ['DELETE /v1/kv/a/b?prev=true', '', { 'if-match': '"2"' }],
    ['DELETE /v1/kv?key=c'],
    ['GET /v1/kv/c'],
  ];
  for (const call of calls) {
    const [method, path] = call[0].split(' ') as [string, string];
    const expected = await single.request(path, { method, body: call[1] || null, headers: call[2] ?? {} });
    assert.equal(expected.headers.get('x-quorate-batch'), '1');
    const [{ status, headers, body }] = (await send(batched, [call]).done) as [Result];
    assert.deepEqual([status, body], [expected.status, await expected.text()], call[0]);
    for (const name of ['etag', 'content-type', 'x-quorate-revision', 'x-quorate-version'])
      assert.equal(headers.get(name), expected.headers.get(name), `${name} of ${call[0]}`);
  }
  assert.deepEqual(batched.observed, single.observed);
});

test('each call is authorized with the credentials of the batch', async (t) => {
  const auth = await enableAuth(t);
  await auth.asRoot('UserAdd', 'AuthUserAddRequest', { name: 'app', password: 'secret' });
  await auth.asRoot('RoleAdd', 'AuthRoleAddRequest', { name: 'app' });
  await auth.asRoot('UserGrantRole', 'AuthUserGrantRoleRequest', { user: 'app', role: 'app' });
  await auth.asRoot('RoleGrantPermission', 'AuthRoleGrantPermissionRequest', {
    name: 'app',
    perm: { permType: 0, key: Buffer.from('a') },
  });
  const calls: Call[] = [
    ['GET /v1/kv/a'],
    ['GET /v1/kv?key=b'],
    ['PUT /v1/kv/a'],
    ['POST /v1/txn', '{"then":[{"get":{"key":"b"}}]}'],
  ];
  const headers = bearer(await auth.tokenOf('app', 'secret'));
  assert.deepEqual(await statusesOf(auth, calls, { headers }), [404, 403, 403, 403]);
  assert.deepEqual(await statusesOf(auth, calls), [401, 401, 401, 401]);
});

test('a waiting call delays no other, and a closed connection frees all that the calls hold', async (t) => {
  const api = await startTestApi(t);
  const { admission } = api.member;
  const gate = Promise.withResolvers<void>();
  api.member.gate = gate.promise;
  const stop = new AbortController();
  const { results, done } = send(api, [['PUT /v1/kv/a', '1'], ['GET /v1/kv/a?typo']], { signal: stop.signal });
  await until(() => results[1]?.status === 400);
  assert.equal(results[0], undefined);
  stop.abort();
  await assert.rejects(done);
  await until(() => admission.requests.size === 0);
  gate.resolve();
  await until(() => api.observed.length === 2);
  assert.equal(admission.memory.bytesByUse.request, 0);
});

test('each call counts toward the limit on requests', async (t) => {
  const api = await startTestApi(t, { limits: { maxRequestsInFlight: 3 } });
  const gate = Promise.withResolvers<void>();
  api.member.gate = gate.promise;
  const statuses = statusesOf(api, repeat<Call>(3, ['PUT /v1/kv/a']));
  await until(() => api.observed.length === 1);
  gate.resolve();
  assert.deepEqual(await statuses, [200, 200, 429]);
});

test('a result that would exceed 64 KiB, or 1 MiB in total, is replaced', async (t) => {
  const api = await startTestApi(t);
  await api.put('/v1/kv/fits', 'v'.repeat(64 << 10));
  await api.put('/v1/kv/large', 'v'.repeat((64 << 10) + 1));
  const large: Call[] = [['GET /v1/kv/large'], ['POST /v1/txn', '{"then":[{"get":{"key":"large"}}]}']];
  assert.deepEqual(await statusesOf(api, [...large, ['GET /v1/kv/fits']]), [303, 303, 200]);
  const statuses = await statusesOf(api, repeat<Call>(17, ['GET /v1/kv/fits']));
  assert.deepEqual(
    statuses.sort((a, b) => a - b),
    [...repeat(16, 200), 303],
  );
});

test('a batch carries no ranges, watches, leases or batches', async (t) => {
  const api = await startTestApi(t);
  const calls = ['DELETE /v1/kv?prefix=a', 'GET /v1/kv', 'GET /v1/watch?key=a', 'POST /v1/leases', 'POST /v1/batch'];
  const statuses = await statusesOf(
    api,
    calls.map((call) => [call]),
  );
  assert.deepEqual([new Set(statuses), api.member.calls], [new Set([400]), []]);
});

test('a malformed, oversized or cross-origin batch starts no call', async (t) => {
  const { request, member } = await startTestApi(t);
  const put = { method: 'PUT', path: '/v1/kv/a' };
  const codeOf = async (body: string, headers = {}) =>
    (await errorOf(await request('/v1/batch', { method: 'POST', body, headers }))).code;
  const wrongCalls = [
    ...[{ method: 'PATCH' }, { path: '/v1/kv/ü' }, { path: `/v1/kv/${'k'.repeat(16 << 10)}` }, { typo: 1 }],
    ...[1, -1, 0.5, '0'].map((bytes) => ({ body_bytes: bytes })),
    ...[null, { authorization: 'a' }, { 'If-Match': '*' }, { 'if-match': 1 }].map((headers) => ({ headers })),
  ].map((change) => ({ ...put, ...change }));
  const lists = [
    ...[null, [], {}, { method: 'PUT' }, ...wrongCalls].map((call) => [put, call]),
    [],
    put,
    repeat(129, put),
  ];
  for (const body of [
    '',
    'text',
    `${JSON.stringify([put])}\nmore`,
    ...lists.map((list) => `${JSON.stringify(list)}\n`),
  ])
    assert.equal(await codeOf(body), 'invalid_request', body.slice(0, 200));
  assert.equal(await codeOf(' '.repeat((256 << 10) + 1)), 'too_large');
  const fromPage = { origin: 'https://other.example', 'sec-fetch-site': 'cross-site' };
  assert.equal(await codeOf(JSON.stringify([put]), fromPage), 'permission_denied');
  assert.deepEqual(member.calls, []);
});

test('a retry is recognized although a proxy has decoded its path', async (t) => {
  const api = await startTestApi(t);
  const headers = { 'idempotency-key': '1' };
  const [first] = await send(api, [['PUT /v1/kv/a%3Ab/%C3%BC', '1', headers]]).done;
  assert.equal(await (await api.put('/v1/kv/a:b/%C3%BC', '1', headers)).text(), first!.body);
  assert.equal((await api.put('/v1/kv/a:c/%C3%BC', '1', headers)).status, 422);
});
