import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { until } from '../../test/harness/until.ts';
import { HttpKubeApi } from './api.ts';
import { isKubeError } from './errors.ts';
import { configMapKind, nodeKind, podKind, statefulSetKind } from './kinds.ts';
import { ScriptedServer, status } from './testing/scripted-server.ts';
import type { KubeApi, KubeErrorCode } from './types.ts';

const name = { namespace: 'ns', name: 'db' };
const stored = { apiVersion: 'v1', kind: 'Pod', metadata: { ...name, uid: 'u1', resourceVersion: '7' } };

let server: ScriptedServer;
let clock: ManualClock;
let api: HttpKubeApi;

beforeEach(async () => {
  server = await ScriptedServer.start();
  clock = new ManualClock(1_000_000);
  api = new HttpKubeApi({ server: server.apiServer, clock, userAgent: 'quorate-operator/test' });
});

afterEach(async () => {
  await api.close();
  await server.kill();
});

function fails(promise: Promise<unknown>, code: KubeErrorCode, message: RegExp = /./): Promise<void> {
  return assert.rejects(promise, (error) => {
    assert.ok(isKubeError(error), String(error));
    assert.equal(error.code, code, error.message);
    assert.match(error.message, message);
    return true;
  });
}

test('a get is a fresh read of one object', async () => {
  const got = api.get(podKind, name);
  const request = await server.expect('GET /api/v1/namespaces/ns/pods/db');
  assert.equal(request.query.size, 0);
  assert.equal(request.headers['user-agent'], 'quorate-operator/test');
  request.respond(200, stored);
  assert.deepEqual(await got, stored);
});

test('a missing object is null, but a kind that is not served is an error', async () => {
  const absent = api.get(podKind, name);
  (await server.next()).respond(404, status(404, 'NotFound', 'pods "db" not found', { name: 'db', kind: 'pods' }));
  assert.equal(await absent, null);
  const unknown = api.get(podKind, name);
  const unserved = fails(unknown, 'KindNotServed');
  (await server.next()).respond(404, '404 page not found');
  await unserved;
});

test('cluster-scoped objects have their own paths, and a wrong scope is rejected before sending', async () => {
  const got = api.get(nodeKind, { namespace: '', name: 'node-1' });
  (await server.expect('GET /api/v1/nodes/node-1')).respond(200, stored);
  await got;
  await assert.rejects(api.get(nodeKind, name), TypeError);
  await assert.rejects(api.get(podKind, { namespace: '', name: 'db' }), TypeError);
});

test('a list reads all pages and sets the kind of its items', async () => {
  const listed = api.list(podKind, { namespace: 'ns', labelSelector: 'app=db' }, { pageSize: 1 });
  const first = await server.expect('GET /api/v1/namespaces/ns/pods');
  assert.deepEqual(Object.fromEntries(first.query), { labelSelector: 'app=db', limit: '1' });
  const item = { metadata: stored.metadata };
  first.respond(200, { metadata: { resourceVersion: '9', continue: 'next' }, items: [item] });
  const second = await server.next();
  assert.equal(second.query.get('continue'), 'next');
  second.respond(200, { metadata: { resourceVersion: '9' }, items: [item] });
  assert.deepEqual(await listed, { items: [stored, stored], resourceVersion: '9' });
});

test('a list whose snapshot is compacted is retried as a single page', async () => {
  const listed = api.list(podKind, {});
  (await server.expect('GET /api/v1/pods')).respond(200, {
    metadata: { resourceVersion: '9', continue: 'x' },
    items: [],
  });
  (await server.next()).respond(410, status(410, 'Expired', 'too old'));
  const whole = await server.next();
  assert.deepEqual(Object.fromEntries(whole.query), {});
  whole.respond(200, { metadata: { resourceVersion: '12' }, items: [{ metadata: stored.metadata }] });
  assert.equal((await listed).resourceVersion, '12');
});

test('each page of a list gets its own deadline', async () => {
  const listed = api.list(podKind, {});
  for (const next of ['a', 'b', undefined]) {
    const page = await server.next();
    clock.advance(9000);
    page.respond(200, { metadata: { resourceVersion: '9', continue: next }, items: [] });
  }
  assert.equal((await listed).resourceVersion, '9');
});

