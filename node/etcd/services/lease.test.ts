import assert from 'node:assert/strict';
import test from 'node:test';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { enableAuth } from '../testing/enable-auth.ts';
import type { Message } from '../testing/grpc-client.ts';
import { startTestEtcd, type TestEtcd } from '../testing/start-test-etcd.ts';

const grant = ({ call }: TestEtcd, request: Message): Promise<Message> =>
  call('Lease/LeaseGrant', 'LeaseGrantRequest', request);
const keepAlive = ['etcdserverpb.LeaseKeepAliveRequest', 'etcdserverpb.LeaseKeepAliveResponse'] as const;

test('a lease can be granted, inspected, listed and revoked', async (t) => {
  const etcd = await startTestEtcd(t);
  etcd.member.machine.stopClock();
  const { call } = etcd;
  const granted = await grant(etcd, { ID: 7n, TTL: 60n });
  assert.deepEqual([granted['ID'], granted['TTL'], granted['header'].revision], [7n, 60n, 1n]);
  await call('KV/Put', 'PutRequest', { key: Buffer.from('a'), lease: 7n });
  const found = await call('Lease/LeaseTimeToLive', 'LeaseTimeToLiveRequest', { ID: 7n, keys: true });
  assert.deepEqual([found['TTL'], found['grantedTTL'], found['keys'].map(String)], [60n, 60n, ['a']]);
  const named = await call('Lease/LeaseTimeToLive', 'LeaseTimeToLiveRequest', { ID: 7n });
  assert.deepEqual(named['keys'], []);
  assert.deepEqual((await call('Lease/LeaseLeases', 'LeaseLeasesRequest', {}))['leases'], [{ ID: 7n }]);
  const revoked = await call('Lease/LeaseRevoke', 'LeaseRevokeRequest', { ID: 7n });
  assert.equal(revoked['header'].revision, 3n);
  assert.equal((await call('KV/Range', 'RangeRequest', { key: Buffer.from('a') }))['count'], 0n);
});

test('the server chooses a missing lease ID and rejects invalid grants', async (t) => {
  const etcd = await startTestEtcd(t);
  etcd.member.machine.stopClock();
  const { ID } = await grant(etcd, { TTL: -5n });
  assert.ok(ID > 0n);
  await assert.rejects(grant(etcd, { ID, TTL: 10n }), { message: '9 etcdserver: lease already exists' });
  await assert.rejects(grant(etcd, { TTL: 9_000_000_001n }), { message: '11 etcdserver: too large lease TTL' });
  const gone = { message: '5 etcdserver: requested lease not found' };
  await assert.rejects(etcd.call('Lease/LeaseRevoke', 'LeaseRevokeRequest', { ID: 99n }), gone);
  await assert.rejects(etcd.call('Lease/LeaseRevoke', 'LeaseRevokeRequest', { ID: -1n }), gone);
  const unknown = await etcd.call('Lease/LeaseTimeToLive', 'LeaseTimeToLiveRequest', { ID: 99n });
  assert.deepEqual([unknown['ID'], unknown['TTL'], unknown['grantedTTL']], [99n, -1n, 0n]);
});

test('one stream renews many leases, and a missing lease gets a TTL of 0', async (t) => {
  const etcd = await startTestEtcd(t);
  const ids = Array.from({ length: 300 }, (_, n) => BigInt(n + 1));
  for (const ID of ids) await grant(etcd, { ID, TTL: 60n });
  const stream = etcd.client.open('/etcdserverpb.Lease/LeaseKeepAlive', keepAlive);
  for (const ID of ids) stream.send({ ID });
  stream.send({ ID: 1000n });
  stream.end();
  const { code, replies } = await stream.ended;
  assert.equal(code, 0);
  const seconds = new Map(replies.map((reply) => [reply['ID'], reply['TTL']]));
  assert.deepEqual(seconds, new Map([...ids.map((id) => [id, 60n] as const), [1000n, 0n]]));
  assert.equal(replies[0]!['header'].revision, 1n);
});

test('a keep-alive response has the revision from before the renewal, despite concurrent writes', async (t) => {
  const etcd = await startTestEtcd(t);
  await grant(etcd, { ID: 7n, TTL: 60n });
  const renewal = Promise.withResolvers<void>();
  etcd.member.gate = renewal.promise;
  const stream = etcd.client.open('/etcdserverpb.Lease/LeaseKeepAlive', keepAlive);
  stream.send({ ID: 7n });
  await spinUntil(() => etcd.member.calls.some(([name]) => name === 'keepAlive'));
  etcd.member.gate = Promise.resolve();
  await etcd.call('KV/Put', 'PutRequest', { key: Buffer.from('a') });
  renewal.resolve();
  assert.equal((await stream.next())['header'].revision, 1n);
  stream.http2.close();
});

test('a keep-alive stream ends with the error of a failed renewal', async (t) => {
  const etcd = await startTestEtcd(t);
  const stream = etcd.client.open('/etcdserverpb.Lease/LeaseKeepAlive', keepAlive);
  etcd.member.failure = new RequestError('no_leader', 'nobody leads');
  stream.send({ ID: 1n });
  const { code, message } = await stream.ended;
  assert.deepEqual([code, message], [14, 'etcdserver: no leader']);
});

test('a negative lease ID is an unknown lease, also where the permissions of a user are checked', async (t) => {
  const { as, asRoot, tokenOf, faults } = await enableAuth(t);
  await asRoot('UserAdd', 'AuthUserAddRequest', { name: 'app', password: 'secret' });
  const token = await tokenOf('app', 'secret');
  const call = (method: string, fields = {}) =>
    as(token, `Lease/${method}`, `${method}Request`, { ID: -1n, ...fields });
  assert.equal((await call('LeaseKeepAlive')).replies[0]?.['TTL'], 0n);
  assert.equal((await call('LeaseTimeToLive', { keys: true })).replies[0]?.['TTL'], -1n);
  assert.equal((await call('LeaseRevoke')).message, 'etcdserver: requested lease not found');
  assert.deepEqual(faults, []);
});

test('the remaining time is rounded down, and in the HTTP API up', async (t) => {
  const etcd = await startTestEtcd(t);
  etcd.member.machine.stopClock();
  await grant(etcd, { ID: 7n, TTL: 60n });
  etcd.member.machine.aheadMs += 1;
  assert.equal((await etcd.call('Lease/LeaseTimeToLive', 'LeaseTimeToLiveRequest', { ID: 7n }))['TTL'], 59n);
  assert.match(await (await etcd.request('/v1/leases/7')).text(), /"remaining_seconds":60\b/);
});
