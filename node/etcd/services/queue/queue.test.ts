import assert from 'node:assert/strict';
import test from 'node:test';
import { until } from '../../../../test/harness/until.ts';
import type { GrpcStream, Message } from '../../testing/grpc-client.ts';
import { startTestEtcd, type TestEtcd } from '../../testing/start-test-etcd.ts';

const name = Buffer.from('jobs');

async function lease({ call }: TestEtcd): Promise<bigint> {
  return (await call('Lease/LeaseGrant', 'LeaseGrantRequest', { TTL: 60 }))['ID'] as bigint;
}

function open({ client }: TestEtcd, service: 'lock.Lock' | 'election.Election', method: string): GrpcStream {
  const types = `v3${service.split('.')[0]}pb`;
  const request = method === 'Observe' ? 'Leader' : method;
  return client.open(`/v3${service.replace('.', 'pb.')}/${method}`, [
    `${types}.${request}Request`,
    `${types}.${request}Response`,
  ]);
}

function ask(etcd: TestEtcd, service: 'lock.Lock' | 'election.Election', method: string, request: Message): GrpcStream {
  const stream = open(etcd, service, method);
  stream.send(request);
  stream.end();
  return stream;
}

const keys = async ({ call }: TestEtcd): Promise<string[]> => {
  const range = { key: Buffer.from('jobs/'), range_end: Buffer.from('jobs0') };
  return ((await call('KV/Range', 'RangeRequest', range))['kvs'] as Message[]).map((kv) => String(kv['key']));
};

test('a lock has one holder at a time, in request order', async (t) => {
  const etcd = await startTestEtcd(t);
  const [a, b, c] = [await lease(etcd), await lease(etcd), await lease(etcd)];
  const first = await ask(etcd, 'lock.Lock', 'Lock', { name, lease: a }).next();
  assert.equal(String(first['key']), `jobs/${a.toString(16)}`);
  const second = ask(etcd, 'lock.Lock', 'Lock', { name, lease: b });
  await until(async () => (await keys(etcd)).length === 2);
  const third = ask(etcd, 'lock.Lock', 'Lock', { name, lease: c });
  await until(async () => (await keys(etcd)).length === 3);
  // A repeated request with the holder's lease succeeds.
  assert.deepEqual((await ask(etcd, 'lock.Lock', 'Lock', { name, lease: a }).next())['key'], first['key']);
  assert.deepEqual([second.replies, third.replies], [[], []]);
  await ask(etcd, 'lock.Lock', 'Unlock', { key: first['key'] }).next();
  const held = await second.next();
  assert.ok(held['header'].revision > first['header'].revision);
  assert.deepEqual(third.replies, []);
  await etcd.call('Lease/LeaseRevoke', 'LeaseRevokeRequest', { ID: b });
  await third.next();
});

test('a repeated lock request keeps the value that the holder has stored in its key', async (t) => {
  const etcd = await startTestEtcd(t);
  const request = { name, lease: await lease(etcd) };
  const { key } = await ask(etcd, 'lock.Lock', 'Lock', request).next();
  await etcd.call('KV/Put', 'PutRequest', { key, value: Buffer.from('owner'), lease: request.lease });
  await ask(etcd, 'lock.Lock', 'Lock', request).next();
  assert.equal(String((await etcd.call('KV/Range', 'RangeRequest', { key }))['kvs'][0].value), 'owner');
});

test('a canceled waiter leaves the queue', async (t) => {
  const etcd = await startTestEtcd(t);
  await ask(etcd, 'lock.Lock', 'Lock', { name, lease: await lease(etcd) }).next();
  const waiting = ask(etcd, 'lock.Lock', 'Lock', { name, lease: await lease(etcd) });
  await until(async () => (await keys(etcd)).length === 2);
  waiting.http2.close();
  await until(async () => (await keys(etcd)).length === 1);
  assert.equal(etcd.member.watchesOpen, 0);
});

test('a lock request without a lease gets a new one, and a missing lease is rejected', async (t) => {
  const etcd = await startTestEtcd(t);
  const { key } = await ask(etcd, 'lock.Lock', 'Lock', { name }).next();
  assert.match(String(key), /^jobs\/[1-9a-f][0-9a-f]*$/);
  const outcome = await ask(etcd, 'lock.Lock', 'Lock', { name, lease: 77n }).ended;
  assert.deepEqual([outcome.code, outcome.message], [5, 'etcdserver: requested lease not found']);
});