test('apply sets the field manager and force, and omits managedFields and implicit preconditions', async () => {
  const object = { metadata: { ...name, resourceVersion: '5', uid: 'old', managedFields: [] }, spec: { replicas: 3 } };
  const applied = api.apply(statefulSetKind, object as never);
  const request = await server.expect('PATCH /apis/apps/v1/namespaces/ns/statefulsets/db');
  assert.deepEqual(Object.fromEntries(request.query), { fieldManager: 'quorate', force: 'true' });
  assert.equal(request.headers['content-type'], 'application/apply-patch+yaml');
  const expected = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: name, spec: { replicas: 3 } };
  assert.deepEqual(request.json, expected);
  request.respond(200, stored);
  await applied;
});

test('apply and patch send the requested preconditions', async () => {
  const preconditions = { uid: 'u1', resourceVersion: '7' };
  const applied = api.apply(configMapKind, { metadata: name }, preconditions);
  const apply = await server.next();
  assert.deepEqual(Object.fromEntries(apply.query), { fieldManager: 'quorate', force: 'true' });
  assert.deepEqual(apply.json['metadata'], { ...name, ...preconditions });
  apply.respond(200, stored);
  await applied;
  const change = { metadata: { finalizers: [] }, status: { phase: 'x' } };
  const patched = api.patch(podKind, name, change, { ...preconditions, subresource: 'status' });
  const patch = await server.expect('PATCH /api/v1/namespaces/ns/pods/db/status');
  assert.equal(patch.headers['content-type'], 'application/merge-patch+json');
  assert.deepEqual(patch.json, { metadata: { finalizers: [], ...preconditions }, status: { phase: 'x' } });
  patch.respond(409, status(409, 'Conflict', 'the object has been modified'));
  await fails(patched, 'Conflict', /^patch Pod ns\/db: the object has been modified$/);
});

test('an apply that must not replace an object sends a version that no object has', async () => {
  const applied = api.apply(configMapKind, { metadata: name }, { mustBeAbsent: true });
  const request = await server.next();
  assert.deepEqual(request.json['metadata'], { ...name, resourceVersion: '1' });
  request.respond(200, stored);
  await applied;
});

test('an apply that must not create the object requires its UID', async () => {
  await assert.rejects(api.apply(configMapKind, { metadata: name }, { resourceVersion: '7' }), TypeError);
});

test('delete sends preconditions and tolerates a missing object', async () => {
  const deleted = api.delete(podKind, name, { uid: 'u1', resourceVersion: '7' });
  const request = await server.expect('DELETE /api/v1/namespaces/ns/pods/db');
  assert.deepEqual(request.json, {
    apiVersion: 'v1',
    kind: 'DeleteOptions',
    propagationPolicy: 'Background',
    preconditions: { uid: 'u1', resourceVersion: '7' },
  });
  request.respond(200, stored);
  assert.equal(await deleted, 'Accepted');
  const again = api.delete(podKind, name);
  (await server.next()).respond(404, status(404, 'NotFound', 'not found', { name: 'db' }));
  assert.equal(await again, 'Absent');
});

test('a forced deletion sends a grace period of zero', async () => {
  const deleted = api.delete(podKind, name, { gracePeriodSeconds: 0 });
  const request = await server.next();
  assert.partialDeepStrictEqual(request.json, { gracePeriodSeconds: 0 });
  request.respond(200, stored);
  await deleted;
});

test('a dry run of a deletion says so in the body', async () => {
  const deleted = api.delete(podKind, name, { isDryRun: true });
  const request = await server.next();
  assert.partialDeepStrictEqual(request.json, { dryRun: ['All'] });
  request.respond(200, stored);
  await deleted;
});

test('a UID mismatch is a conflict, although the API server reports it as invalid', async () => {
  const patched = api.patch(podKind, name, {}, { uid: 'u1' });
  const causes = [{ reason: 'FieldValueInvalid', message: 'field is immutable', field: 'metadata.uid' }];
  (await server.next()).respond(422, status(422, 'Invalid', 'Pod "db" is invalid', { name: 'db', causes }));
  await fails(patched, 'Conflict');
});

