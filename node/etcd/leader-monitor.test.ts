/** Calls that require a leader and arrive during an election or a leadership transfer. */
import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { Code } from './grpc/status.ts';
import { startTestEtcd } from './testing/start-test-etcd.ts';

const key = Buffer.from('k');
const HAS_LEADER = { hasleader: 'true' };
const NO_LEADER = 'etcdserver: no leader';

async function watchDuringElection(t: TestContext, options: Parameters<typeof startTestEtcd>[1]) {
  const etcd = await startTestEtcd(t, options);
  const { position } = etcd.member;
  etcd.member.position = () => ({ ...position(), leader: 0 });
  const types = ['etcdserverpb.WatchRequest', 'etcdserverpb.WatchResponse'] as const;
  const watch = etcd.client.open('/etcdserverpb.Watch/Watch', types, HAS_LEADER);
  watch.send({ create_request: { key } });
  return { ...etcd, watch };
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

test('quorate etcd rejects the watch, as etcd does', async (t) => {
  const reconfiguration = { strictReconfigCheck: true, maxLearners: 1, connectedMs: () => null };
  const { watch } = await watchDuringElection(t, { reconfiguration });
  assert.equal((await watch.ended).message, NO_LEADER);
});

test('a starting member holds the watch, and monitors it after the start', async (t) => {
  const reconfiguration = { strictReconfigCheck: true, maxLearners: 1, connectedMs: () => null };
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
  const reconfiguration = { strictReconfigCheck: true, maxLearners: 1, connectedMs: () => null };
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
    const reconfiguration = { strictReconfigCheck: true, maxLearners: 1, connectedMs: () => null };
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
