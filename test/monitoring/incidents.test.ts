/**
 * Runs incidents on a real cluster, and checks what Prometheus then shows: the values of the dashboard's panels, and
 * which alerts fire. The alerts run without their `for` durations, which alert-timelines.ts covers.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { memberAlerts } from '../../monitoring/alerts/member-alerts.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { expandLegend, expandQuery, readDashboard } from './dashboard-file.ts';
import { panelQueries } from './panel-queries.ts';
import { Prometheus } from './prometheus.ts';
import { readTiles } from './tiles.ts';

/** An exact value, or inclusive bounds. */
type Value = number | readonly [number, number];
type Roles = { readonly leader: Member; readonly follower: Member; readonly other: Member; readonly term: number };
type Expected = {
  /** By panel and legend. Rates are totals since the incident began. A series that is not listed must be 0. */
  readonly panels: Readonly<Record<string, Readonly<Record<string, Value>>>>;
  /** The text and color of each overview tile. */
  readonly tiles: readonly string[];
  /** The member whose election is annotated. */
  readonly newLeader?: Member;
  readonly alerts: readonly string[];
};
type Incident = { readonly name: string; run(cluster: LocalCluster, roles: Roles): Promise<Expected> };

/** The machine's speed and free space can raise these alerts, so they count only where an incident expects them. */
const ALERTS_OF_THE_MACHINE = ['CommitSlow', 'LogSyncSlow', 'EventLoopLagging', 'VolumeFillingUp'];
const ONE_MEMBER_DOWN = ['MemberDown', 'PeerUnreachable', 'QuorumAtRisk'];
const STALL_MS = 2000;

/** Prometheus extrapolates an increase to the edges of its window. */
const about = (count: number): Value => [count * 0.99, count * 1.25];
const each = (members: readonly Member[], value: Value) => Object.fromEntries(members.map(({ name }) => [name, value]));
const allCached = (members: readonly Member[], keys: number) =>
  Object.fromEntries(members.flatMap(({ name }) => [name, `cached ${name}`]).map((legend) => [legend, keys]));
const termTiles = (term: number, elections: number) => [`${term} (blue)`, `${elections} (blue)`];
const healthy = ({ name }: Member, term: number) => [
  'Accepted (green)',
  `${name} (green)`,
  '3 of 3 (green)',
  '1 (green)',
  ...termTiles(term, 0),
];
const oneDown = ({ name }: Member, term: number, elections = 0) => [
  'Accepted (green)',
  `${name} (green)`,
  '2 of 3 (orange)',
  '0 (orange)',
  ...termTiles(term, elections),
];
const votersUp = (up: number) => ({ Voters: { up, total: 3, quorum: 2 }, 'Member states': { Member: up } });

