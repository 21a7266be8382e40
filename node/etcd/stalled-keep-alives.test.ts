/** A lock waiter renews its lease through a stalled member of `quorate etcd`, which moves no clients. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { until } from '../../test/harness/until.ts';
import { faultInjectors } from '../server/testing/inject-fault.ts';
import { Code } from './grpc/status.ts';
import type { GrpcStream, Message } from './testing/grpc-client.ts';
import { startTestEtcd } from './testing/start-test-etcd.ts';

const [HOLDER, WAITER, LAST] = [1, 2, 3];
const TTL_SECONDS = 5;
const NO_LEADER = 'etcdserver: no leader';
const key = Buffer.from('k');

async function queueOnStalledMember(t: TestContext, fault: 'noProgress' | 'storageStalled') {
  const reconfiguration = { strictReconfigCheck: true, maxLearners: null, connectedMs: () => null };
  const { member, client, call } = await startTestEtcd(t, { reconfiguration, electionTimeoutMs: 20 });
  member.machine.stopClock();
  const open = (path: string, message: Message): GrpcStream => {
    const type = `etcdserverpb.${path.split('/')[1]}`;
    const stream = client.open(`/etcdserverpb.${path}`, [`${type}Request`, `${type}Response`], { hasleader: 'true' });
    stream.send(message);
    return stream;
  };
  const lock = async (lease: number, TTL: number) => {
    await call('Lease/LeaseGrant', 'LeaseGrantRequest', { ID: lease, TTL });
    return client.outcome('/v3lockpb.Lock/Lock', ['v3lockpb.LockRequest', 'v3lockpb.LockResponse'], {
      name: key,
      lease,
    });
  };
  await lock(HOLDER, 3600);
  const waiter = lock(WAITER, TTL_SECONDS);
  await until('the first waiter', () => member.watchesOpen === 2);
  const last = lock(LAST, 3600);
  await until('the second waiter', () => member.watchesOpen === 4);
  const openKeepAlive = () => open('Lease/LeaseKeepAlive', { ID: WAITER });
  const [keepAlive, watch] = [openKeepAlive(), open('Watch/Watch', { create_request: { key } })];
  await Promise.all([keepAlive.next(), watch.next()]);
  faultInjectors(t.mock, member.machine.member)[fault]();
  assert.equal((await watch.ended).message, NO_LEADER);
  const revoke = (ID: number) => call('Lease/LeaseRevoke', 'LeaseRevokeRequest', { ID });
  return { member, waiter, last, keepAlive, openKeepAlive, revoke };
}

test('while the member waits for a snapshot, the waiter keeps its lease and its position', async (t) => {
  const { member, waiter, last, keepAlive, openKeepAlive, revoke } = await queueOnStalledMember(t, 'noProgress');
  for (let seconds = 0; seconds < 3 * TTL_SECONDS; seconds++) {
    member.machine.aheadMs += 1000;
    keepAlive.send({ ID: WAITER });
    assert.equal(Number((await keepAlive.next())['TTL']), TTL_SECONDS);
  }
  assert.equal(Number((await openKeepAlive().next())['TTL']), TTL_SECONDS);
  await revoke(HOLDER);
  assert.equal((await waiter).code, Code.Ok);
  await revoke(WAITER);
  assert.equal((await last).code, Code.Ok);
});

test('while the disk hangs, the waiter loses its lease and its position', async (t) => {
  const { member, waiter, last, keepAlive, openKeepAlive, revoke } = await queueOnStalledMember(t, 'storageStalled');
  await assert.rejects(openKeepAlive().next(), /no leader/);
  assert.equal((await keepAlive.ended).message, NO_LEADER);
  await until('the lease to expire', () => {
    member.machine.aheadMs += 500;
    return member.store.lease(BigInt(WAITER)) === null;
  });
  await revoke(HOLDER);
  assert.equal((await waiter).message, 'mutex: session is expired');
  assert.equal((await last).code, Code.Ok);
});
