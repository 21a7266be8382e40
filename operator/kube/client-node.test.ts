/**
 * Shows why `transport.ts` and `api.ts` adapt client-node: each test runs the plain library, and then
 * HttpKubeApi. If an upgrade of the library fails the first half of a test, that adaptation may be obsolete.
 */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import { CoreV1Api, KubeConfig, Watch } from '@kubernetes/client-node';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { HttpKubeApi } from './api.ts';
import { podKind } from './kinds.ts';
import { ScriptedServer, status } from './testing/scripted-server.ts';

const name = { namespace: 'ns', name: 'db' };
const metadata = { ...name, resourceVersion: '7', creationTimestamp: '2026-01-02T03:04:05.123456Z' };
const pod = { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: [], futureField: true } };

let server: ScriptedServer;
let config: KubeConfig;
let api: HttpKubeApi;

beforeEach(async () => {
  server = await ScriptedServer.start();
  config = new KubeConfig();
  config.loadFromClusterAndUser({ name: 'c', server: server.apiServer.url, skipTLSVerify: true }, { name: 'u' });
  api = new HttpKubeApi({ server: server.apiServer, clock: new ManualClock(0), userAgent: 'test' });
});

afterEach(async () => {
  await api.close();
  await server.kill();
});

async function served<T>(request: Promise<T>, code = 200, body: unknown = pod): Promise<T> {
  (await server.next()).respond(code, body);
  return request;
}

const plainGet = () => config.makeApiClient(CoreV1Api).readNamespacedPod(name);

/** Resolves when the library's watch ends, with its error or null. */
function plainWatch(): Promise<Error | null> {
  return new Promise((resolve) => void new Watch(config).watch('/api/v1/pods', {}, () => {}, resolve));
}

function firstEvent() {
  return api
    .watch(podKind, {}, { resourceVersion: '1', timeoutSeconds: 300, signal: new AbortController().signal })
    .next();
}

test('the serializer drops unknown fields and converts timestamps; KubeApi preserves both', async () => {
  const plain = await served(plainGet());
  assert.ok(!('futureField' in plain.spec!));
  assert.deepEqual(plain.metadata?.creationTimestamp, new Date('2026-01-02T03:04:05.123Z'));

  const created = api.create(podKind, pod);
  const request = await server.next();
  request.respond(201, pod);
  assert.deepEqual([request.json, await created], [pod, pod]);
});

test('the library opens a connection for each request; KubeApi reuses connections', async () => {
  const connectionsOf = async (get: () => Promise<unknown>): Promise<number> => {
    const before = server.accepted;
    for (let count = 0; count < 5; count += 1) await served(get());
    return server.accepted - before;
  };
  assert.equal(await connectionsOf(plainGet), 5);
  // A request may start just before the previous one has released its connection.
  assert.ok((await connectionsOf(() => api.get(podKind, name))) <= 2);
});

test('Watch skips an invalid event; KubeApi fails the watch, so that the cache misses nothing', async () => {
  assert.equal(await served(plainWatch(), 200, '{"type":\n'), null);
  await assert.rejects(served(firstEvent(), 200, '{"type":\n'), { code: 'ServerError' });
});

test("Watch discards a refusal's message and retry delay; KubeApi reports both", async () => {
  const refusal = status(429, 'TooManyRequests', 'storage is initializing', { retryAfterSeconds: 3 });
  const plain = await served(plainWatch(), 429, refusal);
  assert.deepEqual([plain?.message, Object.keys(plain!)], ['Too Many Requests', ['statusCode']]);
  await assert.rejects(served(firstEvent(), 429, refusal), { message: /is initializing/, retryAfterMs: 3000 });
});

test('Watch ends after 30 s of silence; a watch of KubeApi stays open', async (t) => {
  const timers = t.mock.method(globalThis, 'setTimeout');
  const event = firstEvent();
  const request = await server.next();
  const plain = plainWatch();
  await server.next();
  // Fire only these timers, because the test server needs the real clock.
  for (const {
    arguments: [fire, delayMs],
  } of timers.mock.calls)
    if (delayMs === 30_000) fire();
  assert.equal((await plain)?.name, 'TimeoutError');
  request.event('ADDED', pod);
  assert.deepEqual((await event).value, { type: 'ADDED', object: pod });
});
