import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { until } from '../../test/harness/until.ts';
import { HttpKubeApi } from './api.ts';
import { defaultCacheTimes, startCache } from './cache.ts';
import type { KubeError } from './errors.ts';
import { type ConfigMap, configMapKind } from './kinds.ts';
import { type Exchange, ScriptedServer, status } from './testing/scripted-server.ts';
import type { Cache } from './types.ts';

const path = 'GET /api/v1/configmaps';

let server: ScriptedServer;
let clock: ManualClock;
let api: HttpKubeApi;
let cache: Cache<ConfigMap>;
/** The changes that listeners received: name, and resource version before and after, as in `a: 3 -> 4`. */
let changes: string[];
let failures: { code: string; retryInMs: number }[];

beforeEach(async () => {
  server = await ScriptedServer.start();
  clock = new ManualClock(1_000_000);
  api = new HttpKubeApi({ server: server.apiServer, clock, userAgent: 'test', rate: { perSecond: 1e6, burst: 1e6 } });
  changes = [];
  failures = [];
  cache = startCache({
    api,
    clock,
    random: () => 0,
    kind: configMapKind,
    scope: {},
    observer: {
      listed: () => {},
      failed: (_kind, error: KubeError, retryInMs) => failures.push({ code: error.code, retryInMs }),
    },
  });
  cache.onChange(({ name, before, after }) => {
    changes.push(`${name}: ${before?.metadata.resourceVersion ?? '-'} -> ${after?.metadata.resourceVersion ?? '-'}`);
  });
});

afterEach(async () => {
  await cache.stop();
  await api.close();
  await server.kill();
});

function objectOf(name: string, resourceVersion: number, uid = `uid-${name}`): unknown {
  return { metadata: { namespace: 'ns', name, uid, resourceVersion: String(resourceVersion) } };
}

async function serveList(resourceVersion: number, ...items: unknown[]): Promise<void> {
  const request = await server.expect(path);
  assert.equal(request.query.get('watch'), null, 'it lists');
  request.respond(200, { metadata: { resourceVersion: String(resourceVersion) }, items });
}

async function takeWatch(from: number): Promise<Exchange> {
  const request = await server.expect(path);
  assert.equal(request.query.get('watch'), 'true', 'it watches');
  assert.equal(request.query.get('resourceVersion'), String(from));
  return request;
}

async function expectChanges(expected: readonly string[]): Promise<void> {
  await until(`${expected.length} changes, not ${changes.join(', ')}`, () => changes.length >= expected.length);
  assert.deepEqual(changes, expected);
}

/** Waits until the cache has failed `count` times in total, then advances past its backoff. */
async function throughBackoff(count: number): Promise<void> {
  await until(`${count} failures`, () => failures.length === count);
  clock.advance(failures.at(-1)!.retryInMs);
}

test('the cache syncs after the first list and then follows the watch', async () => {
  assert.equal(cache.hasSynced, false);
  await serveList(10, objectOf('a', 3), objectOf('b', 7));
  await cache.synced;
  assert.deepEqual(changes, ['a: - -> 3', 'b: - -> 7']);
  const watch = await takeWatch(10);
  watch.event('MODIFIED', objectOf('a', 11));
  watch.event('DELETED', objectOf('b', 12));
  watch.event('ADDED', objectOf('c', 13));
  await expectChanges(['a: - -> 3', 'b: - -> 7', 'a: 3 -> 11', 'b: 7 -> -', 'c: - -> 13']);
  assert.deepEqual(
    cache
      .list('ns')
      .map(({ metadata }) => metadata.name)
      .sort(),
    ['a', 'c'],
  );
  assert.deepEqual(cache.list('other'), []);
});

test('a silent watch is abandoned, and missed changes are reported', async () => {
  await serveList(10, objectOf('kept', 3), objectOf('deleted', 7));
  const silent = await takeWatch(10);
  silent.begin();
  await until('it watches the silence', () => clock.delaysMs.includes(defaultCacheTimes.idleMs));
  const contactMs = cache.lastContactMs;
  clock.advance(defaultCacheTimes.idleMs);
  assert.equal(clock.nowMs() - cache.lastContactMs, defaultCacheTimes.idleMs, 'how old it is can be seen');
  assert.equal(cache.lastContactMs, contactMs);
  await throughBackoff(1);
  assert.equal(failures[0]?.code, 'Timeout');
  await until('the dead connection was closed', () => silent.closed);
  await serveList(20, objectOf('kept', 3));
  await expectChanges(['kept: - -> 3', 'deleted: - -> 7', 'deleted: 7 -> -']);
  await takeWatch(20);
});

test('a watch that never gets a response is abandoned', async () => {
  await serveList(10);
  await takeWatch(10);
  clock.advance(defaultCacheTimes.idleMs);
  await throughBackoff(1);
  await serveList(10);
});

