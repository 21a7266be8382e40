import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { RequestError } from '../../platform/runtime/request-error.ts';
import { until } from '../../test/harness/until.ts';
import { testMemberOn } from '../http-api/testing/test-member.ts';
import { LONG_TIMEOUT, startWithFollower } from '../server/testing/test-cluster.ts';
import { BY_MEMBER } from '../store/cluster/auth/proposer.ts';
import type { Message } from './testing/grpc-client.ts';
import { startTestEtcd, type TestEtcd } from './testing/start-test-etcd.ts';

const HOUR_MS = 3_600_000;
const TIMED_OUT = '4 context deadline exceeded';
const NO_LEADER = '14 etcdserver: no leader';
const OUTCOME_UNKNOWN = '14 etcdserver: request timed out';
const LEADER_LOST = '14 etcdserver: request timed out, possibly due to previous leader failure';

type Row = readonly [service: string, method: string, type: string, request: Message];

const key = Buffer.from('k');
const leader = { key, rev: 1 };
const putting = (name: string): Row => [
  'etcdserverpb.KV',
  'Txn',
  'Txn',
  { success: [{ request_put: { key: Buffer.from(name) } }] },
];
const RETRIED_WRITES: readonly Row[] = [
  ['etcdserverpb.KV', 'Put', 'Put', { key }],
  ['etcdserverpb.KV', 'DeleteRange', 'DeleteRange', { key }],
  putting('k'),
  ['etcdserverpb.KV', 'Compact', 'Compaction', { revision: 1 }],
  ['etcdserverpb.Lease', 'LeaseGrant', 'LeaseGrant', { TTL: 60 }],
  ['etcdserverpb.Lease', 'LeaseRevoke', 'LeaseRevoke', { ID: 7 }],
  ['etcdserverpb.Auth', 'RoleAdd', 'AuthRoleAdd', { name: 'reader' }],
  ['v3lockpb.Lock', 'Unlock', 'Unlock', { key }],
  ['v3electionpb.Election', 'Proclaim', 'Proclaim', { leader }],
  ['v3electionpb.Election', 'Resign', 'Resign', { leader }],
];
const OTHER_CALLS: readonly Row[] = [
  ['etcdserverpb.KV', 'Range', 'Range', { key }],
  ['etcdserverpb.KV', 'Txn', 'Txn', { success: [{ request_range: { key } }] }],
  ['etcdserverpb.Lease', 'LeaseKeepAlive', 'LeaseKeepAlive', { ID: 7 }],
  ['etcdserverpb.Cluster', 'MemberAdd', 'MemberAdd', { peerURLs: ['http://10.0.0.2:2380'] }],
  ['etcdserverpb.Maintenance', 'Alarm', 'Alarm', { action: 'DEACTIVATE', alarm: 'NOSPACE' }],
  ['v3lockpb.Lock', 'Lock', 'Lock', { name: key }],
  ['v3electionpb.Election', 'Campaign', 'Campaign', { name: key }],
];

async function outcomeOf({ client }: TestEtcd, [service, method, type, request]: Row, headers = {}): Promise<string> {
  const base = `${service.split('.')[0]}.${type}`;
  const types = [`${base}Request`, `${base}Response`] as const;
  const { code, message } = await client.outcome(`/${service}/${method}`, types, request, headers);
  return `${code} ${message}`.trim();
}

async function assertAll(etcd: TestEtcd, rows: readonly Row[], expected: string, headers = {}): Promise<void> {
  for (const row of rows) assert.equal(await outcomeOf(etcd, row, headers), expected, row[1]);
}

async function startFailingWith(t: TestContext, code: RequestError['code']): Promise<TestEtcd> {
  const etcd = await startTestEtcd(t);
  etcd.member.failure = new RequestError(code, 'injected');
  return etcd;
}

test('only a write of one entry over gRPC without hasleader times out instead of finding no leader', async (t) => {
  const etcd = await startFailingWith(t, 'no_leader');
  await assertAll(etcd, RETRIED_WRITES, TIMED_OUT);
  await assertAll(etcd, RETRIED_WRITES, NO_LEADER, { hasleader: 'true' });
  await assertAll(etcd, OTHER_CALLS, NO_LEADER);
  assert.match(await (await etcd.post('/v3/kv/put', { key: btoa('k') })).text(), /etcdserver: no leader/);
  assert.match(await (await etcd.put('/v1/kv/k', 'v')).text(), /"no_leader"/);
});

test('a write that may have been applied never gets the error that clientv3 retries', async (t) => {
  const etcd = await startFailingWith(t, 'outcome_unknown');
  await assertAll(etcd, RETRIED_WRITES, OUTCOME_UNKNOWN);
  etcd.member.failure = new RequestError('timeout', 'injected');
  await assertAll(etcd, RETRIED_WRITES, OUTCOME_UNKNOWN);
});

test('a retried transaction applies once through a partition and a leader change', async (t) => {
  const { leader: first, follower, network } = await startWithFollower(t);
  const etcd = await startTestEtcd(t, { requestTimeoutMs: HOUR_MS }, { member: testMemberOn(follower) });
  const { leader: known, writes } = follower.member.replica!;

  // The first write reaches the leader only after the partition, and the second never leaves this member.
  network.links.set(follower.id, 'Partitioned');
  const forwarded = outcomeOf(etcd, putting('forwarded'));
  await until(() => writes.pendingCount === 1 && !known.isKnown);
  const queued = outcomeOf(etcd, putting('retried'));
  await until(() => writes.pendingCount === 2);
  follower.aheadMs += 3 * HOUR_MS;
  assert.deepEqual(await Promise.all([forwarded, queued]), [LEADER_LOST, TIMED_OUT]);

  const retried = outcomeOf(etcd, putting('retried'));
  await until(() => writes.pendingCount === 1);
  const successor = [1, 2, 3].find((id) => id !== follower.id && id !== first.replica!.id)!;
  await first.transferLeader(successor, { ...LONG_TIMEOUT, proposer: BY_MEMBER });
  network.heal();
  assert.equal(await retried, '0');
  const { kvs } = await etcd.call('KV/Range', 'RangeRequest', { key: Buffer.from('retried') });
  assert.equal(kvs[0].version, 1n);
});
