/** Tests which calls a client sends together, and that each still behaves as it does alone. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { startTestApi, type TestApiOptions } from '../../node/http-api/testing/start-test-api.ts';
import { until } from '../../test/harness/until.ts';
import { createClient } from '../client.ts';
import { operation } from '../keys/transaction.ts';
import type { ClientOptions } from '../options.ts';
import { markAsShareable } from './shared-fetch.ts';

type Send = () => Promise<Response>;
const BATCH = 'POST /v1/batch';
const KEYS = ['a', 'b:c', '/d', 'é', 'f'];

/** Starts a client to which the member has announced batches. */
async function start(t: TestContext, options: TestApiOptions = {}, clientOptions: Partial<ClientOptions> = {}) {
  const api = await startTestApi(t, options);
  const sent: { route: string; init: RequestInit }[] = [];
  const proxy = { onBatch: (send: Send) => send(), onOther: (send: Send) => send() };
  const client = createClient({
    endpoints: [api.url],
    attemptTimeoutMs: 60_000,
    fetch: markAsShareable((url, init = {}) => {
      const route = `${init.method} ${new URL(url as string).pathname}`;
      sent.push({ route, init });
      return (route === BATCH ? proxy.onBatch : proxy.onOther)(() => fetch(url, init));
    }),
    ...clientOptions,
  });
  await client.get('announcement');
  sent.length = 0;
  const takeRoutes = () => sent.splice(0).map(({ route }) => route);
  const putAll = () => Promise.all(KEYS.map((key) => client.put(key, key)));
  const versions = async () => (await Array.fromAsync(client.range())).map(({ version }) => version);
  return { api, client, sent, proxy, takeRoutes, putAll, versions };
}

test('a lone call goes out at once, and concurrent ones together', async (t) => {
  const { client, takeRoutes, putAll } = await start(t);
  for (const _ of [1, 2]) {
    const lone = client.get('a');
    assert.deepEqual(takeRoutes(), ['GET /v1/kv/a']);
    await lone;
  }
  await putAll();
  assert.deepEqual(takeRoutes(), ['PUT /v1/kv/a', BATCH]);

  const binary = Uint8Array.of(255, 10, 0);
  const [found, missing, refused, deleted, { succeeded }] = await Promise.all([
    client.get('b:c'),
    client.get('missing'),
    client.put('a', '', { ifAbsent: true }).catch(({ code }) => code),
    client.delete('/d', { prev: true }),
    client.txn({ then: [operation.put('g', '1')] }),
    client.put(binary, binary),
  ]);
  assert.deepEqual(takeRoutes(), [BATCH]);
  assert.deepEqual(
    [found?.value, found?.version, missing, refused, deleted.previous[0]?.value, succeeded],
    ['b:c', 1, null, 'precondition_failed', '/d', true],
  );
  assert.deepEqual((await client.get(binary))?.valueBytes, binary);
  assert.deepEqual(takeRoutes(), ['GET /v1/kv']);
});

test('large calls, ranges, renewals and writes that cannot be repeated safely go singly', async (t) => {
  const { client, takeRoutes, putAll } = await start(t);
  const { id } = await client.grantLease(600);
  await putAll();
  takeRoutes();
  const calls = [
    () => client.put('a', 'v'.repeat(17 << 10)),
    () => client.txn({ then: [operation.put('a', 'ü'.repeat(9 << 10))] }),
    () => client.txn({ then: [operation.get('a', { prefix: true })] }),
    () => client.put('a', '1', { idempotencyKey: null }),
    () => client.put('b', '1', { idempotencyKey: 'padded ' }),
    () => client.put('b:c', '1', { idempotencyKey: 'mine' }),
    () => client.keepAlive(id),
    () => client.count(),
  ];
  await Promise.all([...calls, ...calls].map((call) => call()));
  assert.equal(takeRoutes().filter((route) => route !== BATCH).length, 2 * calls.length);
});

test('a burst is split into batches that the member accepts', async (t) => {
  const { client, takeRoutes } = await start(t);
  await Promise.all(Array.from({ length: 200 }, (_, n) => client.get(`${n}`)));
  assert.deepEqual(takeRoutes(), ['GET /v1/kv/0', BATCH, BATCH]);
  await Promise.all(Array.from({ length: 20 }, (_, n) => client.put(`${n}`, 'v'.repeat(16 << 10))));
  assert.deepEqual(takeRoutes(), [BATCH, BATCH]);
});