test('an election supports campaign, leader, proclaim, observe and resign', async (t) => {
  const etcd = await startTestEtcd(t);
  const noOne = await ask(etcd, 'election.Election', 'Leader', { name }).ended;
  assert.deepEqual([noOne.code, noOne.message], [2, 'election: no leader']);
  const observed = ask(etcd, 'election.Election', 'Observe', { name });
  const campaign = (value: string, of: bigint): GrpcStream =>
    ask(etcd, 'election.Election', 'Campaign', { name, lease: of, value: Buffer.from(value) });
  const [a, b] = [await lease(etcd), await lease(etcd)];
  const { leader } = await campaign('a', a).next();
  assert.deepEqual([String(leader.name), leader.lease], ['jobs', a]);
  const seen = async (): Promise<string> => String((await observed.next())['kv'].value);
  assert.equal(await seen(), 'a');
  const other = campaign('b', b);
  await until(async () => (await keys(etcd)).length === 2);
  await ask(etcd, 'election.Election', 'Proclaim', { leader, value: Buffer.from('a2') }).next();
  assert.equal(await seen(), 'a2');
  assert.equal(String((await ask(etcd, 'election.Election', 'Leader', { name }).next())['kv'].value), 'a2');
  assert.deepEqual(other.replies, []);
  await ask(etcd, 'election.Election', 'Resign', { leader }).next();
  await other.next();
  assert.equal(await seen(), 'b');
  const late = await ask(etcd, 'election.Election', 'Proclaim', { leader, value: Buffer.from('x') }).ended;
  assert.deepEqual([late.code, late.message], [2, 'election: not leader']);
  assert.equal((await ask(etcd, 'election.Election', 'Resign', {}).ended).message, '"leader" field must be provided');
  // A repeated campaign with the same lease only updates the value.
  await campaign('b2', b).next();
  assert.equal(await seen(), 'b2');
  observed.http2.close();
  await until(async () => etcd.member.watchesOpen === 0);
});

for (const [service, method, message] of [
  ['lock.Lock', 'Lock', 'mutex: session is expired'],
  ['election.Election', 'Campaign', 'election: not leader'],
] as const) {
  test(`${method} fails as soon as a waiter's lease ends, and succeeds for the next one`, async (t) => {
    const etcd = await startTestEtcd(t);
    const leases = [await lease(etcd), await lease(etcd), await lease(etcd)];
    const calls: GrpcStream[] = [];
    for (const id of leases) {
      calls.push(ask(etcd, service, method, { name, lease: id }));
      await until(async () => (await keys(etcd)).length === calls.length);
    }
    await etcd.call('Lease/LeaseRevoke', 'LeaseRevokeRequest', { ID: leases[1] });
    await until('the expired waiter has failed', () => calls[1]!.http2.closed);
    const expired = await calls[1]!.ended;
    assert.deepEqual([expired.code, expired.message], [2, message]);
    assert.deepEqual(calls[2]!.replies, []);
    await etcd.call('Lease/LeaseRevoke', 'LeaseRevokeRequest', { ID: leases[0] });
    assert.equal((await calls[2]!.ended).code, 0);
    await until(() => etcd.member.watchesOpen === 0);
  });
}

test('a leader key that no candidate can have neither proclaims nor resigns, and an empty key unlocks nothing', async (t) => {
  const etcd = await startTestEtcd(t);
  const key = Buffer.from('jobs/1');
  for (const [leader, message] of [
    [{ key, rev: 0 }, 'election: not leader'],
    [{ key, rev: 2n ** 60n }, 'election: not leader'],
    [{ key, rev: 2, lease: -1 }, 'election: not leader'],
    [{ rev: 2 }, 'etcdserver: key is not provided'],
  ] as const) {
    for (const method of ['Proclaim', 'Resign'])
      assert.equal((await ask(etcd, 'election.Election', method, { leader }).ended).message, message, method);
  }
  assert.equal((await ask(etcd, 'lock.Lock', 'Unlock', {}).ended).message, 'etcdserver: key is not provided');
  assert.deepEqual(await keys(etcd), []);
});

test('a waiter gets the lock if the release is compacted before its watch starts', async (t) => {
  const etcd = await startTestEtcd(t);
  const { key } = await ask(etcd, 'lock.Lock', 'Lock', { name, lease: await lease(etcd) }).next();
  const { watch } = etcd.member;
  t.mock.method(etcd.member, 'watch', async (...args: Parameters<typeof watch>) => {
    await etcd.call('KV/DeleteRange', 'DeleteRangeRequest', { key });
    const { header } = await etcd.call('KV/Put', 'PutRequest', { key: Buffer.from('other') });
    await etcd.call('KV/Compact', 'CompactionRequest', { revision: header.revision, physical: true });
    return watch.apply(etcd.member, args);
  });
  const waiter = await lease(etcd);
  const held = await ask(etcd, 'lock.Lock', 'Lock', { name, lease: waiter }).next();
  assert.equal(String(held['key']), `jobs/${waiter.toString(16)}`);
});
