// @test {"needs": ["prometheus", "go"]}

/** Runs the alerts and the dashboard of etcd's monitoring mixin in a Prometheus that scrapes real members. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { absentSeries } from '../../tools/absent-etcd-series.ts';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { etcdCommand } from '../harness/member-commands.ts';
import { makeClusterDirectory, ProcessCluster } from '../harness/process-cluster.ts';
import { until } from '../harness/until.ts';
import { etcdMixin, type Mixin } from './etcd-mixin.ts';
import { Prometheus, type Target } from './prometheus.ts';

/** These alerts compare a latency with a threshold, so their state depends on the speed of the machine. */
const latencyAlerts = [
  'etcdGRPCRequestsSlow',
  'etcdMemberCommunicationSlow',
  'etcdHighFsyncDurations',
  'etcdHighCommitDurations',
];

const QUOTA_BYTES = 1_000_000;

let mixin: Mixin;
/** Three members of `quorate node`, which have no quota. */
let cluster: LocalCluster;
/** One member of `quorate etcd`, with a quota. */
let single: ProcessCluster;
let prometheus: Prometheus;

before(async () => {
  mixin = await etcdMixin();
  single = new ProcessCluster(await makeClusterDirectory());
  const flags = ['--log-level=error', `--quota-backend-bytes=${QUOTA_BYTES}`];
  await single.bootstrap(1, (member, all) => [process.execPath, CLI, ...etcdCommand(member, all, flags)]);
  cluster = await LocalCluster.form(3, ['--etcd-metrics=extensive']);
  await cluster.settled();
  const targets = [...targetsOf(cluster, 'etcd'), ...targetsOf(single, 'single-etcd')];
  prometheus = await Prometheus.start(targets, { alerts: mixin.alerts });
  // Rates need two scrapes with traffic between them.
  await until('scraped puts on every member', async () => {
    for (const member of cluster.members) await put(member);
    return (await prometheus.query('rate(grpc_server_handled_total{grpc_method="Put"}[1m]) > 0')).length >= 3;
  });
});

after(async () => {
  await prometheus?.stop();
  await cluster?.remove();
  await single?.remove();
});

test('every metric that the mixin names is served, or documented as absent', async () => {
  assert.ok(mixin.metricNames.length >= 20, String(mixin.metricNames));
  const text = await scrape(cluster.members[0]!);
  const missing = mixin.metricNames.filter((name) => !new RegExp(`^${name}(?:_bucket)?[{ ]`, 'm').test(text));
  assert.deepEqual(missing, ['etcd_server_quota_backend_bytes']);
  assert.ok(absentSeries.some(({ names }) => names.includes(missing[0]!)));
});

test('the reference names the alerts that need each absent metric', () => {
  for (const { names, alerts } of absentSeries.filter(({ names }) => mixin.metricNames.includes(names[0]!))) {
    const needing = mixin.alerts.filter(({ expr }) => names.some((name) => expr.includes(name)));
    assert.deepEqual(
      needing.map(({ alert }) => alert),
      alerts,
    );
  }
});

test("promtool objects only to the names that etcd and Node.js's standard metrics have too", async () => {
  const input = await scrape(cluster.members[0]!);
  const { stderr } = spawnSync('promtool', ['check', 'metrics'], { input, encoding: 'utf8' });
  assert.deepEqual(
    stderr
      .split('\n')
      .filter((line) => line !== '' && !line.startsWith('nodejs_'))
      .map((line) => line.replace(/ .* "_total" suffix$/, '')),
    [
      'etcd_debugging_mvcc_keys_total',
      'etcd_debugging_mvcc_slow_watcher_total',
      'etcd_debugging_mvcc_watcher_total',
      'etcd_server_learner_promote_successes',
      'etcd_server_proposals_applied_total',
      'etcd_server_proposals_committed_total',
    ],
  );
});

