// @test {"suite": "integration"}

import assert from 'node:assert/strict';
/** A client that lists a source and its standby, against real members. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { type TestContext, test } from 'node:test';
import { RETRY_AGE_HEADER } from '../client/api/headers.ts';
import { markAsShareable } from '../client/calls/shared-fetch.ts';
import { AuthApi } from '../client/gateway/auth-api.ts';
import { type Client, createClient } from '../client/index.ts';
import { operation } from '../client/keys/transaction.ts';
import { startTestEtcd } from '../node/etcd/testing/start-test-etcd.ts';
import { errorOf, startTestApi } from '../node/http-api/testing/start-test-api.ts';
import { changeAuth, ENABLE, rootUser } from '../node/server/testing/test-users.ts';
import { until } from '../test/harness/until.ts';
import { clusterIdOf } from './clusters/cluster.ts';

const OTHER = '00000000000000c2';
const RETRY = { 'idempotency-key': 'once', [RETRY_AGE_HEADER]: '5' };

/** The standby lags: it has `old` where its source has `new`, and lacks the key `added` and the lease. */
async function startPair(t: TestContext) {
  const [source, standby] = [await startTestApi(t), await startTestApi(t)];
  const admin = createClient({ endpoints: [standby.url] });
  await admin.put('k', 'old');
  await admin.setLimit('k', { keys: 1 });
  await admin.changeReplication({ kind: 'Fence', cluster: await clusterIdOf(admin), successor: OTHER, attempt: 1 });
  await admin.changeReplication({ kind: 'Resume', epoch: 1 });
  const writer = createClient({ endpoints: [source.url] });
  await writer.put('added', 'new');
  await writer.put('k', 'new');
  await writer.grantLease(600, { id: '7' });
  const promote = () => admin.changeReplication({ kind: 'Promote', epoch: 1, revision: 2 });
  return { source, standby, admin, promote, endpoints: [standby.url, source.url] };
}

const READS: Record<string, (client: Client) => Promise<boolean>> = {
  get: async (client) => (await client.get('k'))?.value === 'new',
  'get of a new key': async (client) => (await client.get('added')) !== null,
  'get at a revision': async (client) => (await client.get('k', { revision: 3 }))?.value === 'new',
  count: async (client) => (await client.count()) === 2,
  range: async (client) => (await Array.fromAsync(client.range())).length === 2,
  history: async (client) => (await client.history('k').next()).value?.item.value === 'new',
  txn: async (client) => (await client.txn({ if: [{ key: 'k', value: 'new' }], then: [operation.get('k')] })).succeeded,
  lease: async (client) => (await client.lease('7')).id === '7',
  leases: async (client) => (await client.leases()).length === 1,
  async watch(client) {
    const watch = client.watch({ key: 'k' });
    return (await watch.start().finally(() => watch.close())) === 4;
  },
};

test('only the primary serves a linearizable read or a watch, unless the client allows a standby', async (t) => {
  const { standby, endpoints } = await startPair(t);
  for (const [name, isCurrent] of Object.entries(READS)) {
    assert.ok(await isCurrent(createClient({ endpoints })), name);
    const refusal = { code: 'follower', message: /may be outdated.*allowStandby: true/ };
    await assert.rejects(isCurrent(createClient({ endpoints: [standby.url] })), refusal, name);
  }
  assert.equal((await createClient({ endpoints, allowStandby: true }).get('k'))?.value, 'old');
  assert.equal((await createClient({ endpoints }).get('k', { consistency: 'serializable' }))?.value, 'old');
  assert.equal(await (await standby.request('/v1/kv/k')).text(), 'old');
  assert.ok(!standby.observed.some((request) => request.includes('/v1/status')));
});

test('a standby refuses the reads of a batch too', async (t) => {
  const { standby, endpoints } = await startPair(t);
  const batches: string[] = [];
  const recording: typeof fetch = async (url, init) => {
    const response = await fetch(url, init);
    if (response.ok && response.url.endsWith('/v1/batch')) batches.push(response.url);
    return response;
  };
  const client = createClient({ endpoints, fetch: markAsShareable(recording) });
  await client.get('k', { consistency: 'serializable' });
  const reads = ['get', 'get of a new key', 'txn', 'get', 'txn'].map((name) => READS[name]!(client));
  assert.ok((await Promise.all(reads)).every(Boolean));
  assert.equal(batches[0], `${standby.url}/v1/batch`);
});

test('a command prefers the primary, and reports when it falls back to a standby', async (t) => {
  const { source, standby, endpoints } = await startPair(t);
  const reported: string[] = [];
  const get = async () =>
    (await createClient({ endpoints, onStandbyRead: (endpoint) => reported.push(endpoint) }).get('k'))?.value;
  assert.deepEqual([await get(), reported], ['new', []]);
  await source.server.close(0);
  assert.deepEqual([await get(), reported], ['old', [standby.url]]);
});

test("neither a standby's quota nor its outdated users keep a client from the primary", async (t) => {
  const { standby, endpoints, admin } = await startPair(t);
  await createClient({ endpoints }).put('k2', 'new');
  const auth = { isEnabled: true, revision: 5, tokenKey: 'AA==', users: [], roles: [] };
  await admin.changeReplication({ kind: 'SetUsers', epoch: 1, previous: standby.member.auth().revision, auth });
  await createClient({ endpoints }).put('k3', 'new');
  await createClient({ endpoints }).keepAlive('7');
  assert.equal((await createClient({ endpoints }).get('k'))?.value, 'new');
});