test("an eviction refused by a budget returns the budget's message", async () => {
  const evicted = api.evict(name, { uid: 'u1' });
  const request = await server.expect('POST /api/v1/namespaces/ns/pods/db/eviction');
  assert.deepEqual(request.json['deleteOptions'], { preconditions: { uid: 'u1' } });
  const message = 'The disruption budget db needs 2 healthy pods and has 2 currently';
  const causes = [{ reason: 'DisruptionBudget', message }];
  request.respond(429, status(429, 'TooManyRequests', 'Cannot evict pod', { retryAfterSeconds: 10, causes }));
  assert.deepEqual(await evicted, { outcome: 'Refused', message, retryAfterMs: 10_000 });
});

test('a throttled eviction is retried like any other request', async () => {
  const evicted = api.evict(name);
  (await server.next()).respond(429, status(429, 'TooManyRequests', 'slow down'), { 'retry-after': '2' });
  await until('it waits', () => clock.delaysMs.includes(2000));
  clock.advance(2000);
  (await server.next()).respond(201, status(201, '', ''));
  assert.deepEqual(await evicted, { outcome: 'Evicted' });
});

test('server throttling delays all requests and becomes an error at the deadline', async () => {
  const first = api.get(podKind, name);
  (await server.next()).respond(429, 'too many', { 'retry-after': '3' });
  await until('it waits', () => clock.delaysMs.includes(3000));
  const other = api.get(podKind, { namespace: 'ns', name: 'other' });
  const hasty = api.get(podKind, name, { deadlineMs: 1000 });
  await fails(hasty, 'TooManyRequests', /not sent/);
  assert.equal(server.log.length, 1);
  clock.advance(3000);
  for (let count = 0; count < 2; count += 1) (await server.next()).respond(200, stored);
  await Promise.all([first, other]);
  const storm = fails(api.get(podKind, name), 'TooManyRequests');
  (await server.next()).respond(429, 'too many', { 'retry-after': '3600' });
  await storm;
});

test('a response that keeps arriving outlasts the default deadline, but a stalled one does not', async () => {
  const trickle = async () => {
    const request = await server.next();
    for (let parts = 0; parts < 3; parts++) {
      clock.advance(9000);
      request.write(' ');
      await until('the deadline restarts', () => clock.delaysMs.includes(10_000));
    }
    return request;
  };
  const got = api.get(podKind, name);
  const request = await trickle();
  request.write(JSON.stringify(stored));
  request.end();
  assert.deepEqual(await got, stored);
  const stalled = fails(api.get(podKind, name), 'Timeout', /stalled for 10 s/);
  await trickle();
  clock.advance(10_000);
  await stalled;
});

test('the client-side rate limit is enforced', async () => {
  await api.close();
  api = new HttpKubeApi({ server: server.apiServer, clock, userAgent: 'test', rate: { perSecond: 2, burst: 1 } });
  const both = Promise.all([api.get(podKind, name), api.get(podKind, name)]);
  (await server.next()).respond(200, stored);
  await until('the second waits', () => clock.delaysMs.includes(500));
  assert.equal(server.log.length, 1);
  clock.advance(500);
  (await server.next()).respond(200, stored);
  await both;
});

test('no kind of write is sent after notAfterMs', async () => {
  const late = { notAfterMs: clock.nowMs() };
  const writes: Record<Exclude<keyof KubeApi, 'get' | 'list' | 'watch'>, () => Promise<unknown>> = {
    create: () => api.create(podKind, stored, late),
    apply: () => api.apply(podKind, stored, late),
    patch: () => api.patch(podKind, name, {}, late),
    delete: () => api.delete(podKind, name, late),
    evict: () => api.evict(name, late),
  };
  // A request that is sent fails as unreachable.
  await server.kill();
  for (const write of Object.values(writes)) await fails(write(), 'TooLate');
});

test('no request is sent after notAfterMs, even if throttling delayed it', async () => {
  await fails(api.delete(podKind, name, { notAfterMs: clock.nowMs() }), 'TooLate');
  const first = api.get(podKind, name);
  (await server.next()).respond(429, 'too many', { 'retry-after': '3' });
  await until('it waits', () => clock.delaysMs.includes(3000));
  await fails(api.delete(podKind, name, { notAfterMs: clock.nowMs() + 2000 }), 'TooManyRequests', /not sent/);
  clock.advance(3000);
  (await server.next()).respond(200, stored);
  await first;
  assert.deepEqual(
    server.log.filter((line) => line.startsWith('DELETE')),
    [],
  );
});