/** The incidents run in this order on one cluster. All members are running again at the start of each. */
const incidents: readonly Incident[] = [
  {
    name: 'idle',
    run: async ({ members }, { leader, term }) => ({
      panels: {
        ...votersUp(3),
        Leadership: { [leader.name]: 1 },
        Terms: each(members, term),
        'Quorum-critical': {},
        Elections: {},
        'Leader changes': {},
        'Committed writes': {},
        'Rejected writes': {},
        Snapshots: {},
        'Follower lag, in entries': {},
        'Errors per second': {},
        'Memory used': each(members, [1e-6, 1]),
      },
      tiles: healthy(leader, term),
      alerts: [],
    }),
  },
  {
    name: '100 writes to a follower and 40 to the leader',
    run: async (cluster, { leader, follower, term }) => {
      // The client library would retry on a busy machine, and every attempt counts as a write.
      const put = async ({ url, name }: Member, count: number) => {
        for (let at = 0; at < count; at++) await fetch(`${url}/v1/kv/${name}/${at}`, { method: 'PUT', body: 'value' });
      };
      await Promise.all([put(follower, 100), put(leader, 40)]);
      const panels = {
        'Committed writes': { [follower.name]: about(100), [leader.name]: about(40) },
        'Commits per second': { commits: about(140) },
        Commits: each(cluster.members, about(140)),
        Keys: allCached(cluster.members, 140),
        'Apply lag': {},
        'Pending writes': {},
      };
      return { panels, tiles: healthy(leader, term), alerts: [] };
    },
  },
  {
    name: 'a killed follower',
    run: async (cluster, { leader, follower, other, term }) => {
      await cluster.kill(follower);
      await fetch(`${leader.url}/v1/kv/${leader.name}/0`, { method: 'PUT', body: 'missed' });
      const panels = {
        'Follower lag, in entries': { [follower.name]: [1, 4] as const },
        ...votersUp(2),
        'Quorum-critical': each([leader, other], 1),
        Leadership: { [leader.name]: 1 },
        Elections: {},
      };
      return { panels, tiles: oneDown(leader, term), alerts: ONE_MEMBER_DOWN };
    },
  },
  {
    name: 'a restart, which replays the log',
    run: async (cluster, { leader, other, term }) => {
      // Each restart can count as a leader change. A third restart of `follower` could therefore fire LeaderChurn.
      await cluster.kill(other);
      cluster.restart(other);
      await cluster.settled();
      const panels = {
        ...votersUp(3),
        Leadership: { [leader.name]: 1 },
        'Committed writes': {},
        // The leader may record the time of the earlier writes.
        Commits: each(cluster.members, [0, 3]),
        Keys: allCached(cluster.members, 140),
      };
      return { panels, tiles: healthy(leader, term), alerts: [] };
    },
  },
  {
    name: 'a killed leader',
    run: async (cluster, { leader, follower, other, term: oldTerm }) => {
      await cluster.kill(leader);
      const successor = await cluster.leader([follower, other]);
      const { term } = await cluster.reportedStatusOf(successor);
      const panels = {
        ...votersUp(2),
        Leadership: { [successor.name]: 1 },
        'Terms and elections': { [`${successor.name} leads`]: term! },
        'Leader changes': each([follower, other], about(1)),
        // Both followers may campaign, and more than once.
        Elections: { won: about(1), 'started: LeaderLost': [1, 10], 'started: *': [0, 10], 'lost: *': [0, 10] },
      } as const;
      return {
        panels,
        tiles: oneDown(successor, term!, term! - oldTerm),
        newLeader: successor,
        alerts: ONE_MEMBER_DOWN,
      };
    },
  },
  {
    name: 'a stalled follower',
    run: async (cluster, { leader, follower, term }) => {
      follower.process.kill('SIGSTOP');
      await sleep(STALL_MS);
      follower.process.kill('SIGCONT');
      // Other scrapers, such as the console, must not take the stall away from Prometheus.
      await fetch(`${follower.url}/metrics`);
      const stalls = { ...each(cluster.members, [0, 30]), [follower.name]: [STALL_MS / 1000 - 0.1, 30] } as const;
      return {
        panels: { ...votersUp(3), 'Event loop': stalls },
        tiles: healthy(leader, term),
        alerts: ['EventLoopLagging'],
      };
    },
  },
  {
    name: 'a lost quorum',
    run: async (cluster, { follower, other, term }) => {
      await Promise.all([cluster.kill(follower), cluster.kill(other)]);
      const Elections = { 'stepped down: NoQuorum': about(1), 'started: *': [0, 99], 'lost: *': [0, 99] } as const;
      return {
        panels: { ...votersUp(1), Leadership: {}, Elections, 'Terms and elections': { 'no leader': term } },
        tiles: ['No quorum (red)', 'None (red)', '1 of 3 (red)', 'Exceeded (red)', ...termTiles(term, 0)],
        alerts: ['NoLeader', 'MemberDown', 'PeerUnreachable'],
      };
    },
  },
  {
    name: 'all members down',
    run: async (cluster) => {
      await Promise.all(cluster.members.map((member) => cluster.kill(member)));
      const tiles = [
        'All down (red)',
        'None (red)',
        'None (red)',
        'Exceeded (red)',
        'No data (orange)',
        'No data (orange)',
      ];
      return { panels: { Voters: { up: 0 } }, tiles, alerts: ['NoLeader', 'MemberDown'] };
    },
  },
];

describe('the dashboard and the alerts show', () => {
  let cluster: LocalCluster;
  let prometheus: Prometheus;

  before(async () => {
    // The long timeout keeps a busy machine from causing elections.
    cluster = await LocalCluster.form(3, ['--election-timeout=5s']);
    const targets = cluster.members.map(({ url, name }) => ({
      address: new URL(url).host,
      labels: { namespace: 'shop', quorate_dev_cluster: 'db', pod: name },
    }));
    const alerts = memberAlerts.map(({ name, expr }) => ({ alert: name, expr: expr('') }));
    prometheus = await Prometheus.start(targets, { alerts });
  });

  after(async () => {
    await prometheus?.stop();
    await cluster?.remove();
  });

  for (const { name, run } of incidents) {
    test(name, async () => {
      const roles = await recover(cluster);
      const startMs = Date.now();
      await scrapedAfter(prometheus, startMs, 'up == 1');
      const scrapedMs = Date.now();
      await scrapedAfter(prometheus, scrapedMs, 'up == 1');
      const expected = await run(cluster, roles);
      await scrapedAfter(prometheus, Date.now(), 'up');
      let problems: string[] = [];
      const isAsExpected = async () => {
        problems = [
          ...(await panelProblems(prometheus, expected, startMs)),
          ...(await overviewProblems(prometheus, expected, scrapedMs)),
          ...(await alertProblems(prometheus, expected)),
        ];
        return problems.length === 0;
      };
      await until('the expected values', isAsExpected, {
        timeoutMs: 40_000,
        maxIntervalMs: 1000,
        describeState: async () => problems.join('\n'),
      });
    });
  }
});

