/** A client renews its lease through a stalled member of `quorate etcd`, which moves no clients. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { until } from '../../test/harness/until.ts';
import { faultInjectors } from '../server/testing/inject-fault.ts';
import type { GrpcStream, Message } from './testing/grpc-client.ts';
import { startTestEtcd } from './testing/start-test-etcd.ts';

const LEASE = 1;
const TTL_SECONDS = 5;
const NO_LEADER = 'etcdserver: no leader';
const key = Buffer.from('k');

async function renewOnStalledMember(t: TestContext, fault: 'noProgress' | 'storageStalled') {
  const reconfiguration = { strictReconfigCheck: true, maxLearners: null, connectedMs: () => null };
  const { member, client, call } = await startTestEtcd(t, { reconfiguration, electionTimeoutMs: 20 });
  member.machine.stopClock();
  const open = (path: string, message: Message): GrpcStream => {
    const type = `etcdserverpb.${path.split('/')[1]}`;
    const stream = client.open(`/etcdserverpb.${path}`, [`${type}Request`, `${type}Response`], { hasleader: 'true' });
    stream.send(message);
    return stream;
  };
  await call('Lease/LeaseGrant', 'LeaseGrantRequest', { ID: LEASE, TTL: TTL_SECONDS });
  const openKeepAlive = () => open('Lease/LeaseKeepAlive', { ID: LEASE });
  const [keepAlive, watch] = [openKeepAlive(), open('Watch/Watch', { create_request: { key } })];
  await Promise.all([keepAlive.next(), watch.next()]);
  faultInjectors(t.mock, member.machine.member)[fault]();
  assert.equal((await watch.ended).message, NO_LEADER);
  return { member, keepAlive, openKeepAlive };
}

test('while the member waits for a snapshot, the client keeps its lease', async (t) => {
  const { member, keepAlive, openKeepAlive } = await renewOnStalledMember(t, 'noProgress');
  for (let seconds = 0; seconds < 3 * TTL_SECONDS; seconds++) {
    member.machine.leadFor(1000);
    keepAlive.send({ ID: LEASE });
    assert.equal(Number((await keepAlive.next())['TTL']), TTL_SECONDS);
  }
  assert.equal(Number((await openKeepAlive().next())['TTL']), TTL_SECONDS);
});

test('while the disk hangs, the client loses its lease', async (t) => {
  const { member, keepAlive, openKeepAlive } = await renewOnStalledMember(t, 'storageStalled');
  await assert.rejects(openKeepAlive().next(), /no leader/);
  assert.equal((await keepAlive.ended).message, NO_LEADER);
  await until('the lease to expire', () => {
    member.machine.leadFor(500);
    return member.store.lease(BigInt(LEASE)) === null;
  });
});