test('a suspended process does not send a delayed write when it resumes', async () => {
  const first = api.get(podKind, name);
  (await server.next()).respond(429, 'too many', { 'retry-after': '3' });
  await until('it waits', () => clock.delaysMs.includes(3000));
  const late = fails(api.delete(podKind, name, { notAfterMs: clock.nowMs() + 4000, deadlineMs: 60_000 }), 'Timeout');
  clock.sleepThrough(60_000);
  clock.advance(0);
  await late;
  await fails(first, 'Timeout');
  assert.deepEqual(
    server.log.filter((line) => line.startsWith('DELETE')),
    [],
  );
});

test('a connection that opens late or never times out, and nothing is sent', async () => {
  await api.close();
  const connecting = Promise.withResolvers<object>();
  let connections = 0;
  const tls = () => {
    connections += 1;
    return connecting.promise;
  };
  api = new HttpKubeApi({ server: { ...server.apiServer, tls }, clock, userAgent: 'test' });
  const got = fails(api.delete(podKind, name, { notAfterMs: clock.nowMs() + 3000 }), 'Timeout');
  await until('it connects', () => connections > 0);
  clock.advance(3000);
  await got;
  const next = api.get(podKind, name);
  connecting.resolve({});
  (await server.expect('GET /api/v1/namespaces/ns/pods/db')).respond(200, stored);
  await next;
});

test('a request to an unresponsive API server times out, and its connection is not reused', async () => {
  const got = fails(api.get(podKind, name), 'Timeout', /^get Pod ns\/db: no response within 10 s$/);
  const silent = await server.next();
  clock.advance(10_000);
  await got;
  await until('the connection ended', () => silent.closed);
});

test('a response that stalls halfway times out', async () => {
  const got = fails(api.get(podKind, name), 'Timeout');
  const half = await server.next();
  half.write('{"metadata":');
  await until('the deadline runs', () => clock.delaysMs.length === 1);
  clock.advance(10_000);
  await got;
});

test('a dropped connection, a partial response, invalid JSON and an unexpected object map to error codes', async () => {
  const cut = fails(api.get(podKind, name), 'Unreachable', /^get Pod ns\/db: no response from the API server: /);
  (await server.next()).cut();
  await cut;
  const half = fails(api.get(podKind, name), 'Unreachable');
  const response = await server.next();
  response.write('{"metadata":');
  response.cut();
  await half;
  const noJson = fails(api.get(podKind, name), 'ServerError', /not JSON: <html>/);
  (await server.next()).respond(200, '<html>');
  await noJson;
  const strange = fails(api.get(podKind, name), 'ServerError', /not a Pod/);
  (await server.next()).respond(200, {});
  await strange;
});

test('every error status has a code and reports whether a write may have taken effect', async () => {
  const cases: [number, string, KubeErrorCode, boolean][] = [
    [400, 'BadRequest', 'BadRequest', false],
    [401, 'Unauthorized', 'Unauthorized', false],
    [403, 'Forbidden', 'Forbidden', false],
    [409, 'AlreadyExists', 'AlreadyExists', false],
    [409, 'Conflict', 'Conflict', false],
    [422, 'Invalid', 'Invalid', false],
    [500, 'InternalError', 'ServerError', true],
    [503, 'ServiceUnavailable', 'ServerError', true],
  ];
  for (const [code, reason, expected, mayHaveHappened] of cases) {
    const created = api.create(podKind, { metadata: name });
    const causes = [{ reason: 'FieldValueInvalid', message: 'must be odd', field: 'spec.replicas' }];
    const refused = assert.rejects(created, (error) => {
      assert.ok(isKubeError(error, expected), String(error));
      assert.equal(error.mayHaveHappened, mayHaveHappened);
      assert.deepEqual(error.causes, causes);
      return true;
    });
    const count = code === 401 ? 2 : 1;
    for (let tries = 0; tries < count; tries += 1) {
      (await server.expect('POST /api/v1/namespaces/ns/pods')).respond(code, status(code, reason, 'no', { causes }));
    }
    await refused;
  }
});

