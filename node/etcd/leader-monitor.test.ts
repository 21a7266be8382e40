/** Calls that require a leader and arrive during an election or a leadership transfer. */
import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { faultInjectors } from '../server/testing/inject-fault.ts';
import { Code } from './grpc/status.ts';
import { startTestEtcd } from './testing/start-test-etcd.ts';

const key = Buffer.from('k');
const HAS_LEADER = { hasleader: 'true' };
const NO_LEADER = 'etcdserver: no leader';
const reconfiguration = { strictReconfigCheck: true, maxLearners: 1, connectedMs: () => null };

async function watchDuringElection(t: TestContext, options: Parameters<typeof startTestEtcd>[1]) {
  const etcd = await startTestEtcd(t, options);
  const { position } = etcd.member;
  const election = { isRunning: true };
  etcd.member.position = () => ({ ...position(), ...(election.isRunning && { leader: 0 }) });
  const types = ['etcdserverpb.WatchRequest', 'etcdserverpb.WatchResponse'] as const;
  const watch = etcd.client.open('/etcdserverpb.Watch/Watch', types, HAS_LEADER);
  watch.send({ create_request: { key } });
  return { ...etcd, watch, election };
}

test('a watch opens during an election, and ends if no leader emerges', async (t) => {
  const { member, watch } = await watchDuringElection(t, { electionTimeoutMs: 20 });
  assert.equal((await watch.next())['created'], true);
  member.isLeaderLost = true;
  assert.equal((await watch.ended).message, NO_LEADER);
});

test('a unary call of the JSON gateway fails immediately during an election', async (t) => {
  const { post } = await watchDuringElection(t, {});
  const response = await post('/v3/kv/range', { key: 'aw==' }, { 'grpc-metadata-hasleader': 'true' });
  assert.equal(response.status, 503);
});

/** Opens a watch and a keep-alive on `quorate etcd`. A unary call follows them, and is rejected. */
async function openStreamsDuringElection(t: TestContext) {
  const etcd = await watchDuringElection(t, { reconfiguration, electionTimeoutMs: 3_600_000 });
  const open = (service: string, method: string) => {
    const types = [`etcdserverpb.${method}Request`, `etcdserverpb.${method}Response`] as const;
    const call = etcd.client.open(`/etcdserverpb.${service}/${method}`, types, HAS_LEADER);
    call.send({});
    return call;
  };
  const streams = [etcd.watch, open('Lease', 'LeaseKeepAlive')] as const;
  const unary = open('KV', 'Range');
  unary.end();
  assert.equal((await unary.ended).message, NO_LEADER);
  await etcd.call('KV/Put', 'PutRequest', { key });
  return { ...etcd, open, streams, inject: faultInjectors(t.mock, etcd.member.machine.member) };
}

test('quorate etcd sends nothing on a new stream until it has a leader, and then does not hold it again', async (t) => {
  const { streams, election } = await openStreamsDuringElection(t);
  const [watch, keepAlive] = streams;
  assert.deepEqual([watch.replies, keepAlive.replies], [[], []]);
  election.isRunning = false;
  assert.equal((await watch.next())['created'], true);
  await keepAlive.next();
  election.isRunning = true;
  keepAlive.send({ ID: 7 });
  assert.equal(Number((await keepAlive.next())['ID']), 7);
});

for (const [fault, message] of [
  ['noLeader', NO_LEADER],
  ['removed', 'etcdserver: unhealthy cluster'],
] as const) {
  test(`the fault ${fault} ends held and new streams without a response`, async (t) => {
    const { streams, open, inject } = await openStreamsDuringElection(t);
    inject[fault]();
    for (const stream of [...streams, open('Watch', 'Watch')])
      assert.deepEqual(await stream.ended, { code: Code.Unavailable, message, replies: [] });
  });
}

test('a restarted member rejects a keep-alive until it knows a leader, so that the client tries another member', async (t) => {
  const { open, inject } = await openStreamsDuringElection(t);
  inject.catchingUp();
  assert.equal((await open('Lease', 'LeaseKeepAlive').ended).message, NO_LEADER);
});

test('a starting member holds the watch, and monitors it after the start', async (t) => {
  const { promise: started, resolve: start } = Promise.withResolvers<void>();
  const options = { reconfiguration, started, electionTimeoutMs: 20, requestTimeoutMs: 3_600_000 };
  const { member, watch, call } = await watchDuringElection(t, options);
  // This call follows the watch on its connection, and is not held.
  await assert.rejects(call('KV/Unknown', 'PutRequest', {}), /unknown method/);
  start();
  assert.equal((await watch.next())['created'], true);
  member.isLeaderLost = true;
  assert.equal((await watch.ended).message, NO_LEADER);
});

test('a starting member rejects a login through the JSON gateway, so that the client tries another member', async (t) => {
  const { member, post } = await startTestEtcd(t, { reconfiguration, started: new Promise(() => undefined) });
  member.isLeaderLost = true;
  const response = await post('/v3/auth/authenticate', { name: 'root' }, { 'grpc-metadata-hasleader': 'true' });
  assert.partialDeepStrictEqual(await response.json(), { message: NO_LEADER });
});

for (const [service, method] of [
  ['Lease', 'LeaseKeepAlive'],
  ['KV', 'Range'],
] as const) {
  test(`a starting member rejects ${method}, so that the client tries another member`, async (t) => {
    const { member, client } = await startTestEtcd(t, { reconfiguration, started: new Promise(() => undefined) });
    member.isLeaderLost = true;
    const types = [`etcdserverpb.${method}Request`, `etcdserverpb.${method}Response`] as const;
    const call = client.open(`/etcdserverpb.${service}/${method}`, types, HAS_LEADER);
    call.send({});
    call.end();
    assert.equal((await call.ended).message, NO_LEADER);
  });
}

/** The member reports no leader the first `leaderlessCount` times that it is asked. */
async function putDuringElection(t: TestContext, electionTimeoutMs: number, leaderlessCount: number, isOutage = false) {
  const { member, client } = await startTestEtcd(t, { electionTimeoutMs });
  const { position } = member;
  let askedCount = 0;
  member.position = () => ({ ...position(), ...(askedCount++ < leaderlessCount && { leader: 0 }) });
  member.isLeaderLost = isOutage;
  const put = client.open('/etcdserverpb.KV/Put', ['etcdserverpb.PutRequest', 'etcdserverpb.PutResponse'], HAS_LEADER);
  put.send({ key });
  put.end();
  const { code, message } = await put.ended;
  assert.equal(
    member.calls.some(([name]) => name === 'propose'),
    code === Code.Ok,
  );
  return code === Code.Ok ? 'OK' : message;
}

test('a unary gRPC call waits for the next leader', async (t) => {
  assert.equal(await putDuringElection(t, 3_600_000, 5), 'OK');
});

test('a unary gRPC call fails without effect after an election timeout, and does not wait in an outage', async (t) => {
  assert.equal(await putDuringElection(t, 20, Number.POSITIVE_INFINITY), NO_LEADER);
  assert.equal(await putDuringElection(t, 3_600_000, 0, true), NO_LEADER);
});
