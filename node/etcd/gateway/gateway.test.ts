import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import test, { type TestContext } from 'node:test';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { until } from '../../../test/harness/until.ts';
import { testClient } from '../../admission/testing/test-admission.ts';
import { Drain } from '../../http-api/server/drain.ts';
import { startTestMember } from '../../http-api/testing/test-member.ts';
import { testMover } from '../../http2/testing/test-mover.ts';
import { etcdSnapshotOf } from '../../migration/snapshot-file/to-etcd.ts';
import { SimpleTokens } from '../../server/auth/user-tokens.ts';
import { createEtcdApi } from '../etcd-api.ts';
import { allMethods } from '../methods.ts';
import { protoRoot } from '../proto/reflected.ts';
import { contextOf, startTestEtcd, testLimits, testPolicies } from '../testing/start-test-etcd.ts';
import { gatewayRoutes } from './routes.ts';

type Json = Record<string, unknown>;

async function start(t: TestContext, limits: Partial<typeof testLimits & typeof testPolicies> = {}) {
  const member = await startTestMember(t);
  const drain = new Drain();
  const faults: object[] = [];
  const observed: string[] = [];
  const log = (_level: string, _event: string, fields: object) => void faults.push(fields);
  const options = {
    member,
    mover: testMover(),
    faults: () => drain.faults(member.faults()),
    limits: { ...testLimits, ...limits },
    policies: { ...testPolicies, ...limits },
    version: '3.7.4',
    peerScheme: 'http',
    etcdSnapshotOf,
    adminCredentialsOf: async () => ({ hasToken: false, check: () => false }),
    tokens: new SimpleTokens(),
    log,
    observe: (path: string, code: string) => void observed.push(`${path} ${code}`),
  } as const;
  const { gateway } = createEtcdApi(options, ({ origin }) => {
    if (origin !== undefined) throw new RequestError('permission_denied', 'of another origin');
  });
  const server = createServer((request, response) => {
    if (!gateway.serve(request, response)) response.writeHead(418).end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => {
    gateway.endStreams();
    server.closeAllConnections();
    server.close();
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const post = (path: string, body: unknown, headers: Record<string, string> = {}): Promise<Response> =>
    fetch(url + path, { method: 'POST', body: typeof body === 'string' ? body : JSON.stringify(body), headers });
  const json = async (path: string, body: unknown): Promise<Json> => (await (await post(path, body)).json()) as Json;
  return { member, drain, gateway, url, post, json, faults, observed };
}

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const header = (revision: string): Json => ({ cluster_id: '193', member_id: '1', revision, raft_term: '2' });

test('double slashes are redirected for the gateway and /version, but not in keys of the HTTP API', async (t) => {
  const { url } = await start(t);
  const locationOf = async (path: string) => (await fetch(url + path, { redirect: 'manual' })).headers.get('location');
  assert.equal(await locationOf('//v3/kv//range?a=//'), '/v3/kv/range?a=//');
  assert.equal(await locationOf('//version'), '/version');
  assert.equal(await locationOf('/v1/kv//version'), null);
});

test('put and range use base64 and string integers, omit zeros, and accept both field name styles', async (t) => {
  const { json } = await start(t);
  assert.deepEqual(await json('/v3/kv/put', { key: base64('a'), value: base64('1'), unknown: [1] }), {
    header: header('2'),
  });
  const item = { key: base64('a'), value: base64('1'), create_revision: '2', mod_revision: '2', version: '1' };
  const reply = { header: header('2'), kvs: [item], count: '1' };
  assert.deepEqual(await json('/v3/kv/range', { key: base64('a') }), reply);
  assert.deepEqual(await json('/v3beta/kv/range', { key: base64('a'), rangeEnd: base64('b'), limit: '5' }), reply);
  assert.deepEqual(await json('/v3/kv/range', { key: base64('b'), sort_order: 'DESCEND', sort_target: 3 }), {
    header: header('2'),
  });
});

test('a transaction accepts its compares and operations by name', async (t) => {
  const { json } = await start(t);
  const txn = {
    compare: [{ key: base64('a'), target: 'CREATE', result: 'EQUAL', create_revision: '0' }],
    success: [{ request_put: { key: base64('a'), value: base64('1') } }],
    failure: [{ requestRange: { key: base64('a') } }],
  };
  assert.deepEqual(await json('/v3/kv/txn', txn), {
    header: header('2'),
    succeeded: true,
    responses: [{ response_put: { header: { revision: '2' } } }],
  });
  const second = await json('/v3/kv/txn', txn);
  assert.equal(second['succeeded'], undefined);
  assert.equal((second['responses'] as { response_range: Json }[])[0]?.response_range['count'], '1');
});

test('a watch streams lines and stays open after the request ends, but a keep-alive ends', async (t) => {
  const { post, json, gateway, member } = await start(t);
  const response = await post('/v3/watch', { create_request: { key: base64('w') } });
  assert.equal(response.headers.get('cache-control'), 'no-transform', 'a proxy that compresses delays lines');
  const lines = linesOf(response);
  assert.deepEqual(await lines(), { result: { header: header('1'), created: true } });
  await json('/v3/kv/put', { key: base64('w'), value: base64('1') });
  const events = ((await lines()) as { result: { events: { kv: Json }[] } }).result.events;
  assert.equal(events[0]?.kv['value'], base64('1'));
  gateway.endStreams();
  const stopped = { message: 'etcdserver: server stopped', details: [] };
  const former = { grpc_code: 14, http_code: 503, http_status: 'Service Unavailable' };
  assert.deepEqual(await lines(), { error: { code: 14, ...stopped, ...former } });
  await spinUntil(() => member.watchesOpen === 0);
  const { ID } = await json('/v3/lease/grant', { TTL: 60 });
  const kept = await post('/v3/lease/keepalive', { ID });
  assert.equal(((await kept.json()) as { result: Json }).result['TTL'], '60');
});

test('without a leader, hasleader rejects new calls immediately and eventually ends open streams', async (t) => {
  const { member, post } = await start(t, { electionTimeoutMs: 20 });
  const wanting = { 'grpc-metadata-hasleader': 'true' };
  const watch = await post('/v3/watch', { create_request: { key: 'YQ==' } }, wanting);
  member.isLeaderLost = true;
  const read = { key: 'YQ==', serializable: true };
  const refused = await post('/v3/kv/range', read, wanting);
  assert.deepEqual([refused.status, ((await refused.json()) as Json)['message']], [503, 'etcdserver: no leader']);
  const refusedStream = await post('/v3/watch', { create_request: { key: 'YQ==' } }, wanting);
  assert.equal(refusedStream.status, 503);
  assert.partialDeepStrictEqual(await refusedStream.json(), { error: { code: 14, message: 'etcdserver: no leader' } });
  assert.equal((await post('/v3/kv/range', read)).status, 200);
  assert.match(await watch.text(), /"created":true.*\n\{"error":.*etcdserver: no leader/);
});

test('a lease ID above 2^53 can be sent as a number', async (t) => {
  const { post } = await start(t);
  const id = '4743856030204780040';
  await post('/v3/lease/grant', { ID: id, TTL: 60 });
  const reply = await post('/v3/lease/timetolive', `{"ID":${id}}`);
  assert.deepEqual([reply.status, ((await reply.json()) as Json)['ID']], [200, id]);
  const text = await post('/v3/auth/user/add', `{"name":${id}}`);
  assert.equal(text.status, 400);
});

test('errors have the gRPC code, an HTTP status, and the fields of etcd 3.5 and 3.6', async (t) => {
  const { post, json, url, member, observed } = await start(t);
  const failure = async (path: string, body: unknown, headers = {}): Promise<[number, unknown, unknown]> => {
    const response = await post(path, body, headers);
    const { code, message, error } = (await response.json()) as Json;
    assert.equal(error, message);
    return [response.status, code, message];
  };
  assert.deepEqual(await failure('/v3/kv/range', {}), [400, 3, 'etcdserver: key is not provided']);
  assert.deepEqual(await failure('/v3/lease/revoke', { ID: 7 }), [404, 5, 'etcdserver: requested lease not found']);
  assert.equal((await failure('/v3/kv/range', '{'))[0], 400);
  assert.equal((await failure('/v3/kv/range', { key: 1 }))[0], 400);
  assert.equal((await failure('/v3/kv/range', { key: base64('a'), sort_order: 'UP' }))[0], 400);
  const someKey = { key: base64('a') };
  assert.deepEqual(await failure('/v3/kv/range', someKey, { 'grpc-timeout': 'soon' }), [
    400,
    3,
    'malformed grpc-timeout',
  ]);
  assert.equal((await failure('/v3/nothing', {}))[0], 404);
  assert.equal((await fetch(`${url}/v3/kv/range`)).status, 405);
  assert.equal((await failure('/v3/kv/put', { key: base64('a') }, { origin: 'http://evil' }))[0], 403);
  member.failure = new RequestError('no_leader', 'none');
  assert.deepEqual(await failure('/v3/kv/range', { key: base64('a') }), [503, 14, 'etcdserver: no leader']);
  member.failure = null;
  const large = { key: base64('a'), value: Buffer.alloc(testLimits.maxRequestBytes + 1).toString('base64') };
  assert.deepEqual((await failure('/v3/kv/put', large)).slice(0, 2), [400, 3]);
  assert.equal((await json('/v3/maintenance/status', {}))['version'], '3.7.4');
  assert.deepEqual(observed, [
    '/etcdserverpb.KV/Range InvalidArgument',
    '/etcdserverpb.Lease/LeaseRevoke NotFound',
    ...Array.from({ length: 3 }, () => '/etcdserverpb.KV/Range InvalidArgument'),
    '/etcdserverpb.KV/Put PermissionDenied',
    '/etcdserverpb.KV/Range Unavailable',
    '/etcdserverpb.KV/Put InvalidArgument',
    '/etcdserverpb.Maintenance/Status OK',
  ]);
});

test('invalid UTF-8 is rejected, because replacing it could make a different password match', async (t) => {
  const { url } = await start(t);
  const add = (body: Buffer): Promise<Response> =>
    fetch(`${url}/v3/auth/user/add`, { method: 'POST', body: new Uint8Array(body) });
  const latin1 = await add(Buffer.from('{"name":"zoe","password":"gr\u00fcn"}', 'latin1'));
  assert.equal(latin1.status, 400);
  assert.match(await latin1.text(), /the request body is not UTF-8/);
  const half = await add(Buffer.from('{"name":"zoe\\ud800"}'));
  assert.match(await half.text(), /name must be a string/);
  const marked = await add(Buffer.from('\ufeff{"name":"zoe","password":"gr\u00fcn"}'));
  assert.equal(marked.status, 200);
});

test('every gateway path has a method and message types', async (t) => {
  const member = await startTestMember(t);
  const methods = allMethods(contextOf(member));
  for (const [path, { method, request, response }] of gatewayRoutes) {
    assert.ok(method in methods, path);
    for (const type of [request, response]) assert.ok(protoRoot().lookupType(type), path);
  }
  const mapped = new Set([...gatewayRoutes.values()].map(({ method }) => method));
  const unmapped = Object.keys(methods).filter((method) => !mapped.has(method) && !method.startsWith('/grpc.'));
  assert.deepEqual(unmapped, ['/etcdserverpb.KV/RangeStream']);
});

test('a token issued by the gateway is accepted by the gateway', async (t) => {
  const { json, post } = await start(t);
  await json('/v3/auth/user/add', { name: 'root', password: 'p' });
  await json('/v3/auth/role/add', { name: 'root' });
  await json('/v3/auth/user/grant', { user: 'root', role: 'root' });
  await json('/v3/auth/enable', {});
  const put = { key: base64('a') };
  assert.equal((await post('/v3/kv/put', put)).status, 400);
  const token = String((await json('/v3/auth/authenticate', { name: 'root', password: 'p' }))['token']);
  for (const authorization of [token, `Bearer ${token}`]) {
    assert.equal((await post('/v3/kv/put', put, { authorization })).status, 200);
  }
  assert.equal((await post('/v3/kv/put', put, { authorization: `${token}x` })).status, 401);
});

test('/health follows readiness, and other paths are passed on', async (t) => {
  const { url, member, drain } = await start(t);
  const takeBack = drain.begin();
  const leaving = await fetch(`${url}/health`);
  assert.deepEqual(
    [leaving.status, await leaving.json()],
    [503, { health: 'false', reason: 'this member is shutting down' }],
  );
  takeBack();
  const ready = await fetch(`${url}/health`);
  assert.deepEqual([ready.status, await ready.json()], [200, { health: 'true', reason: '' }]);
  member.readinessResponse = { ready: false, checks: [{ name: 'leader', ok: false, message: 'no leader' }] };
  const not = await fetch(`${url}/health`);
  assert.deepEqual([not.status, await not.json()], [503, { health: 'false', reason: 'no leader' }]);
  assert.equal((await fetch(`${url}/health?serializable=true`)).status, 200);
  assert.equal((await fetch(`${url}/v1/status`)).status, 418);
  member.readinessResponse = { ready: false, checks: [{ name: 'caught_up', ok: false }] };
  assert.equal((await fetch(`${url}/health?serializable=true`)).status, 200);
  member.readinessResponse = { ready: false, checks: [{ name: 'same_keys', ok: false }] };
  assert.equal((await fetch(`${url}/health?serializable=true`)).status, 503);
  assert.equal((await fetch(`${url}/health?exclude=NOSPACE&exclude=CORRUPT`)).status, 200);
});

test('without the gateway, only the monitoring endpoints are served over HTTP', async (t) => {
  const { url, post } = await start(t, { grpcGateway: false });
  assert.equal((await post('/v3/kv/put', { key: base64('a') })).status, 404);
  const statusOf = async (path: string): Promise<number> => (await fetch(url + path)).status;
  for (const path of ['/v1/kv/a', '/ui', '/', '/metrics/v1/kv/a']) assert.equal(await statusOf(path), 404, path);
  for (const path of ['/metrics', '/version', '/livez', '/readyz?verbose'])
    assert.equal(await statusOf(path), 418, path);
  assert.equal(await statusOf('/health?serializable=true'), 200);
});

function linesOf(response: Response): () => Promise<unknown> {
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  let text = '';
  return async () => {
    for (let end = text.indexOf('\n'); ; end = text.indexOf('\n')) {
      if (end >= 0) {
        const document = JSON.parse(text.slice(0, end)) as unknown;
        text = text.slice(end + 1);
        return document;
      }
      const { value, done } = await reader.read();
      if (done) throw new Error('the stream has ended');
      text += value;
    }
  };
}

test('a stalled body that gives way to other requests is not logged as an internal error', async (t) => {
  const { port, member, faults, calls } = await startTestEtcd(t);
  const { memory } = member.admission;
  const socket = connect(port, '127.0.0.1').on('error', () => {});
  t.after(() => socket.destroy());
  socket.write(`POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nContent-Length: 2000000\r\n\r\n${' '.repeat(1_000_000)}`);
  await until(() => memory.usedBytes >= 1_000_000);
  member.machine.aheadMs = 60_000;
  memory.reserve(testClient(member.admission), 'request').tryAdd(memory.limitBytes);
  await until(() => calls.length > 0);
  assert.deepEqual([calls, faults], [['/etcdserverpb.KV/Put Canceled'], []]);
});

test('a unary call parses only its first document, and a stream serves those before an invalid one', async (t) => {
  const { url } = await startTestEtcd(t);
  const post = (path: string, body: string) => fetch(`${url}/v3/${path}`, { method: 'POST', body });
  assert.equal((await post('lease/grant', '{"ID":7,"TTL":600} {')).status, 200);
  assert.equal((await post('lease/keepalive', '{')).status, 400);
  const lines = (await (await post('lease/keepalive', '{"ID":7} {')).text()).trim().split('\n');
  assert.deepEqual(
    lines.map((line) => Object.keys(JSON.parse(line))),
    [['result'], ['error']],
  );
});

for (const framing of ['Content-Length', 'chunks']) {
  test(`a connection serves the next request after an oversized body with ${framing}`, async (t) => {
    const { url } = await start(t, { maxRequestBytes: 1024 });
    const socket = connect(Number(new URL(url).port), '127.0.0.1');
    const head = 'POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\n';
    const body = JSON.stringify({ key: base64('a'), value: 'A'.repeat(1 << 20) });
    socket.write(
      framing === 'chunks'
        ? `${head}Transfer-Encoding: chunked\r\n\r\n${body.length.toString(16)}\r\n${body}\r\n0\r\n\r\n`
        : `${head}Content-Length: ${body.length}\r\n\r\n${body}`,
    );
    socket.write(`${head}Connection: close\r\nContent-Length: 14\r\n\r\n{"key":"YQ=="}`);
    const responses = (await socket.toArray()).join('');
    assert.deepEqual(responses.match(/(?<=HTTP\/1.1 )\d+/g), ['400', '200']);
  });
}