test('a rejected token is reread once', async () => {
  const asked: boolean[] = [];
  await api.close();
  const credentials = (refresh: boolean) => {
    asked.push(refresh);
    return Promise.resolve({ authorization: refresh ? 'Bearer new' : 'Bearer old' });
  };
  api = new HttpKubeApi({ server: { ...server.apiServer, credentials }, clock, userAgent: 'test' });
  const got = api.get(podKind, name);
  (await server.next()).respond(401, status(401, 'Unauthorized', 'Unauthorized'));
  const second = await server.next();
  assert.equal(second.headers.authorization, 'Bearer new');
  second.respond(200, stored);
  await got;
  assert.deepEqual(asked, [false, true]);
});

test('a watch delivers events and bookmarks, fails with the code of an ERROR event, and frees its connection', async () => {
  const signal = new AbortController().signal;
  const events = api.watch(podKind, {}, { resourceVersion: '7', timeoutSeconds: 30, signal });
  const first = events.next();
  const request = await server.expect('GET /api/v1/pods');
  assert.deepEqual(Object.fromEntries(request.query), {
    watch: 'true',
    allowWatchBookmarks: 'true',
    resourceVersion: '7',
    timeoutSeconds: '30',
  });
  request.event('ADDED', stored);
  assert.deepEqual((await first).value, { type: 'ADDED', object: stored });
  request.event('BOOKMARK', { metadata: { resourceVersion: '9' } });
  assert.deepEqual((await events.next()).value, { type: 'BOOKMARK', resourceVersion: '9' });
  request.event('ERROR', status(410, 'Expired', 'too old resource version'));
  await fails(events.next(), 'Gone');
  await until('the connection ended', () => request.closed);
});

test('a watch frees its connection when the reader stops', async () => {
  const signal = new AbortController().signal;
  const reading = (async () => {
    for await (const event of api.watch(podKind, {}, { resourceVersion: '7', timeoutSeconds: 30, signal }))
      return event;
    return null;
  })();
  const request = await server.next();
  request.event('ADDED', stored);
  assert.equal((await reading)?.type, 'ADDED');
  await until('the connection ended', () => request.closed);
});

test("a request keeps the server's path prefix and port, and repeated headers stay separate", async () => {
  await api.close();
  const credentials = async () => ({ 'impersonate-group': ['dev', 'ops'] });
  const url = `${server.apiServer.url}/k8s/c1`;
  api = new HttpKubeApi({ server: { ...server.apiServer, url, credentials }, clock, userAgent: 'test' });
  const got = api.get(podKind, name);
  const request = await server.expect('GET /k8s/c1/api/v1/namespaces/ns/pods/db');
  assert.equal(request.headers.host, `127.0.0.1:${server.port}`);
  assert.deepEqual(request.headersDistinct['impersonate-group'], ['dev', 'ops']);
  request.respond(200, stored);
  await got;
});

test('neither a name nor a redirect sends a request to another path', async () => {
  for (const dots of ['.', '..']) await fails(api.delete(podKind, { ...name, name: dots }), 'BadRequest');
  const redirected = fails(api.delete(podKind, name), 'Unreachable', /unexpected redirect to .*login$/);
  (await server.next()).respond(302, '', { location: `${server.apiServer.url}/login` });
  await redirected;
  assert.equal(server.log.length, 1);
});

test('the deadline and the signal also end the wait for credentials', async () => {
  await api.close();
  const credentials = () => new Promise<never>(() => {});
  api = new HttpKubeApi({ server: { ...server.apiServer, credentials }, clock, userAgent: 'test' });
  await fails(api.get(podKind, name, { signal: AbortSignal.abort() }), 'Aborted');
  const got = fails(api.get(podKind, name), 'Timeout');
  clock.advance(10_000);
  await got;
});

test('the observer sees responses, failures and throttling, but no request that was not admitted', async () => {
  await api.close();
  const seen: string[] = [];
  const record = (...values: unknown[]) => void seen.push(values.join(' '));
  const observer = { requestEnded: record, throttled: record };
  api = new HttpKubeApi({ server: server.apiServer, clock, userAgent: 'test', observer });
  const got = fails(api.get(podKind, name), 'Unreachable');
  const request = await server.next();
  clock.advance(5);
  request.respond(429, 'too many', { 'retry-after': '3' });
  await until('it waits', () => clock.delaysMs.includes(3000));
  await fails(api.get(podKind, name, { deadlineMs: 1 }), 'TooManyRequests');
  clock.advance(3000);
  (await server.next()).cut();
  await got;
  assert.deepEqual(seen, ['get Pod 429 5', '3000', 'get Pod Unreachable 0']);
});
