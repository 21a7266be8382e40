import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testAdmission, testClient } from '../admission/testing/test-admission.ts';
import type { ElectionReason, RaftEvent } from '../raft/types.ts';
import type { MemberStatus } from '../server/api/member-status.ts';
import type { ProposalRefusal } from '../server/api/observer.ts';
import { PRIMARY } from '../store/commands/replication-state.ts';
import type { MetricSources } from './collect.ts';
import { createMetrics, type Metrics } from './metrics.ts';
import { metricsObserver } from './observer.ts';
import { grpcMetrics, httpMetrics } from './request-metrics.ts';

const own = {
  name: 'm1',
  incarnation: 'f'.repeat(32),
  peerAddress: '127.0.0.1:2380',
  clientUrl: 'http://127.0.0.1:2379',
  version: '1.2.3',
  format: 1,
  uptimeSeconds: 5,
  clusterId: null,
  founding: null,
};
const record = { peerAddress: 'a', incarnation: 'a', clientUrl: null };

const status: MemberStatus = {
  ...own,
  state: 'Member',
  role: 'Leader',
  term: 7,
  memberId: 1,
  isQuorumCritical: true,
  firstIndex: 5,
  leader: 1,
  commit: 90,
  applied: 89,
  lastIndex: 100,
  lastTerm: 7,
  store: {
    format: 1,
    revision: 80,
    compactedRevision: 10,
    corruptMembers: [0, 2],
    isAuthEnabled: false,
    authRevision: 1,
    hasUsers: false,
    isReplaced: false,
    cache: { capacityBytes: 0, holdsStore: false, neededBytes: null },
    replication: PRIMARY,
  },
  databaseBytes: 4096,
  logBytes: 2048,
  quota: null,
  isSpaceLow: false,
  isDirectoryDeleted: false,
  membership: {
    configIndex: 9,
    lastMemberId: 2,
    voters: [1],
    leaving: null,
    members: [
      { ...record, id: 1, name: 'm1', isVoter: true },
      { ...record, id: 2, name: 'm2', isVoter: false },
    ],
  },
  peers: [{ id: 2, match: 70, next: 90, state: 'Replicate', lastContactMs: 3, roundTripMs: 2 }],
};

const disk = async () => ({ freeBytes: 600, sizeBytes: 1000 });

const leading: MetricSources = {
  admission: testAdmission(),
  engineBacklog: async () => ({
    pendingCompactionBytes: 900,
    levelZeroFiles: 21,
    unflushedMemtables: 2,
    isStallingWrites: true,
    backgroundErrors: 3,
  }),
  isReady: () => true,
  hasQuotaAlarm: () => true,
  disk,
  certificates: () => [{ use: 'peer', notAfterMs: 1_800_000_000_000 }],
  status: async () => status,
  peers: () => [
    {
      id: 2,
      isConnected: true,
      hello: null,
      roundTripMs: 2,
      leastRoundTripMs: 2,
      clockSkewMs: -1500,
      bytesSent: 1000,
      bytesReceived: 500,
      messagesSent: 10,
      messagesReceived: 5,
      messagesDropped: 1,
    },
  ],
  counts: () => ({
    proposalsPending: 4,
    proposalsFailed: 6,
    keyCount: 30,
    leaseCount: 2,
    storedResultCount: 5,
    watcherCount: 3,
    unsyncedWatcherCount: 1,
    logArchiveBytes: 512,
    behindSourceMs: 1500,
    cache: { keyCount: 20, bytes: 3000, capacityBytes: 4000 },
    limits: [
      {
        limit: { prefix: Buffer.from('team/'), keys: 100, bytes: null, writesPerSecond: 5 },
        usage: { keys: 70, bytes: 2000 },
        puts: 90,
        refused: 3,
      },
      {
        limit: { prefix: Buffer.from([0xff]), keys: null, bytes: 4000, writesPerSecond: null },
        usage: null,
        puts: 0,
        refused: 0,
      },
    ],
  }),
};