test('a large result arrives in its own request, and its write is applied once', async (t) => {
  const { client, takeRoutes, putAll } = await start(t);
  const large = 'v'.repeat(100_000);
  for (const key of ['x', 'y']) await client.put(key, large);
  await putAll();
  takeRoutes();
  const [read, written] = await Promise.all([client.get('x'), client.put('y', '', { prev: true }), client.get('a')]);
  assert.deepEqual(takeRoutes().sort(), ['GET /v1/kv/x', BATCH, 'PUT /v1/kv/y']);
  assert.deepEqual([read?.value, written.previous?.value, (await client.get('y'))?.version], [large, large, 2]);
});

test('each call has its own signal and timeout, and a waiting one delays no other', async (t) => {
  const { api, client, takeRoutes, putAll } = await start(t);
  await putAll();
  takeRoutes();
  const gate = Promise.withResolvers<void>();
  api.member.gate = gate.promise;
  const [early, late] = [new AbortController(), new AbortController()];
  const unsent = assert.rejects(client.put('unsent', '', { signal: early.signal }), /early/);
  const canceled = assert.rejects(client.get('a', { signal: late.signal }), /late/);
  const hasty = assert.rejects(client.get('a', { timeoutMs: 50 }), { code: 'unreachable' });
  const patient = client.get('a');
  const invalid = assert.rejects(client.get('a', { revision: -1 }), { code: 'invalid_request' });
  early.abort(new Error('early'));
  await Promise.all([unsent, invalid]);
  assert.equal(takeRoutes()[0], BATCH);
  late.abort(new Error('late'));
  await Promise.all([canceled, hasty]);
  gate.resolve();
  assert.deepEqual([(await patient)?.value, await client.get('unsent')], ['a', null]);
});

test('a batch ends when all its calls are canceled', async (t) => {
  const { api, client, putAll } = await start(t);
  await putAll();
  api.member.gate = new Promise(() => {});
  api.member.calls.length = 0;
  const stop = new AbortController();
  const calls = Promise.allSettled(KEYS.map((key) => client.get(key, { signal: stop.signal })));
  await until(() => api.member.calls.length === KEYS.length);
  stop.abort();
  await calls;
  await until(() => api.member.admission.requests.size === 0);
});

test('a batch ends when only canceled calls remain', async (t) => {
  const { api, client, sent, putAll, takeRoutes } = await start(t);
  await putAll();
  api.member.gate = new Promise(() => {});
  const stop = new AbortController();
  const calls = [client.get('a', { signal: stop.signal }), client.get('a', { revision: -1 })];
  setImmediate(() => stop.abort());
  await Promise.allSettled(calls);
  assert.equal(sent.at(-1)!.init.signal!.aborted, true);
  await until(() => api.member.admission.requests.size === 0);
  takeRoutes();
  await Promise.allSettled(KEYS.map((key) => client.get(key, { revision: -1 })));
  assert.deepEqual([sent[0]!.init.signal!.aborted, takeRoutes()], [false, [BATCH]]);
});

test('a long outage does not prolong the pause of batches', async (t) => {
  const { client, proxy, takeRoutes, putAll } = await start(t);
  let nowMs = performance.now();
  t.mock.method(performance, 'now', () => nowMs);
  proxy.onBatch = proxy.onOther = () => Promise.reject(new Error('reset'));
  for (let round = 0; round < 4; round++) {
    nowMs += 300_000;
    await Promise.allSettled(KEYS.map((key) => client.get(key, { timeoutMs: 20 })));
  }
  proxy.onBatch = proxy.onOther = (send) => send();
  await client.get('a');
  takeRoutes();
  await putAll();
  assert.ok(takeRoutes().includes(BATCH));
});

test('calls go singly to a member that has not announced batches', async (t) => {
  const { client, proxy, takeRoutes, putAll } = await start(t);
  proxy.onOther = async () => Response.json({ revision: 2 });
  await client.put('a', '1');
  await putAll();
  assert.ok(!takeRoutes().includes(BATCH));
});

