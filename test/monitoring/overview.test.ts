// @test {"needs": ["prometheus"]}
/** Tests the first screen of both dashboards on fixed metrics, for the sizes and states that incidents.test.ts lacks. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, test } from 'node:test';
import { until } from '../harness/until.ts';
import { expandQuery, listPanels, type Mapping, type Variables } from './dashboard-file.ts';
import { Prometheus } from './prometheus.ts';
import { readTiles } from './tiles.ts';

/** Metrics without the prefix `quorate_`, or null for a member that is down. */
type Member = Readonly<Record<string, number>> | null;

const VOTERS = 'cluster_members{role="Voter"}';
const follower = {
  info: 1,
  ready: 1,
  term: 2,
  config_index: 9,
  leader_known: 1,
  read_only: 0,
  'member_state{state="Member"}': 1,
};
const leader = { ...follower, 'role{role="Leader"}': 1 };
const learner = { ...follower, 'role{role="Learner"}': 1 };
const isolated = { ...follower, leader_known: 0 };
const parked = { info: 1, term: 0, config_index: 0, leader_known: 0, [VOTERS]: 0 };
const peers = {
  'peer_info{peer="2",name="m2"}': 1,
  'peer_entries_behind{peer="2"}': 9000,
  'peer_info{peer="3",name="m3"}': 1,
  'peer_entries_behind{peer="3"}': 40,
};
const LED = 'Accepted (green) | m1 (green)';
const LOST = 'No quorum (red) | None (red)';
const ALONE = 'm1 (green) | 1 of 1 (green) | 0 by design (blue)';

const clusters: Readonly<Record<string, readonly [voters: number, members: readonly Member[], tiles: string]>> = {
  one: [1, [leader], `Accepted (green) | ${ALONE}`],
  'one-down': [1, [null], 'All down (red) | None (red) | None (red) | Exceeded (red)'],
  'one-parked': [1, [parked], `${LOST} | None (red) | Exceeded (red)`],
  five: [5, [leader, follower, follower, follower, follower], `${LED} | 5 of 5 (green) | 2 (green)`],
  'four-of-five': [5, [leader, follower, follower, follower], `${LED} | 4 of 5 (orange) | 1 (green)`],
  'three-of-five': [
    5,
    [{ ...leader, ...peers }, follower, follower, parked, null],
    `${LED} | 3 of 5 (orange) | 0 (orange)`,
  ],
  'two-of-five': [5, [isolated, isolated], `${LOST} | 2 of 5 (red) | Exceeded (red)`],
  'two-of-four': [4, [isolated, isolated], `${LOST} | 2 of 4 (red) | Exceeded (red)`],
  'failed-over': [3, [{ ...leader, term: 3 }, { ...follower, term: 3 }, null], `${LED} | 2 of 3 (orange) | 0 (orange)`],
  partitioned: [3, [leader, follower, isolated, learner], `${LED} | 2 of 3 (orange) | 0 (orange)`],
  'stale-learner': [3, [isolated, learner], `${LOST} | 1 of 3 (red) | Exceeded (red)`],
  'scaled-in': [1, [leader, { ...isolated, config_index: 5, [VOTERS]: 3 }], `Accepted (green) | ${ALONE}`],
  'unscraped-leader': [
    3,
    [null, follower, follower],
    'Accepted (green) | Unknown (orange) | 2 of 3 (orange) | 0 (orange)',
  ],
  'unscraped-followers': [3, [leader, null, null], `${LED} | 1 of 3 (orange) | Unknown (orange)`],
  'none-ready': [1, [{ ...leader, ready: 0 }], `Not ready (red) | ${ALONE}`],
  'unready-learner': [1, [leader, { ...learner, ready: 0 }], `Accepted (green) | ${ALONE}`],
  'all-isolated': [3, [isolated, isolated, isolated], `${LOST} | 3 of 3 (orange) | Exceeded (red)`],
  full: [1, [{ ...leader, no_space: 1 }], `Disk full (red) | ${ALONE}`],
  'over-quota': [1, [{ ...leader, backend_quota_alarm: 1 }], `Over quota (red) | ${ALONE}`],
  corrupt: [1, [{ ...leader, corrupt_members: 1 }], `Data differs (red) | ${ALONE}`],
  standby: [1, [{ ...leader, read_only: 1 }], `Read-only (blue) | ${ALONE}`],
};

const healthyClusters = Object.fromEntries(Array.from({ length: 17 }, (_, at) => [`healthy-${at}`, clusters['one']!]));

/** The conditions of RaftClusters, worst first. Each is named after the state that the fleet table must show. */
const fleet = {
  'Unavailable (red)': ['Ready False NoQuorum', 'Available False NoQuorum', 'Degraded True QuorumLost'],
  'Disk full (red)': ['Ready False NoSpace', 'StorageReady False NoSpace'],
  'Degraded (orange)': ['Ready False Replacing', 'Degraded True MembersBroken'],
  'Not ready (orange)': ['Ready False MembersNotReady'],
  'Backups failing (orange)': ['Ready True Healthy', 'BackedUp False Overdue'],
  'Blocking a drain (orange)': ['Ready True Healthy', 'DrainBlocked True BudgetSpent'],
  'Changing (blue)': ['Ready False ScalingOut'],
  'Hibernating (blue)': ['Ready False Hibernating', 'Available False Hibernating'],
  'Healthy (green)': ['Ready True Healthy', 'Degraded False AsExpected'],
};
const conditions = Object.entries(fleet).flatMap(([name, list]) =>
  list.map((condition) => {
    const [type, status, reason] = condition.split(' ');
    return [`operator_cluster_condition{name="${name}",type="${type}",status="${status}",reason="${reason}"}`, 1];
  }),
);