/** Restarts the members that are down, and prefers one of them as `follower`. */
async function recover(cluster: LocalCluster): Promise<Roles> {
  const down = cluster.members.filter(({ process }) => process.signalCode !== null);
  for (const member of down) cluster.restart(member);
  await cluster.settled();
  const leader = await cluster.leader();
  const [follower, other] = [...new Set([...down, ...cluster.members])].filter((member) => member !== leader);
  return { leader, follower: follower!, other: other!, term: (await cluster.reportedStatusOf(leader)).term! };
}

/** Waits until all three members have a sample that is newer than `timeMs` and meets the condition. */
async function scrapedAfter(prometheus: Prometheus, timeMs: number, condition: string): Promise<void> {
  const fresh = `timestamp(up) > ${timeMs / 1000} and ${condition}`;
  await until('a scrape of every member', async () => (await prometheus.query(fresh)).length === 3);
}

/** Evaluates the panels with a window that reaches back to the start of the incident. */
async function panelProblems(prometheus: Prometheus, { panels }: Expected, startMs: number): Promise<string[]> {
  const nowMs = Date.now();
  const window = `${nowMs - startMs}ms`;
  const problems: string[] = [];
  for (const [panel, values] of Object.entries(panels)) {
    const shown = new Map<string, number>();
    for (const { expr, legend } of panelQueries('members', window).filter((query) => query.panel === panel)) {
      const scale = /\brate\(/.test(expr) ? (nowMs - startMs) / 1000 : 1;
      for (const { metric, value } of await prometheus.query(expr.replaceAll('[5m]', `[${window}]`), nowMs)) {
        shown.set(expandLegend(legend, metric), Number(value[1]) * scale);
      }
    }
    if (shown.size === 0) problems.push(`${panel} has no data`);
    const required = Object.keys(values).filter((name) => !name.endsWith('*'));
    for (const name of new Set([...shown.keys(), ...required])) {
      const wanted = values[name] ?? values[name.replace(/: .*/, ': *')] ?? 0;
      const [least, most] = typeof wanted === 'number' ? [wanted, wanted] : wanted;
      const value = shown.get(name) ?? (least === 0 ? 0 : Number.NaN);
      if (!(value >= least && value <= most)) problems.push(`${panel} shows ${value} for '${name}', not ${wanted}`);
    }
  }
  return problems;
}

/** @param startMs a time at which Prometheus had no samples of the previous incident left */
async function overviewProblems(
  prometheus: Prometheus,
  { tiles, newLeader }: Expected,
  startMs: number,
): Promise<string[]> {
  const nowMs = Date.now();
  const period = `${nowMs - startMs}ms`;
  const { expr, titleFormat } = readDashboard('members').annotations.list[0]!;
  const marks = await prometheus.query(expandQuery(expr, { __interval: period }), nowMs);
  const shown = [
    ...(await readTiles(prometheus, 'members', { __range: period }, nowMs)),
    ...marks.map(({ metric }) => expandLegend(titleFormat, metric)),
  ].join(' | ');
  const wanted = [...tiles, ...(newLeader ? [`${newLeader.name} became the leader of shop/db`] : [])].join(' | ');
  return shown === wanted ? [] : [`the overview shows ${shown}, not ${wanted}`];
}

async function alertProblems(prometheus: Prometheus, { alerts }: Expected): Promise<string[]> {
  const samples = await prometheus.query('group by (alertname) (ALERTS{alertstate="firing"})');
  const firing = samples.map(({ metric }) => metric['alertname']!.replace(/^Quorate/, ''));
  assert.ok(alerts.every((alert) => memberAlerts.some(({ name }) => name === `Quorate${alert}`)));
  return [
    ...alerts.filter((name) => !firing.includes(name)).map((name) => `${name} does not fire`),
    ...firing.filter((name) => ![...alerts, ...ALERTS_OF_THE_MACHINE].includes(name)).map((name) => `${name} fires`),
  ];
}