const afterRunning = (respond: (response: Response) => Promise<Response>) => async (send: Send) => {
  const response = await send();
  return respond(new Response(await response.bytes(), response));
};
const FAULTS: Record<string, [mayHaveRun: boolean, onBatch: (send: Send) => Promise<Response>]> = {
  'refuses the route': [false, async () => new Response('Forbidden', { status: 403 })],
  'leads to an older member': [false, async () => Response.json({ error: { code: 'not_found' } }, { status: 404 })],
  'shows a login page': [true, async () => new Response('<html>', { headers: { 'content-type': 'text/html' } })],
  'replaces the response': [true, afterRunning(async () => new Response(null, { status: 500 }))],
  'loses the response': [true, afterRunning(() => Promise.reject(new Error('reset')))],
  'truncates the response': [true, afterRunning(async (one) => new Response((await one.bytes()).slice(0, -1), one))],
};
for (const [fault, [mayHaveRun, onBatch]] of Object.entries(FAULTS)) {
  test(`if a proxy ${fault}, calls go singly for a while, and each is applied once`, async (t) => {
    const { sent, proxy, takeRoutes, putAll, versions } = await start(t);
    let nowMs = performance.now();
    t.mock.method(performance, 'now', () => nowMs);
    proxy.onBatch = onBatch;
    await putAll();
    assert.equal(new Headers(sent.at(-1)!.init.headers).has('x-quorate-retry-age-ms'), mayHaveRun);
    assert.deepEqual(await versions(), [1, 1, 1, 1, 1]);
    const isBatchedAfter = async (waitMs: number) => {
      nowMs += waitMs;
      takeRoutes();
      await putAll();
      return takeRoutes().includes(BATCH);
    };
    const batched = [];
    for (const waitMs of [900, 200, 1900, 200]) batched.push(await isBatchedAfter(waitMs));
    assert.deepEqual(batched, [false, true, false, true]);
  });
}

test('a write whose batch was lost reports an unknown outcome if its retry is refused', async (t) => {
  const { client, proxy, putAll } = await start(t);
  await putAll();
  proxy.onBatch = () => Promise.reject(new Error('reset'));
  proxy.onOther = async () => Response.json({ error: { code: 'no_space', message: '' } }, { status: 507 });
  const calls = [client.put('a', '1'), client.get('a')];
  assert.deepEqual(await Promise.all(calls.map((call) => call.catch(({ code }) => code))), [
    'outcome_unknown',
    'no_space',
  ]);
});

test('the token goes in the header of the batch, where a proxy can check it', async (t) => {
  const { sent, putAll } = await start(t, {}, { token: () => 'secret' });
  await putAll();
  const { init } = sent.find(({ route }) => route === BATCH)!;
  assert.equal(new Headers(init.headers).get('authorization'), 'Bearer secret');
  assert.doesNotMatch(Buffer.from(init.body as Uint8Array).toString(), /secret/);
});

test("a body above 8 MiB is sent only if it is within the member's limit", async (t) => {
  const { client, proxy, takeRoutes } = await start(t, { limits: { maxRequestBytes: 9 << 20 } });
  await assert.rejects(client.put('a', new Uint8Array((9 << 20) + 1)), { code: 'too_large', message: /9437184/ });
  await assert.rejects(client.txn({ then: [operation.put('a', '€'.repeat(3 << 20))] }), { code: 'too_large' });
  assert.deepEqual(takeRoutes(), ['GET /v1/uploads', 'GET /v1/uploads']);

  for (const report of [{ max_value_bytes: 9 << 20 }, {}]) {
    proxy.onOther = async () => Response.json({ revision: 2, uploads: [], ...report });
    await client.put('a', new Uint8Array(9 << 20));
    assert.deepEqual(takeRoutes(), ['GET /v1/uploads', 'PUT /v1/kv/a']);
  }
});

test('timers that were faked before the client was loaded hold no call back', async (t) => {
  t.mock.timers.enable({ apis: ['setImmediate'] });
  const faked: typeof import('./after-iteration.ts') = await import(
    `${import.meta.resolve('./after-iteration.ts')}?faked`
  );
  await new Promise<void>((resolve) => faked.afterIteration(resolve));
});