test('bookmarks keep a watch alive and let it resume without a list', async () => {
  await serveList(10, objectOf('a', 3));
  const watch = await takeWatch(10);
  for (let times = 1; times <= 5; times += 1) {
    clock.advance(20_000);
    watch.event('BOOKMARK', { metadata: { resourceVersion: String(10 + times) } });
    await until('the bookmark arrived', () => cache.lastContactMs === clock.nowMs());
  }
  watch.end();
  await takeWatch(15);
  assert.deepEqual(failures, []);
});

test('a watch that ends at its timeout resumes from its last version', async () => {
  await serveList(10);
  const watch = await takeWatch(10);
  assert.equal(watch.query.get('timeoutSeconds'), '30');
  watch.event('ADDED', objectOf('a', 12));
  await expectChanges(['a: - -> 12']);
  clock.advance(30_000);
  watch.end();
  await takeWatch(12);
  assert.deepEqual(failures, []);
});

test('a 410 response triggers a new list', async () => {
  await serveList(10, objectOf('a', 3));
  (await takeWatch(10)).respond(410, status(410, 'Expired', 'too old resource version'));
  await throughBackoff(1);
  await serveList(50, objectOf('a', 45));
  await expectChanges(['a: - -> 3', 'a: 3 -> 45']);
});

test('a 410 during a watch triggers a new list, which reports missed deletions', async () => {
  await serveList(10, objectOf('a', 3));
  const watch = await takeWatch(10);
  watch.event('ADDED', objectOf('b', 11));
  watch.event('ERROR', status(410, 'Expired', 'too old resource version'));
  await throughBackoff(1);
  assert.equal(failures[0]?.code, 'Gone');
  await serveList(50, objectOf('b', 11));
  await expectChanges(['a: - -> 3', 'b: - -> 11', 'a: 3 -> -']);
});

test('an object recreated during a gap is reported as deleted and added', async () => {
  await serveList(10, objectOf('a', 3, 'first'));
  (await takeWatch(10)).respond(410, status(410, 'Expired', 'too old'));
  await throughBackoff(1);
  await serveList(50, objectOf('a', 45, 'second'));
  await expectChanges(['a: - -> 3', 'a: 3 -> -', 'a: - -> 45']);
});

test('repeated errors are retried forever with a capped backoff', async () => {
  for (let count = 1; count <= 12; count += 1) {
    (await server.next()).respond(500, status(500, 'InternalError', 'etcdserver: no leader'));
    await throughBackoff(count);
  }
  const waits = failures.map(({ retryInMs }) => retryInMs);
  assert.deepEqual(waits.slice(0, 4), [125, 250, 500, 1000]);
  assert.equal(waits.at(-1), defaultCacheTimes.backoff.maxMs / 2);
  await serveList(10, objectOf('a', 3));
  await cache.synced;
  assert.deepEqual(changes, ['a: - -> 3']);
});

test('the cache honors Retry-After', async () => {
  (await server.next()).respond(429, 'too many requests', { 'retry-after': '30' });
  await throughBackoff(1);
  assert.equal(failures[0]?.retryInMs, 30_000);
  await serveList(10);
});

test('the cache reconnects to a restarted API server and resumes watching', async () => {
  await serveList(10, objectOf('a', 3));
  const watch = await takeWatch(10);
  watch.event('MODIFIED', objectOf('a', 11));
  await expectChanges(['a: - -> 3', 'a: 3 -> 11']);
  const { port } = server;
  await server.kill();
  await throughBackoff(1);
  await throughBackoff(2);
  await until('it was refused', () => failures.length === 3);
  server = await ScriptedServer.start(port);
  clock.advance(failures.at(-1)!.retryInMs);
  // A watch has failed without delivering anything, so the cache no longer trusts its version and lists.
  await serveList(30, objectOf('a', 11), objectOf('b', 25));
  await expectChanges(['a: - -> 3', 'a: 3 -> 11', 'b: - -> 25']);
  assert.deepEqual(new Set(failures.map(({ code }) => code)), new Set(['Unreachable']));
});

test('a watch that is dropped after delivering events resumes without a list', async () => {
  await serveList(10);
  const watch = await takeWatch(10);
  watch.event('ADDED', objectOf('a', 11));
  await expectChanges(['a: - -> 11']);
  watch.write('{"type":"MODIFIED","object":{"metad');
  watch.cut();
  await throughBackoff(1);
  await takeWatch(11);
});

test('the cache backs off if the API server ends every watch immediately', async () => {
  await serveList(10);
  for (let count = 1; count <= 3; count += 1) {
    const watch = await takeWatch(9 + count);
    watch.event('BOOKMARK', { metadata: { resourceVersion: String(10 + count) } });
    watch.end();
    await throughBackoff(count);
  }
  assert.equal(server.log.length, 4);
});