const parked: MetricSources = {
  admission: testAdmission(),
  engineBacklog: async () => null,
  isReady: () => false,
  hasQuotaAlarm: () => false,
  disk,
  certificates: () => [],
  status: async () => ({ ...own, state: 'Parked', reason: 'NoData', message: 'empty', initialCluster: null }),
  peers: () => [],
  counts: () => ({
    proposalsPending: 0,
    proposalsFailed: 0,
    keyCount: 0,
    leaseCount: 0,
    storedResultCount: 0,
    watcherCount: 0,
    unsyncedWatcherCount: 0,
    logArchiveBytes: 0,
    behindSourceMs: 0,
    cache: { keyCount: 0, bytes: 0, capacityBytes: 4000 },
    limits: [],
  }),
};

async function scrape(metrics: Metrics, sources: MetricSources): Promise<string> {
  const { contentType, text } = await httpMetrics(metrics, sources).exposition();
  assert.match(contentType, /^text\/plain/);
  return text;
}

function assertLine(text: string, line: string): void {
  assert.ok(text.split('\n').includes(line), `no line: ${line}\n${text}`);
}

test('the metrics that dashboards use are exported with their types and help texts', async () => {
  const text = await scrape(createMetrics(), leading);
  const types = new Map([...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map((match) => [match[1], match[2]]));
  const helps = new Map([...text.matchAll(/^# HELP (\S+) (.*)$/gm)].map((match) => [match[1], match[2]!]));
  const expected: Record<string, readonly string[]> = {
    gauge: [
      'info member_state parked ready member_id role term leader_known leader_id quorum_critical config_index',
      'first_index last_index commit_index applied_index cluster_members proposals_pending',
      'peer_connected peer_entries_behind peer_round_trip_seconds store_size_bytes log_size_bytes log_archive_size_bytes no_space corrupt_members',
      'disk_free_bytes disk_size_bytes certificate_not_after_seconds',
      'revision compacted_revision follow_behind_seconds keys leases watchers slow_watchers',
      'cache_keys cache_size_bytes cache_capacity_bytes',
    ],
    counter: [
      'leader_changes_total elections_started_total elections_won_total elections_lost_total step_downs_total',
      'proposals_committed_total proposals_refused_total log_appended_entries_total log_appended_bytes_total',
      'applied_entries_total peer_sent_bytes_total peer_received_bytes_total peer_sent_messages_total',
      'peer_received_messages_total peer_dropped_messages_total snapshots_sent_total snapshots_received_total snapshot_sent_bytes_total',
      'snapshot_received_bytes_total http_requests_total grpc_requests_total',
    ],
    histogram: [
      'log_append_seconds replicate_seconds quorum_seconds apply_seconds write_out_seconds snapshot_send_seconds',
      'snapshot_receive_seconds http_request_seconds grpc_request_seconds',
    ],
  };
  for (const [type, names] of Object.entries(expected)) {
    for (const name of names.join(' ').split(' ')) {
      assert.equal(types.get(`quorate_${name}`), type, name);
    }
  }
  for (const name of types.keys()) assert.ok(helps.get(name)!.length > 10, name);
});

test('process metrics are exported, including the event loop delay', async () => {
  const text = await scrape(createMetrics(), parked);
  for (const name of [
    'process_cpu_seconds_total',
    'process_resident_memory_bytes',
    'nodejs_eventloop_lag_p99_seconds',
  ]) {
    assert.match(text, new RegExp(`^${name} `, 'm'));
  }
});

test('a follower that the leader has never reached lags by the entries since the election', async () => {
  const peers = [{ id: 2, match: 0, next: 8998, state: 'Probe', lastContactMs: null, roundTripMs: null }] as const;
  const status = { ...(await leading.status()), lastIndex: 9000, peers };
  const text = await scrape(createMetrics(false), { ...leading, status: async () => status });
  assertLine(text, 'quorate_peer_entries_behind{peer="2"} 3');
});

test('a prefix exports its quotas, and its usage once that is known', async () => {
  const metrics = createMetrics(false);
  const text = await scrape(metrics, leading);
  assertLine(text, 'quorate_cache_keys 20');
  assertLine(text, 'quorate_cache_size_bytes 3000');
  assertLine(text, 'quorate_cache_capacity_bytes 4000');
  assertLine(text, 'quorate_prefix_keys{prefix="team/"} 70');
  assertLine(text, 'quorate_prefix_keys_limit{prefix="team/"} 100');
  assertLine(text, 'quorate_prefix_bytes{prefix="team/"} 2000');
  assertLine(text, 'quorate_prefix_puts_per_second_limit{prefix="team/"} 5');
  assertLine(text, 'quorate_prefix_puts_total{prefix="team/"} 90');
  assertLine(text, 'quorate_prefix_writes_refused_total{prefix="team/"} 3');
  assertLine(text, 'quorate_prefix_bytes_limit{prefix="base64:/w=="} 4000');
  assert.doesNotMatch(text, /quorate_prefix_(bytes|keys)\{prefix="base64/);
  assert.doesNotMatch(await scrape(metrics, parked), /quorate_prefix_\w+\{/);
});

test("a scrape reads the member's current state", async () => {
  const text = await scrape(createMetrics(false), leading);
  assertLine(text, 'quorate_info{version="1.2.3",format="1"} 1');
  assertLine(text, 'quorate_member_state{state="Member"} 1');
  assertLine(text, 'quorate_role{role="Leader"} 1');
  assertLine(text, 'quorate_role{role="Follower"} 0');
  assertLine(text, 'quorate_term 7');
  assertLine(text, 'quorate_leader_known 1');
  assertLine(text, 'quorate_leader_id 1');
  assertLine(text, 'quorate_member_id 1');
  assertLine(text, 'quorate_ready 1');
  assertLine(text, 'quorate_quorum_critical 1');
  assertLine(text, 'quorate_parked{reason="NoData"} 0');
  assertLine(text, 'quorate_config_index 9');
  assertLine(text, 'quorate_last_index 100');
  assertLine(text, 'quorate_disk_free_bytes 600');
  assertLine(text, 'quorate_disk_size_bytes 1000');
  assertLine(text, 'quorate_certificate_not_after_seconds{use="peer"} 1800000000');
  assertLine(text, 'quorate_commit_index 90');
  assertLine(text, 'quorate_applied_index 89');
  assertLine(text, 'quorate_cluster_members{role="Learner"} 1');
  assertLine(text, 'quorate_peer_entries_behind{peer="2"} 30');
  assertLine(text, 'quorate_peer_round_trip_seconds{peer="2"} 0.002');
  assertLine(text, 'quorate_proposals_pending 4');
  assertLine(text, 'quorate_slow_watchers 1');
  assertLine(text, 'quorate_corrupt_members 2');
  assertLine(text, 'quorate_peer_info{peer="2",name="m2"} 1');
  assertLine(text, 'quorate_backend_quota_alarm 1');
  assertLine(text, 'quorate_read_only 0');
});

test('a standby reports that it is read-only', async () => {
  assert.ok(status.state === 'Member' && status.store !== null);
  const store = { ...status.store, replication: { ...PRIMARY, role: { state: 'AwaitingSource' } } } as const;
  const text = await scrape(createMetrics(false), { ...leading, status: async () => ({ ...status, store }) });
  assertLine(text, 'quorate_read_only 1');
});

test('a repeated scrape returns the same values, and a removed peer leaves no series', async () => {
  const metrics = createMetrics(false);
  await scrape(metrics, leading);
  assertLine(await scrape(metrics, leading), 'quorate_peer_sent_bytes_total{peer="2"} 1000');
  const later = await scrape(metrics, parked);
  assert.doesNotMatch(later, /peer="2"/);
  assertLine(later, 'quorate_leader_known 0');
  assertLine(later, 'quorate_quorum_critical 0');
  assertLine(later, 'quorate_parked{reason="NoData"} 1');
});

/** Reports one driver event of each kind. */
function reportEverything(observer: ReturnType<typeof metricsObserver>): void {
  observer.raftEvent({ kind: 'ElectionStarted', term: 2, reason: 'Timeout' });
  observer.raftEvent({ kind: 'ElectionLost', term: 2, why: 'Rejected' });
  observer.raftEvent({ kind: 'ElectionWon', term: 3 });
  observer.raftEvent({ kind: 'RoleChanged', role: 'Leader', term: 3, leader: 1 });
  observer.raftEvent({ kind: 'SteppedDown', term: 3, why: 'NoQuorum' });
  observer.logAppended(0.0002, 64, 20_000);
  observer.quorumReached(0.001);
  observer.replicated(0.001);
  observer.batchApplied(0.0001, Array(64).fill({ index: 1, term: 1, isConfiguration: false, proposal: null }), []);
  observer.wroteBack(0.002);
  observer.proposalsCommitted(1);
  observer.proposalRefused('NoSpace');
  observer.snapshotSent(1, 'Installed');
  observer.snapshotReceived(1, 'Failed');
  observer.snapshotBytes('sent', 100);
  observer.snapshotBytes('received', 200);
}

test('every declared metric has a value', async () => {
  const metrics = createMetrics(false);
  const filled = new Set<string | symbol>();
  const observed = new Proxy(metrics, {
    get: (all, name) => {
      filled.add(name);
      return Reflect.get(all, name);
    },
  });
  reportEverything(metricsObserver(observed));
  grpcMetrics(observed)('/etcdserverpb.KV/Put', 'OK', 0.002);
  const http = httpMetrics(observed, leading);
  http.observeRequest('PUT', '/v1/kv/:key', 200, 0.002);
  await http.exposition();
  const forgotten = Object.keys(metrics).filter((name) => !filled.has(name));
  assert.deepEqual(forgotten, [], 'collect.ts or observer.ts must set them, or they stay 0');
});

test('driver events are counted', async () => {
  const metrics = createMetrics(false);
  reportEverything(metricsObserver(metrics));
  const text = await scrape(metrics, leading);
  for (const line of [
    'quorate_elections_started_total{reason="Timeout"} 1',
    'quorate_elections_lost_total{reason="Rejected"} 1',
    'quorate_elections_won_total 1',
    'quorate_leader_changes_total 1',
    'quorate_step_downs_total{reason="NoQuorum"} 1',
    'quorate_log_append_seconds_bucket{le="0.0001"} 0',
    'quorate_log_append_seconds_bucket{le="0.00025"} 1',
    'quorate_log_appended_entries_total 64',
    'quorate_log_appended_bytes_total 20000',
    'quorate_quorum_seconds_count 1',
    'quorate_replicate_seconds_count 1',
    'quorate_apply_seconds_count 1',
    'quorate_write_out_seconds_count 1',
    'quorate_applied_entries_total 64',
    'quorate_proposals_committed_total 1',
    'quorate_proposals_refused_total{reason="NoSpace"} 1',
    'quorate_snapshots_sent_total{outcome="Installed"} 1',
    'quorate_snapshots_received_total{outcome="Failed"} 1',
    'quorate_snapshot_sent_bytes_total 100',
    'quorate_snapshot_received_bytes_total 200',
  ]) {
    assertLine(text, line);
  }
});

test('the counters of rare events start at 0 for every reason', async () => {
  type Why<Kind> = Extract<RaftEvent, { kind: Kind; why: string }>['why'];
  // The compiler reports a reason that is missing here.
  const reasonsOf = <Reason extends string>(all: Record<Reason, 0>): string[] => Object.keys(all);
  const reasons = {
    elections_started: reasonsOf<ElectionReason>({ Timeout: 0, LeaderLost: 0, Start: 0, Transfer: 0, Single: 0 }),
    elections_lost: reasonsOf<Why<'ElectionLost'>>({
      Rejected: 0,
      OtherLeader: 0,
      HigherTerm: 0,
      TimedOut: 0,
      Yielded: 0,
    }),
    step_downs: reasonsOf<Why<'SteppedDown'>>({
      HigherTerm: 0,
      NoQuorum: 0,
      DiskStalled: 0,
      StateStalled: 0,
      Removed: 0,
      Transferred: 0,
    }),
    proposals_refused: reasonsOf<ProposalRefusal>({
      NotLeader: 0,
      NoLeader: 0,
      LeadershipTransfer: 0,
      NotCommittedInTerm: 0,
      Stopping: 0,
      NoSpace: 0,
      UncommittedLimit: 0,
      UnappliedLimit: 0,
      Overloaded: 0,
      ConfigurationPending: 0,
      JointConfiguration: 0,
    }),
  };
  const metrics = createMetrics(false);
  metricsObserver(metrics);
  const text = await scrape(metrics, leading);
  for (const [name, all] of Object.entries(reasons)) {
    for (const reason of all) assertLine(text, `quorate_${name}_total{reason="${reason}"} 0`);
  }
  for (const name of ['sent', 'received']) {
    for (const outcome of ['Installed', 'Failed'])
      assertLine(text, `quorate_snapshots_${name}_total{outcome="${outcome}"} 0`);
  }
});

test('a leader change is counted once, and reelection of the same leader is not counted', async () => {
  const metrics = createMetrics(false);
  const observer = metricsObserver(metrics);
  for (const leader of [1, 0, 1, 2, 2]) observer.raftEvent({ kind: 'RoleChanged', role: 'Follower', term: 1, leader });
  assertLine(await scrape(metrics, leading), 'quorate_leader_changes_total 2');
});

test('requests are counted by method, route and code', async () => {
  const metrics = createMetrics(false);
  const http = httpMetrics(metrics, leading);
  http.observeRequest('PUT', '/v1/kv/:key', 200, 0.002);
  http.observeRequest('PUT', '/v1/kv/:key', 412, 0.002);
  const { text } = await http.exposition();
  assertLine(text, 'quorate_http_requests_total{method="PUT",route="/v1/kv/:key",code="412"} 1');
  assertLine(text, 'quorate_http_request_seconds_count{method="PUT",route="/v1/kv/:key"} 2');
});

test('etcd API calls are counted by method and code, and timed by method', async () => {
  const metrics = createMetrics(false);
  const observe = grpcMetrics(metrics);
  observe('/etcdserverpb.KV/Put', 'OK', 0.002);
  observe('/etcdserverpb.KV/Put', 'OK', 0.002);
  observe('/etcdserverpb.KV/Put', 'Unavailable', 0.002);
  const text = await scrape(metrics, leading);
  assertLine(text, 'quorate_grpc_requests_total{method="etcdserverpb.KV/Put",code="OK"} 2');
  assertLine(text, 'quorate_grpc_requests_total{method="etcdserverpb.KV/Put",code="Unavailable"} 1');
  assertLine(text, 'quorate_grpc_request_seconds_count{method="etcdserverpb.KV/Put"} 3');
});

test('saturation, the backlog of RocksDB and clock skew are exported', async () => {
  const admission = testAdmission({ budgetBytes: 1000, maxConnections: 7 });
  const client = testClient(admission);
  admission.begin(client, '/Range').hold(300);
  admission.memory.refuse(admission.clients.internal);
  admission.largeReads.tryAcquire(100);
  admission.largeReads.enqueue(client, () => {});
  const text = await scrape(createMetrics(false), { ...leading, admission });
  for (const line of [
    'memory_budget_bytes 1000',
    'memory_budget_used_bytes{use="request"} 300',
    'memory_budget_refusals_total 1',
    'limit_usage{limit="memory"} 300',
    'limit_capacity{limit="watches"} 1250',
    'limit_refusals_total{limit="memory"} 1',
    'limit_refusals_total{limit="quotas"} 0',
    'queued_requests{queue="large_reads"} 1',
    'open_requests 1',
    'client_connections 1',
    'client_connections_limit 7',
    'rocksdb_pending_compaction_bytes 900',
    'rocksdb_level0_files 21',
    'rocksdb_unflushed_memtables 2',
    'rocksdb_write_stall 1',
    'rocksdb_background_errors 3',
    'peer_clock_skew_seconds{peer="2"} -1.5',
  ]) {
    assertLine(text, `quorate_${line}`);
  }
});