test('every query of the dashboard returns data', async () => {
  assert.ok(mixin.panelQueries.length >= 15);
  for (const query of mixin.panelQueries) {
    const expr = query.replaceAll('$cluster', 'etcd').replaceAll('$__rate_interval', '5m');
    await until(`data for ${expr}`, async () => (await prometheus.query(expr)).length > 0);
  }
});

test('no alert is active on a healthy cluster, with or without a quota', async () => {
  const samples = 'count_over_time(etcd_server_quota_backend_bytes[5m]) > 1';
  await until('two scrapes of the quota', async () => (await prometheus.query(samples)).length > 0);
  for (const { alert, expr } of mixin.alerts.filter(({ alert }) => !latencyAlerts.includes(alert))) {
    await until(`${alert} to be inactive`, async () => (await prometheus.query(expr)).length === 0);
  }
});

test('each latency alert has a value for every member', async () => {
  for (const { alert, expr } of mixin.alerts.filter(({ alert }) => latencyAlerts.includes(alert))) {
    const members = `count by (pod) (${expr.replace(/> [\d.]+\s*$/, '> 0')} and on (job) up{job="etcd"})`;
    await until(`values for ${alert}`, async () => (await prometheus.query(members)).length === 3);
  }
});

test('a database that approaches its quota fires the quota alerts', async () => {
  assert.equal(await put(single.members[0]!, 'v'.repeat(0.97 * QUOTA_BYTES)), 200);
  await firing('etcdDatabaseQuotaLowSpace', 'job="single-etcd"');
  await firing('etcdExcessiveDatabaseGrowth', 'job="single-etcd"');
});

test('a member that is down fires etcdMembersDown, and its peers count failed messages', async () => {
  const leader = await cluster.leader();
  const follower = cluster.members.find((member) => member !== leader)!;
  const { member_id, members } = await cluster.reportedStatusOf(follower);
  const id = members!.find((member) => member.id === member_id)!.etcd_id ?? member_id!.toString(16);
  await cluster.kill(follower);
  await firing('etcdMembersDown', 'job="etcd"');
  const failures = `rate(etcd_network_peer_sent_failures_total{To="${id}"}[10s]) > 0.01`;
  await until('failed messages', async () => (await prometheus.query(failures)).length > 0);
});

test('quorum loss fires etcdNoLeader, and writes count as failed', async () => {
  const [survivor, other] = cluster.members.filter(({ process }) => !process.killed) as [Member, Member];
  await cluster.kill(other);
  await firing('etcdNoLeader', `job="etcd", pod="${survivor.name}"`);
  await firing('etcdInsufficientMembers', 'job="etcd"');
  const failed = async () => Number(/^etcd_server_proposals_failed_total (\d+)$/m.exec(await scrape(survivor))?.[1]);
  const failedBefore = await failed();
  const statuses = await Promise.all(Array.from({ length: 20 }, () => put(survivor)));
  assert.deepEqual(new Set(statuses), new Set([503]));
  // If the survivor was the leader, a few of its own proposals may time out with the puts.
  const increase = (await failed()) - failedBefore;
  assert.ok(increase >= statuses.length && increase < 2 * statuses.length, `${increase} proposals failed`);
  await firing('etcdHighNumberOfFailedGRPCRequests', 'grpc_method="Put"');
});

function targetsOf({ members }: ProcessCluster, job: string): Target[] {
  return members.map(({ url, name }) => ({ address: new URL(url).host, labels: { job, pod: name } }));
}

/** @returns the HTTP status */
async function put({ url }: Member, value = 'value'): Promise<number> {
  const body = JSON.stringify({ key: btoa('key'), value: btoa(value) });
  const response = await fetch(`${url}/v3/kv/put`, { method: 'POST', body });
  await response.text();
  return response.status;
}

async function scrape({ url }: Member): Promise<string> {
  return (await fetch(`${url}/metrics`)).text();
}

async function firing(alert: string, matcher: string): Promise<void> {
  const expr = `ALERTS{alertname="${alert}", alertstate="firing", ${matcher}}`;
  await until(`${alert} to fire`, async () => (await prometheus.query(expr)).length > 0);
}