test('duplicate events have no effect', async () => {
  await serveList(10, objectOf('a', 3));
  const watch = await takeWatch(10);
  watch.event('MODIFIED', objectOf('a', 11));
  watch.event('MODIFIED', objectOf('a', 11));
  watch.event('ADDED', objectOf('b', 12));
  watch.event('MODIFIED', objectOf('a', 11));
  watch.event('DELETED', objectOf('b', 13));
  watch.event('DELETED', objectOf('b', 13));
  watch.event('DELETED', objectOf('b', 13));
  watch.event('ADDED', objectOf('end', 14));
  await expectChanges(['a: - -> 3', 'a: 3 -> 11', 'b: - -> 12', 'b: 12 -> -', 'end: - -> 14']);
  assert.deepEqual(failures, []);
});

test('an out-of-order event triggers a list instead of resurrecting an object', async () => {
  await serveList(10, objectOf('a', 3));
  const watch = await takeWatch(10);
  watch.event('DELETED', objectOf('a', 15));
  watch.event('MODIFIED', objectOf('a', 12));
  await throughBackoff(1);
  await serveList(15);
  await takeWatch(15);
  assert.deepEqual(changes, ['a: - -> 3', 'a: 3 -> -']);
});

test('the cache accepts lower versions from an API server restored from a backup', async () => {
  await serveList(1000, objectOf('a', 900), objectOf('lost', 950));
  const watch = await takeWatch(1000);
  watch.respond(504, status(504, 'Timeout', 'Too large resource version: 1000, current: 40'));
  await throughBackoff(1);
  await serveList(40, objectOf('a', 30));
  await expectChanges(['a: - -> 900', 'lost: - -> 950', 'lost: 950 -> -', 'a: 900 -> 30']);
  const next = await takeWatch(40);
  next.event('MODIFIED', objectOf('a', 41));
  await until('it follows', () => changes.length === 5);
});

/** Ends a watch without a bookmark, and responds to the version check that follows. */
async function endSilently(watch: Exchange, serverVersion: number): Promise<void> {
  watch.begin();
  clock.advance(30_000);
  watch.end();
  const check = await server.expect(path);
  assert.equal(check.query.get('limit'), '1');
  check.respond(200, { metadata: { resourceVersion: String(serverVersion), continue: 'more' }, items: [] });
}

test('a watch of an idle kind resumes without a full list', async () => {
  await serveList(1000, objectOf('a', 900));
  await endSilently(await takeWatch(1000), 1000);
  await endSilently(await takeWatch(1000), 1050);
  await takeWatch(1000);
  assert.equal(cache.lastContactMs, clock.nowMs());
  assert.deepEqual([changes, failures], [['a: - -> 900'], []]);
});

test('a silent watch is not resumed if the API server has gone back to an older version', async () => {
  await serveList(1000, objectOf('a', 900));
  await endSilently(await takeWatch(1000), 40);
  await serveList(40, objectOf('a', 30));
  await expectChanges(['a: - -> 900', 'a: 900 -> 30']);
  assert.deepEqual(failures, []);
});

test('the cache of an optional kind follows the installation and removal of its CRD', async () => {
  await server.next();
  await cache.stop();
  cache = startCache({ api, clock, random: () => 0, kind: configMapKind, scope: {}, isOptional: true });
  const refuseList = async () => {
    (await server.expect(path)).respond(404, '404 page not found');
    await until('it waits', () => clock.delaysMs.includes(defaultCacheTimes.backoff.maxMs));
    assert.deepEqual([cache.hasSynced, cache.isServed, cache.list()], [true, false, []]);
    assert.equal(cache.lastContactMs, clock.nowMs(), 'the operator stays ready');
  };
  await refuseList();
  clock.advance(defaultCacheTimes.backoff.maxMs);
  await serveList(10, objectOf('a', 3));
  const watch = await takeWatch(10);
  assert.deepEqual([cache.isServed, cache.list().length], [true, 1]);
  watch.begin();
  clock.advance(30_000);
  watch.end();
  await refuseList();
});

test('the cache relists periodically, regardless of the watch', async () => {
  await serveList(10, objectOf('a', 3));
  let version = 10;
  for (let heardMs = 0; heardMs < defaultCacheTimes.relistMs; heardMs += 30_000) {
    const watch = await takeWatch(version);
    clock.advance(30_000);
    version += 1;
    watch.event('BOOKMARK', { metadata: { resourceVersion: String(version) } });
    watch.end();
  }
  await serveList(99);
  await expectChanges(['a: - -> 3', 'a: 3 -> -']);
});

test('invalid data in a watch is handled like any other error', async () => {
  await serveList(10);
  (await takeWatch(10)).write('<html>\n');
  await throughBackoff(1);
  await serveList(10);
  (await takeWatch(10)).event('MODIFIED', {});
  await throughBackoff(2);
  await serveList(10);
});

test('the cache can be stopped in any state', async () => {
  const request = await server.next();
  await cache.stop();
  await until('the list was given up', () => request.closed);
  assert.deepEqual(failures, []);
});
