import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { VERSION } from '../../../platform/process/version.ts';
import { until } from '../../../test/harness/until.ts';
import type { EtcdLimits } from '../../etcd/context.ts';
import { startTestEtcd } from '../../etcd/testing/start-test-etcd.ts';
import type { RunningStatus } from '../../server/api/member-status.ts';
import { silentObserver } from '../../server/api/observer.ts';
import type { MemberSample } from '../types.ts';
import { createEtcdMetrics, type EtcdMetricsOptions } from './etcd-metrics.ts';

const PUT = 'grpc_type="unary",grpc_service="etcdserverpb.KV",grpc_method="Put"';
const WATCH = 'grpc_type="bidi_stream",grpc_service="etcdserverpb.Watch",grpc_method="Watch"';
const watchTypes = ['etcdserverpb.WatchRequest', 'etcdserverpb.WatchResponse'] as const;
const key = Buffer.from('a');

const counts: MemberSample['counts'] = {
  proposalsPending: 4,
  proposalsFailed: 6,
  keyCount: 30,
  leaseCount: 2,
  storedResultCount: 5,
  watcherCount: 3,
  unsyncedWatcherCount: 1,
  logArchiveBytes: 0,
  behindSourceMs: 0,
  cache: { keyCount: 0, bytes: 0, capacityBytes: 0 },
  limits: [],
};

const peer: MemberSample['peers'][number] = {
  id: 255,
  isConnected: true,
  hello: null,
  roundTripMs: 3,
  leastRoundTripMs: 2,
  clockSkewMs: null,
  bytesSent: 1000,
  bytesReceived: 500,
  messagesSent: 10,
  messagesReceived: 5,
  messagesDropped: 7,
};

async function start(t: TestContext, options: Partial<EtcdMetricsOptions> = {}, limits: Partial<EtcdLimits> = {}) {
  const metrics = createEtcdMetrics({ level: 'basic', version: VERSION, ...options });
  const etcd = await startTestEtcd(t, limits, {}, metrics.calls);
  /** Returns the value of every series. */
  const scrape = async (changes: Partial<RunningStatus> = {}): Promise<ReadonlyMap<string, number>> => {
    const status = { ...((await etcd.member.status()) as RunningStatus), ...changes };
    const text = await metrics.exposition({ status, peers: [peer], counts });
    return new Map([...text.matchAll(/^(\w\S*) (\S+)$/gm)].map(([, series, value]) => [series!, Number(value)]));
  };
  return { ...etcd, metrics, scrape };
}

function assertValues(values: ReadonlyMap<string, number>, expected: Record<string, number | undefined>): void {
  assert.deepEqual(Object.fromEntries(Object.keys(expected).map((series) => [series, values.get(series)])), expected);
}

test("the member's state has etcd's names, with member IDs in hexadecimal", async (t) => {
  const { scrape } = await start(t);
  await scrape();
  assertValues(await scrape({ memberId: 26, role: 'Learner', leader: 255, commit: 12, applied: 11 }), {
    'etcd_server_id{server_id="1a"}': 1,
    'etcd_server_id{server_id="1"}': undefined,
    'etcd_cluster_version{cluster_version="3.7"}': 1,
    etcd_server_has_leader: 1,
    etcd_server_is_leader: 0,
    etcd_server_is_learner: 1,
    etcd_server_proposals_committed_total: 12,
    etcd_server_proposals_applied_total: 11,
    etcd_server_proposals_pending: 4,
    etcd_server_proposals_failed_total: 6,
    etcd_debugging_mvcc_keys_total: 30,
    'etcd_network_active_peers{Local="1a",Remote="ff"}': 1,
    'etcd_network_peer_sent_bytes_total{To="ff"}': 1000,
    'etcd_network_peer_received_bytes_total{From="ff"}': 500,
    'etcd_network_peer_sent_failures_total{To="ff"}': 7,
    'etcd_network_peer_round_trip_time_seconds_bucket{le="0.0016",To="ff"}': 0,
    'etcd_network_peer_round_trip_time_seconds_bucket{le="0.0032",To="ff"}': 2,
  });
});

test('the database size is what counts toward the quota, or else the size on disk', async (t) => {
  const { scrape } = await start(t);
  const onDisk = { databaseBytes: 5000, logBytes: 1000 };
  assertValues(await scrape({ ...onDisk, quota: null }), {
    etcd_server_quota_backend_bytes: undefined,
    etcd_mvcc_db_total_size_in_bytes: 6000,
    etcd_mvcc_db_total_size_in_use_in_bytes: 6000,
  });
  assertValues(await scrape({ ...onDisk, quota: { limitBytes: 4096, usedBytes: 100, isCounting: false } }), {
    etcd_server_quota_backend_bytes: 4096,
    etcd_mvcc_db_total_size_in_bytes: 100,
    etcd_mvcc_db_total_size_in_use_in_bytes: 100,
  });
});

test('a member reports no size until it knows the size, because the jump would look like growth', async (t) => {
  const { scrape } = await start(t);
  const absent = { etcd_mvcc_db_total_size_in_bytes: undefined, etcd_mvcc_db_total_size_in_use_in_bytes: undefined };
  assertValues(await scrape({ state: 'Joining', store: null }), absent);
  assertValues(await scrape({ quota: { limitBytes: 4096, usedBytes: 10, isCounting: true } }), absent);
});