const otherOperator = { operator_leader: 0 };
const targets: readonly { labels: Variables; metrics: Member }[] = [
  { labels: { pod: 'operator' }, metrics: { operator_leader: 1, ...Object.fromEntries(conditions) } },
  { labels: { namespace: 'other' }, metrics: otherOperator },
  ...Object.entries({ ...clusters, ...healthyClusters }).flatMap(([name, [voters, members]]) =>
    members.map((member, index) => ({
      labels: { quorate_dev_cluster: name, pod: `m${index + 1}` },
      metrics: member && { [VOTERS]: voters, 'queued_requests{queue="memory"}': index, ...member },
    })),
  ),
];
const server = createServer((request, response) => {
  const { metrics } = targets[Number(request.url!.slice(1))]!;
  response.writeHead(metrics === null ? 503 : 200, { 'content-type': 'text/plain; version=0.0.4' });
  response.end(
    Object.entries(metrics ?? {})
      .map(([name, value]) => `quorate_${name} ${value}\n`)
      .join(''),
  );
});
let prometheus: Prometheus;
let scrapedMs: number;

before(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  prometheus = await Prometheus.start(
    targets.map(({ labels }, index) => ({
      address,
      labels: { namespace: 'shop', ...labels, __metrics_path__: `/${index}` },
    })),
  );
  const complete = `count(up) == ${targets.length} and sum(up) == ${targets.filter(({ metrics }) => metrics).length}`;
  await until('a scrape of every target', async () => {
    // Scrapes that began before this time have ended, so later queries see the same samples.
    scrapedMs = Date.now() - 2000;
    return (await prometheus.query(complete, scrapedMs)).length > 0;
  });
});

after(async () => {
  await prometheus?.stop();
  server.close();
});

const readHealth = async (variables: Variables, atMs = scrapedMs): Promise<string[]> =>
  (await readTiles(prometheus, 'members', { __range: '2h', __interval: '1m', ...variables }, atMs)).slice(0, 4);
/** Prometheus has no current samples then, as if all targets had been removed. */
const inAnHour = (): number => scrapedMs + 3_600_000;

for (const [cluster, [, , expected]] of Object.entries(clusters)) {
  test(`the tiles of the cluster ${cluster}, whichever members are selected`, async () => {
    for (const member of ['.*', 'm2']) assert.equal((await readHealth({ cluster, member })).join(' | '), expected);
  });
}

for (const count of [3, 20]) {
  test(`the tiles show only the sick one of ${count} clusters, with its name`, async () => {
    const cluster = ['two-of-five', 'standby', 'one', ...Object.keys(healthyClusters)].slice(0, count).join('|');
    assert.deepEqual(
      await readHealth({ cluster }),
      ['No quorum', 'None', '2 of 5', 'Exceeded'].map((text) => `shop/two-of-five ${text} (red)`),
    );
  });
}

test('the leader tile shows the cluster that has lost a voter', async () => {
  const [, leaderTile] = await readHealth({ cluster: 'one|failed-over|five' });
  assert.equal(leaderTile, 'shop/failed-over m1 (green)');
});

test('a cluster whose pods are all gone is neither green nor blank', async () => {
  assert.deepEqual(await readHealth({ cluster: 'five' }, inAnHour()), [
    'No members (orange)',
    ...Array(3).fill('No data (orange)'),
  ]);
});

test('a graph of rare events omits the series that are zero', async () => {
  const { expr } = listPanels('members').find(({ title }) => title === 'Queued requests')!.targets![0]!;
  const samples = await prometheus.query(expandQuery(expr, { cluster: 'two-of-five' }), scrapedMs);
  assert.deepEqual(
    samples.map(({ metric }) => metric['pod']),
    ['m2'],
  );
});

test('the lag graph names each follower', async () => {
  const { expr } = listPanels('members').find(({ title }) => title === 'Follower lag, in entries')!.targets![0]!;
  const samples = await prometheus.query(expandQuery(expr, { cluster: 'three-of-five' }), scrapedMs);
  assert.deepEqual(samples.map(({ metric, value }) => `${metric['name']}: ${value[1]}`).sort(), ['m2: 9000', 'm3: 40']);
});

test('the fleet table has one line for each cluster, worst first', async () => {
  const table = listPanels('operator')[0]!;
  const properties = table.fieldConfig.overrides.flatMap((override) => override.properties);
  const mappings = properties.find(({ id }) => id === 'mappings')!.value as readonly Mapping[];
  const samples = await prometheus.query(`sort_desc(${expandQuery(table.targets![0]!.expr, {})})`, scrapedMs);
  assert.deepEqual(
    samples.map(({ metric }) => metric['name']),
    Object.keys(fleet),
  );
  for (const { metric, value } of samples) {
    const { text, color } = mappings.flatMap(({ options }) => options[value[1]] ?? [])[0]!;
    assert.equal(`${text} (${color})`, metric['name']);
  }
});

test("the operator's tiles show the worst installation, and are green only while an operator reports", async () => {
  assert.equal(
    (await readTiles(prometheus, 'operator', {}, scrapedMs)).join(' | '),
    '1 (red) | 0 (green) | 2 (orange) | 0 (green) | 1 (orange) | 1 (orange) | 0 (green) | 0 (red)',
  );
  assert.deepEqual(await readTiles(prometheus, 'operator', {}, inAnHour()), [
    ...Array(7).fill('No data (orange)'),
    '0 (red)',
  ]);
  otherOperator.operator_leader = 1;
  await until('a green tile', async () => (await readTiles(prometheus, 'operator', {})).at(-1) === '1 (green)');
});
