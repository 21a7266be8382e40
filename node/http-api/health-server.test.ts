import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { type TestContext, test } from 'node:test';
import { until } from '../../test/harness/until.ts';
import { type HealthServer, startHealthServer } from './health-server.ts';
import { Drain } from './server/drain.ts';
import { startTestApi } from './testing/start-test-api.ts';

type Started = { readonly server: HealthServer; readonly drain: Drain; get(path: string): Promise<Response> };

async function start(t: TestContext, drain = new Drain(), prestopKey: string | null = null): Promise<Started> {
  const listen = { host: '127.0.0.1', port: 0 };
  const limits = { prestopTimeoutMs: 0, drainMs: 0 };
  const server = await startHealthServer({ listen, drain, ...limits, prestopKey, onPrestop: () => {} });
  t.after(() => server.close());
  return { server, drain, get: (path) => fetch(`http://127.0.0.1:${server.address.port}${path}`) };
}

const metrics = {
  observeRequest: () => {},
  exposition: async () => ({ contentType: 'text/plain; version=0.0.4', text: 'quorate_up 1\n' }),
};

test('a member that is loading its log is live, not ready, and can be stopped', async (t) => {
  const { get } = await start(t);
  assert.equal((await get('/livez')).status, 200);
  const readyz = await get('/readyz');
  assert.equal(readyz.status, 503);
  const { opening, checks } = (await readyz.json()) as { opening?: boolean; checks: { message: string }[] };
  assert.equal(opening, true);
  assert.match(checks[0]!.message, /starting/);
  assert.equal((await get('/metrics')).status, 503);
  assert.equal((await get('/prestop')).status, 200);
});

test('the health port serves readiness, liveness and metrics without credentials', async (t) => {
  const { server, get } = await start(t);
  const { member } = await startTestApi(t);
  server.watch({ member, metrics });
  assert.equal((await get('/readyz')).status, 200);
  assert.equal(await (await get('/metrics')).text(), 'quorate_up 1\n');
  member.readinessResponse = { ready: false, checks: [{ name: 'leader', ok: false }] };
  const readyz = await get('/readyz');
  assert.equal(readyz.status, 503);
  assert.ok(!('opening' in ((await readyz.json()) as object)));
  assert.equal((await get('/livez')).status, 200, 'alive without a quorum');
});

test('after /prestop, the member is not ready on either port', async (t) => {
  const drain = new Drain();
  const { server, get } = await start(t, drain);
  const { member, request, put } = await startTestApi(t, { drain });
  server.watch({ member, metrics });
  assert.equal((await request('/readyz')).status, 200);
  assert.equal((await get('/prestop')).status, 200);
  for (const response of [await get('/readyz'), await request('/readyz')]) {
    assert.equal(response.status, 503);
    assert.match(await response.text(), /shutting down/);
  }
  const written = await put('/v1/kv/a', 'v');
  assert.deepEqual([written.status, written.headers.get('connection')], [200, 'close'], 'served, and sent elsewhere');
});

test('the health port rejects other paths and methods', async (t) => {
  const { server, get } = await start(t);
  assert.equal((await get('/v1/status')).status, 404);
  const post = await fetch(`http://127.0.0.1:${server.address.port}/prestop`, { method: 'POST' });
  assert.equal(post.status, 405);
});

test('with a key, /prestop requires it and no response reveals it', async (t) => {
  const drain = new Drain();
  const { get } = await start(t, drain, 'key-of-the-pods');
  for (const path of ['/prestop', '/prestop/', '/prestop/another-key', '/other']) {
    const response = await get(path);
    assert.equal(response.status, 404, path);
    assert.doesNotMatch(await response.text(), /key-of-the-pods/);
  }
  assert.equal(drain.isOn, false);
  assert.equal((await get('/prestop/key-of-the-pods')).status, 200);
});

test('a failing status call returns an error instead of crashing the process', async (t) => {
  const { server, get } = await start(t);
  const { member } = await startTestApi(t);
  const exposition = (): Promise<never> => Promise.reject(new Error('no disk'));
  server.watch({ member, metrics: { ...metrics, exposition } });
  assert.equal((await get('/metrics')).status, 500);
});

test("a standby's incomplete copy fails readiness on the client port, but not the supervisor's probe", async (t) => {
  const { server, get } = await start(t);
  const { member, request } = await startTestApi(t);
  server.watch({ member, metrics });
  member.readinessResponse = { ready: false, checks: [{ name: 'standby_copy', ok: false }] };
  assert.deepEqual([(await request('/readyz')).status, (await get('/readyz')).status], [503, 200]);
});

test('scrapes of both ports run one at a time, and probes do not wait for them', async (t) => {
  const { server, get } = await start(t);
  const collected = Promise.withResolvers<void>();
  const exposition = t.mock.fn(() => collected.promise.then(metrics.exposition));
  const { member, request } = await startTestApi(t, { metrics: { ...metrics, exposition } });
  server.watch({ member, metrics: { ...metrics, exposition } });
  const scrapes = [get, request, get, request].map((send) => send('/metrics'));
  await until('three scrapes to wait', () => member.admission.scrapes.waitingCount === 3);
  assert.equal((await get('/livez')).status, 200);
  assert.equal(exposition.mock.callCount(), 1);
  collected.resolve();
  for (const scrape of scrapes) assert.equal(await (await scrape).text(), 'quorate_up 1\n');
});

test('only the first request of a connection skips its turn', async (t) => {
  const { server } = await start(t);
  const { member } = await startTestApi(t);
  server.watch({ member, metrics });
  const admits = t.mock.method(member.admission.scheduler, 'admits', () => false);
  const socket = connect(server.address.port, '127.0.0.1');
  for (const turns of [0, 1]) {
    socket.write('GET /livez HTTP/1.1\r\nHost: x\r\n\r\n');
    await once(socket, 'data');
    assert.equal(admits.mock.callCount(), turns);
  }
  socket.destroy();
});
