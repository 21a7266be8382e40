/** What the clients of both APIs see when a member moves them. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import test, { type TestContext } from 'node:test';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { until } from '../../test/harness/until.ts';
import { testMover } from '../http2/testing/test-mover.ts';
import type { FaultKind } from '../server/health/policy.ts';
import { faultInjectors } from '../server/testing/inject-fault.ts';
import { Code } from './grpc/status.ts';
import type { GrpcStream, Message } from './testing/grpc-client.ts';
import { startTestEtcd } from './testing/start-test-etcd.ts';

const key = Buffer.from('k');

async function start(t: TestContext) {
  const clock = new ManualClock();
  let cause: FaultKind | null = null;
  const etcd = await startTestEtcd(t, {}, { mover: testMover({ clock, cause: () => cause }) });
  const open = (path: string, message: Message, metadata = {}): GrpcStream => {
    const type = `etcdserverpb.${path.split('/')[1]}`;
    const stream = etcd.client.open(`/etcdserverpb.${path}`, [`${type}Request`, `${type}Response`], metadata);
    stream.send(message);
    return stream;
  };
  const watch = async (metadata = {}): Promise<GrpcStream> => {
    const stream = open('Watch/Watch', { create_request: { key } }, metadata);
    await stream.next();
    return stream;
  };
  const moveUntil = (next: FaultKind, isDone: () => boolean): Promise<unknown> => {
    cause = next;
    return until('the clients have moved', () => {
      clock.advance(1000);
      return isDone();
    });
  };
  return { ...etcd, clock, open, watch, moveUntil };
}

async function assertStopped(stream: GrpcStream): Promise<void> {
  const { code, message } = await stream.ended;
  assert.deepEqual([code, message], [Code.Unavailable, 'etcdserver: server stopped']);
}

test('watches and keep-alives end after GOAWAY, while writes and snapshots finish', async (t) => {
  const { client, member, open, watch, moveUntil, faults } = await start(t);
  const keepAlive = open('Lease/LeaseKeepAlive', { ID: 1 });
  await keepAlive.next();
  const streams = [keepAlive, await watch()];
  const httpWatch = client.session.request({ ':path': '/v1/watch?prefix=' }).resume();
  await once(httpWatch, 'response');
  const gate = Promise.withResolvers<void>();
  member.gate = gate.promise;
  const { openSnapshot } = member;
  member.openSnapshot = () => gate.promise.then(() => openSnapshot());
  const others = [open('Maintenance/Snapshot', {}), open('KV/Put', { key })];
  for (const other of others) other.end();
  await until(() => member.calls.some(([name]) => name === 'propose'));
  const isOver = () => [httpWatch, ...streams.map(({ http2 }) => http2)].map(({ closed }) => closed);
  const atGoAway = Promise.withResolvers<boolean[]>();
  client.session.once('goaway', () => atGoAway.resolve(isOver()));

  await moveUntil('Draining', () => isOver().every(Boolean));
  assert.deepEqual(await atGoAway.promise, [false, false, false]);
  for (const stream of streams) await assertStopped(stream);
  gate.resolve();
  for (const other of others) assert.equal((await other.ended).code, Code.Ok);
  await until(() => member.watchesOpen === 0);
  assert.deepEqual(faults, []);
});

test('a member that is cut off leaves the watches of unknown clients open, until it is removed', async (t) => {
  const { put, watch, moveUntil } = await start(t);
  const plain = await watch();
  const resumable = [await watch({ 'client-api-version': '3.6' }), await watch({ hasleader: 'true' })];
  await moveUntil('LeaderUnreachable', () => resumable.every(({ http2 }) => http2.closed));
  for (const stream of resumable) await assertStopped(stream);
  await put('/v1/kv/k', 'v');
  assert.equal((await plain.next())['events'].length, 1);
  await moveUntil('Removed', () => plain.http2.closed);
  await assertStopped(plain);
});

test('without a leader, connections stay and serve serializable reads until a quorum is reported', async (t) => {
  const { client, clock, call, post, moveUntil } = await start(t);
  const range = { key: 'aw==', serializable: true };
  const connectionHeaders = async () =>
    [await post('/v3/kv/range', range), await post('/v1/txn', {})].map(({ headers }) => headers.get('connection'));
  await call('KV/Put', 'PutRequest', { key });
  await moveUntil('NoLeader', () => true);
  clock.advance(60_000);
  assert.equal((await call('KV/Range', 'RangeRequest', { key, serializable: true }))['kvs'].length, 1);
  assert.equal(client.session.closed, false);
  assert.deepEqual(await connectionHeaders(), ['keep-alive', 'keep-alive']);

  assert.equal((await post('/v1/quorum-elsewhere', {})).status, 200);
  clock.advance(100);
  await once(client.session, 'goaway');
  assert.deepEqual(await connectionHeaders(), ['close', 'close']);
});

for (const [method, path, body, ending] of [
  ['GET', '/v1/watch?prefix=', '', /event: progress/],
  ['POST', '/v3/watch', '{"create_request":{"key":"aw=="}}', /etcdserver: server stopped/],
] as const) {
  test(`over HTTP/1.1, ${path} ends together with its connection`, async (t) => {
    const { url, moveUntil } = await start(t);
    const agent = new Agent({ keepAlive: true });
    t.after(() => agent.destroy());
    const [response] = (await once(request(url + path, { method, agent }).end(body), 'response')) as [IncomingMessage];
    const { socket } = response;
    const received = text(response);
    await moveUntil('Draining', () => socket.destroyed);
    assert.match(await received, ending);
  });
}

test('a waiting lock call outlasts a drain, but ends on a member that is cut off, and keeps its entry', async (t) => {
  const { client, call, post, watch, moveUntil, member } = await start(t);
  const types = ['v3lockpb.LockRequest', 'v3lockpb.LockResponse'] as const;
  const lock = (lease: number) => client.outcome('/v3lockpb.Lock/Lock', types, { name: key, lease });
  for (const ID of [1, 2, 3, 4]) await call('Lease/LeaseGrant', 'LeaseGrantRequest', { ID, TTL: 600 });
  await lock(1);
  const next = lock(2);
  await until(() => member.watchesOpen === 2);
  const [overGrpc, overJson] = [lock(3), post('/v3/lock/lock', { name: 'aw==', lease: 4 })];
  await until(() => member.watchesOpen === 6);
  const { http2 } = await watch();

  await moveUntil('Draining', () => http2.closed);
  await post('/v3/lease/revoke', { ID: 1 });
  assert.equal((await next).code, Code.Ok);

  await moveUntil('LeaderUnreachable', () => member.watchesOpen === 0);
  assert.deepEqual(await overGrpc, { code: Code.Unavailable, message: 'etcdserver: server stopped', replies: [] });
  assert.match(await (await overJson).text(), /etcdserver: server stopped/);
  const queue = await post('/v3/kv/range', { key: btoa('k/'), range_end: btoa('k0') });
  assert.equal(((await queue.json()) as Message)['count'], '3');
});

test('a lock call that a stall ends closes its HTTP/1.1 connection, so that the retry can reach another member', async (t) => {
  const { post, moveUntil, member } = await start(t);
  for (const ID of [1, 2]) await post('/v3/lease/grant', { ID, TTL: 600 });
  await post('/v3/lock/lock', { name: 'aw==', lease: 1 });
  const waiting = post('/v3/lock/lock', { name: 'aw==', lease: 2 });
  await until(() => member.watchesOpen === 2);
  faultInjectors(t.mock, member.machine.member).noProgress();
  await moveUntil('NoProgress', () => member.watchesOpen === 0);
  const { status, headers } = await waiting;
  assert.deepEqual([status, headers.get('connection')], [503, 'close']);
});