test('a change of users or roles passes a fenced cluster and a standby', async (t) => {
  const [other, primary] = [await startTestEtcd(t), await startTestEtcd(t)];
  const admin = createClient({ endpoints: [other.url] });
  const addRole = (name: string) => new AuthApi({ endpoints: [other.url, primary.url] }).change('role/add', { name });
  await admin.changeReplication({ kind: 'Fence', cluster: await clusterIdOf(admin), successor: OTHER, attempt: 1 });
  await addRole('fenced');
  await admin.changeReplication({ kind: 'Resume', epoch: 1 });
  await addRole('standby');
  const { roles } = await new AuthApi({ endpoints: [primary.url] }).read<{ roles: string[] }>('role/list', {});
  assert.deepEqual(roles, ['fenced', 'standby']);
});

test('a standby refuses a retry without proposing it', async (t) => {
  const { standby } = await startPair(t);
  assert.equal((await errorOf(await standby.put('/v1/kv/k', 'v', RETRY))).code, 'follower');
  assert.notEqual(standby.member.calls.at(-1)?.[0], 'propose');
});

test('a promoted cluster returns the stored response to a retry, and applies no other retry', async (t) => {
  const { standby, admin, promote } = await startPair(t);
  await promote();
  for (let repeats = 0; repeats < 2; repeats++) {
    const { status, code } = await errorOf(await standby.put('/v1/kv/k?prev=true', 'v', RETRY));
    assert.deepEqual([status, code], [409, 'retry_unsafe']);
  }
  assert.equal((await admin.get('k'))?.value, 'old');
  const first = await (await standby.put('/v1/kv/k?prev=true', 'v', { 'idempotency-key': 'once' })).json();
  assert.deepEqual(await (await standby.put('/v1/kv/k?prev=true', 'v', RETRY)).json(), first);
  assert.equal((await admin.get('k'))?.version, 2);

  await changeAuth(standby.member, ...rootUser('root'), ENABLE);
  assert.equal((await errorOf(await standby.put('/v1/kv/k?prev=true', 'v', RETRY))).code, 'unauthenticated');
});

test('a member that learns of a promotion only after a write has arrived does not apply that write', async (t) => {
  const { standby, admin, promote } = await startPair(t);
  const { member } = standby;
  const refusal = member.unavailableError('Primary');
  await promote();
  // The retry is too young to count as doubtful, as if the member had been frozen for an hour since it was sent.
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() + 3_600_000 });
  for (const headers of [{ 'idempotency-key': 'first' }, RETRY]) {
    const outdated = t.mock.method(member, 'unavailableError');
    outdated.mock.mockImplementationOnce(() => refusal);
    assert.equal((await errorOf(await standby.put('/v1/kv/k', 'v', headers))).code, 'not_ready');
    outdated.mock.restore();
  }
  assert.equal((await admin.get('k'))?.version, 1);
  assert.equal((await standby.put('/v1/kv/k', 'v', RETRY)).status, 200);
});

test('after a promotion, a member does not apply a waiting write whose client has given up', async (t) => {
  const { standby, admin, promote } = await startPair(t);
  await promote();
  const socket = connect(standby.port, '127.0.0.1');
  await once(socket, 'connect');
  await until(() => standby.member.admission.requests.size === 0);
  const ended = t.mock.fn();
  standby.member.admission.onRequestEnd(ended);
  // The member runs in this process, so it reads the request only after the connection is closed.
  socket.write('PUT /v1/kv/k HTTP/1.1\r\nHost: m1\r\nIdempotency-Key: abandoned\r\nContent-Length: 1\r\n\r\nv');
  socket.destroy();
  await until(() => ended.mock.callCount() > 0);
  await admin.put('k', 'later');
  assert.equal((await admin.get('k'))?.version, 2);
});

/** Watches `k`, and fences the source. Resolves when only the watch that allows a standby is left there. */
async function fenceDuringWatch(t: TestContext, source: Awaited<ReturnType<typeof startTestApi>>, others: string[]) {
  const admin = createClient({ endpoints: [source.url] });
  const watch = createClient({ endpoints: [source.url, ...others] }).watch({ key: 'k', signal: t.signal });
  const staying = createClient({ endpoints: [source.url], allowStandby: true }).watch({ key: 'k', signal: t.signal });
  await Promise.all([watch.start(), staying.start()]);
  const values: string[] = [];
  void (async () => {
    for await (const { events } of watch) values.push(events[0]!.item.value);
  })();
  await admin.put('k', 'copied');
  await admin.changeReplication({ kind: 'Fence', cluster: await clusterIdOf(admin), successor: OTHER, attempt: 1 });
  await until(() => source.member.watchesOpen === 1);
  return { admin, values };
}

test('an open watch moves from a fenced source to the primary, without a gap', async (t) => {
  const [source, primary] = [await startTestApi(t), await startTestApi(t)];
  const writer = createClient({ endpoints: [primary.url] });
  for (const value of ['copied', 'new']) await writer.put('k', value);
  const { values } = await fenceDuringWatch(t, source, [primary.url]);
  await until(() => values.length === 2);
  assert.deepEqual(values, ['copied', 'new']);
});

test('an open watch survives an aborted switchover', async (t) => {
  const source = await startTestApi(t);
  const { admin, values } = await fenceDuringWatch(t, source, []);
  await until(() => source.observed.filter((request) => request.includes('/v1/watch')).length > 3);
  await admin.changeReplication({ kind: 'Unfence', successor: OTHER, attempt: 1 });
  await admin.put('k', 'new');
  await until(() => values.length === 2);
  assert.deepEqual(values, ['copied', 'new']);
});