test("disk latencies have etcd's buckets, and reach the next observer", async (t) => {
  const { metrics, scrape } = await start(t);
  const passedOn: number[] = [];
  const record = (seconds: number): void => void passedOn.push(seconds);
  const observer = metrics.observer({ ...silentObserver, logAppended: record, wroteBack: record });
  observer.logAppended(0.6, 1, 100);
  observer.wroteBack(0.003);
  assert.deepEqual(passedOn, [0.6, 0.003]);
  assertValues(await scrape(), {
    'etcd_disk_wal_fsync_duration_seconds_bucket{le="0.512"}': 0,
    'etcd_disk_wal_fsync_duration_seconds_bucket{le="1.024"}': 1,
    'etcd_disk_backend_commit_duration_seconds_bucket{le="0.002"}': 0,
    'etcd_disk_backend_commit_duration_seconds_bucket{le="0.004"}': 1,
  });
});

test('a reelection counts as a leader change, and a reconnection does not', async (t) => {
  const { metrics, scrape } = await start(t);
  const observer = metrics.observer(silentObserver);
  const changesAfter = async (term: number, leader: number) => {
    observer.raftEvent({ kind: 'RoleChanged', role: 'Follower', term, leader });
    return (await scrape()).get('etcd_server_leader_changes_seen_total');
  };
  assert.equal(await changesAfter(1, 2), 1);
  assert.equal(await changesAfter(1, 0), 1);
  assert.equal(await changesAfter(1, 2), 1);
  assert.equal(await changesAfter(2, 0), 1);
  assert.equal(await changesAfter(2, 2), 2);
});

test('calls are counted by status code, and timed only at the extensive level', async (t) => {
  for (const level of ['basic', 'extensive'] as const) {
    const { call, url, scrape } = await start(t, { level });
    await call('KV/Put', 'PutRequest', { key });
    await assert.rejects(call('KV/Put', 'PutRequest', {}), /key is not provided/);
    await (await fetch(`${url}/v3/kv/put`, { method: 'POST', body: '{"key":"YQ=="}' })).text();
    assertValues(await scrape(), {
      [`grpc_server_started_total{${PUT}}`]: 3,
      [`grpc_server_handled_total{${PUT},grpc_code="OK"}`]: 2,
      [`grpc_server_handled_total{${PUT},grpc_code="InvalidArgument"}`]: 1,
      [`grpc_server_handled_total{${PUT},grpc_code="Unavailable"}`]: 0,
      [`grpc_server_handling_seconds_count{${PUT}}`]: level === 'basic' ? undefined : 3,
      // A tag, a length and the key, for each of the two valid requests.
      etcd_network_client_grpc_received_bytes_total: 6,
    });
  }
});

test('started minus handled is the number of open streams, also after a rejected stream', async (t) => {
  const { client, scrape } = await start(t, {}, { maxCalls: 1 });
  const sumOf = async (prefix: string): Promise<number> =>
    [...(await scrape())].reduce((sum, [series, value]) => (series.startsWith(prefix) ? sum + value : sum), 0);
  const handled = (): Promise<number> => sumOf(`grpc_server_handled_total{${WATCH}`);
  const watch = client.open('/etcdserverpb.Watch/Watch', watchTypes);
  watch.send({ create_request: { key } });
  await watch.next();
  await client.outcome('/etcdserverpb.Watch/Watch', watchTypes, {});
  assertValues(await scrape(), {
    [`grpc_server_started_total{${WATCH}}`]: 2,
    [`grpc_server_handled_total{${WATCH},grpc_code="Unavailable"}`]: 1,
  });
  assert.equal(await handled(), 1);
  watch.http2.close();
  await until('the end of the watch', async () => (await handled()) === 2);
});

test('the bytes of unary and streamed responses are counted', async (t) => {
  const { call, client, scrape } = await start(t);
  const sentKiB = async () => Math.floor((await scrape()).get('etcd_network_client_grpc_sent_bytes_total')! / 1024);
  await call('KV/Put', 'PutRequest', { key, value: Buffer.alloc(100 * 1024) });
  assert.equal(await sentKiB(), 0);
  await call('KV/Range', 'RangeRequest', { key });
  assert.equal(await sentKiB(), 100);
  const watch = client.open('/etcdserverpb.Watch/Watch', watchTypes);
  watch.send({ create_request: { key, start_revision: 1 } });
  await watch.next();
  await watch.next();
  assert.equal(await sentKiB(), 200);
});

test('applied operations, slow batches and client versions are counted', async (t) => {
  const { metrics, scrape } = await start(t, { slowApplyMs: 100 });
  const put = { kind: 'Put', revision: 2, previous: null } as const;
  const results = [put, { kind: 'DeleteRange', revision: 2, deleted: 5, previous: [] }] as const;
  const observer = metrics.observer(silentObserver);
  observer.batchApplied(0.099, [], [put, null, { kind: 'Failed', code: 'lease_not_found', message: '' }]);
  observer.batchApplied(0.1, [], [{ kind: 'Txn', revision: 2, succeeded: true, results }]);
  for (const version of ['3.6', 'arbitrary text', undefined]) metrics.calls.started('/etcdserverpb.KV/Range', version);
  metrics.calls.ended('/etcdserverpb.KV/Range', 0, 0);
  assertValues(await scrape(), {
    etcd_mvcc_put_total: 2,
    etcd_mvcc_delete_total: 1,
    etcd_mvcc_txn_total: 1,
    etcd_mvcc_range_total: 1,
    etcd_server_slow_apply_total: 1,
    'etcd_server_client_requests_total{type="unary",client_api_version="3.6"}': 1,
    'etcd_server_client_requests_total{type="unary",client_api_version="unknown"}': 2,
  });
});
