/**
 * `npm run bench:etcd`: compares three etcd members with three Quorate members using etcd's own `benchmark`. The
 * systems take turns on the same disk and fsync every write. The output is the ratio of the medians; above 1, Quorate
 * is better. `etcd` and `benchmark` must be on PATH. The load generator shares the machine with the members.
 */

import { isInstalled } from '../../tools/run-command.ts';
import { residentMiB, waitUntilIdle } from '../large/members.ts';
import { fillStore } from '../large/store/fill-store.ts';
import { describeMachine } from '../report.ts';
import { Acknowledged, assertComparable, sequentialKey } from './acknowledged.ts';
import { APPLICATIONS, type Application, measureApplication, WARM_UP_PUTS } from './applications.ts';
import { makeCertificates } from './certificates.ts';
import { table } from './comparison.ts';
import { CONTROL_PLANE, prepareControlPlane } from './control-plane/run.ts';
import { AFTER_DELETES, measureAfterDeletes } from './deleted-keys.ts';
import { etcd } from './etcd.ts';
import { FIXED_COSTS, measureFixedCosts } from './fixed-costs.ts';
import { LARGE_LISTS, measureLargeLists, READ_GAP } from './large-lists.ts';
import { buildLoadGenerator } from './load-generator.ts';
import { type Load, loadsOf, manyKeys, QUICK_SHARE, RANGED_KEY, VALUE_BYTES, warmUp } from './loads.ts';
import { leaderOf, type RunningCluster, type StartOptions, type System, withClient } from './member-process.ts';
import { LOCK_REQUESTS, measureNodeClient, NODE_CLIENTS, TRANSPORTS } from './node-clients.ts';
import { alternateWithPauses, PAUSE_MS, type Prepare } from './pause.ts';
import { quorate, releasedQuorate } from './quorate.ts';
import { type Cost, runLoad } from './run-load.ts';
import { threadTable } from './thread-times.ts';
import { etcdVersion } from './version.ts';
import { withWatchedKeys } from './watched-keys.ts';
import { measureWriteGap } from './write-gap.ts';

const WRITE_GAP = 'Write downtime after kill -9 of the leader (ms)';
const QUIET_MEMORY = 'Resident memory at the end of a pause (MiB)';
const SCENARIOS = [NODE_CLIENTS, CONTROL_PLANE, LARGE_LISTS, AFTER_DELETES, FIXED_COSTS];

type Options = {
  readonly quick: boolean;
  readonly rounds?: number;
  readonly only: string;
  readonly lastRelease: boolean;
};
type Recorded = { readonly costs: Map<string, Cost[]>; readonly figures: Map<string, number[]> };
type Session = {
  readonly isQuick: boolean;
  readonly rounds: number;
  readonly loads: readonly Load[];
  readonly recorded: ReadonlyMap<System, Recorded>;
};

export async function compareWithEtcd(options: Options): Promise<void> {
  const programs = options.only === NODE_CLIENTS ? ['etcd'] : ['etcd', 'benchmark'];
  const missing = programs.filter((program) => !isInstalled(program));
  if (missing.length > 0) {
    console.error(
      `bench:etcd: ${missing.join(' and ')} not on PATH: install etcd, and build tools/benchmark from its source`,
    );
    process.exit(2);
  }

  console.log(`etcd ${etcdVersion()}`);

  const rounds = options.rounds ?? (options.quick ? 1 : 3);
  const isSelected = (name: string): boolean => options.only.split(',').some((prefix) => name.startsWith(prefix));
  const loads = loadsOf(options.quick).filter(({ name }) => isSelected(name));
  const applications = APPLICATIONS.filter(({ name }) => isSelected(name));
  if (applications.length > 0 && !isInstalled('go')) {
    console.error('bench:etcd: go not on PATH: install it for the application workloads, or select others with --only');
    process.exit(2);
  }
  if (loads.length + applications.length === 0 && !SCENARIOS.some(isSelected)) {
    const names = new Set([...[...loadsOf(false), ...APPLICATIONS].map(({ name }) => name), ...SCENARIOS]);
    console.error(`bench:etcd: no workload matches --only '${options.only}'. Choose from: ${[...names].join('; ')}`);
    process.exit(2);
  }

  const baselines = options.lastRelease ? [releasedQuorate, etcd] : [etcd];
  const recorded = new Map<System, Recorded>(
    [quorate, ...baselines].map((system) => [system, { costs: new Map(), figures: new Map() }]),
  );
  const session = { isQuick: options.quick, rounds, loads, recorded };
  await alternate(session, async (system, title) => {
    for (const setting of ['few keys', 'TLS', 'many keys'] as const) {
      const selected = loads.filter((load) => load.setting === setting);
      if (selected.length > 0) await runSetting(session, system, selected, title);
    }
    for (const load of loads) if (load.setting === 'empty') await runSetting(session, system, [load], title);
  });
  await compareAfterPauses(session);
  if (applications.length > 0) await compareApplications(session, applications);
  if (isSelected(NODE_CLIENTS)) await alternate(session, (system, title) => runNodeClients(session, system, title));
  if (isSelected(CONTROL_PLANE)) await compareControlPlanes(session);
  if (isSelected(LARGE_LISTS)) await alternate(session, (system, title) => runLargeLists(session, system, title));
  if (isSelected(AFTER_DELETES)) await alternate(session, (system, title) => runAfterDeletes(session, system, title));
  if (isSelected(FIXED_COSTS)) await alternate(session, (system, title) => runFixedCosts(session, system, title));

  console.log(`\netcd ${etcdVersion()}, ${describeMachine()}, ${rounds} rounds, medians`);
  for (const baseline of baselines) {
    console.log(`\nQuorate / ${baseline.name} **ratio** (range of the rounds): above 1, Quorate is better\n`);
    console.log(table(recorded.get(quorate)!, recorded.get(baseline)!));
  }
  const threads = threadTable(recorded.get(quorate)!.costs);
  if (threads !== null) console.log(`\nQuorate’s CPU µs/request, by thread type\n\n${threads}`);
}

/** Runs all rounds in alternating order, so that background activity on the machine favors neither system. */
async function alternate(session: Session, run: (system: System, title: string) => Promise<void>): Promise<void> {
  const systems = [...session.recorded.keys()];
  for (let round = 0; round < session.rounds; round++) {
    for (const system of round % 2 === 0 ? systems.toReversed() : systems) {
      await run(system, describeRound(session, round, system));
    }
  }
}

/** Runs all rounds on one cluster per system. `prepare` loads a cluster, and returns the function that measures it. */
async function alternateOnSameClusters(
  session: Session,
  options: StartOptions,
  prepare: (system: System, cluster: RunningCluster) => Promise<(title: string) => Promise<void>>,
): Promise<void> {
  await using clusters = new AsyncDisposableStack();
  const preparations = [...session.recorded.keys()].map(
    (system): Prepare =>
      async () => {
        const cluster = await system.start(options);
        clusters.defer(cluster.stop);
        const measure = await prepare(system, cluster);
        return (round) => measure(describeRound(session, round, system));
      },
  );
  await alternateWithPauses(preparations, session.rounds, PAUSE_MS * (session.isQuick ? QUICK_SHARE : 1));
}

function describeRound({ rounds }: Session, round: number, { name }: System): string {
  return `round ${round + 1} of ${rounds}, ${name}`;
}

function record(session: Session, system: System, title: string, load: string, cost: Cost): void {
  const { costs } = session.recorded.get(system)!;
  console.log(`${title}: ${describe(load, cost)}`);
  costs.getOrInsert(load, []).push(cost);
}

function recordFigure(session: Session, system: System, figure: string, value: number): void {
  const { figures } = session.recorded.get(system)!;
  figures.getOrInsert(figure, []).push(value);
}

async function compareAfterPauses(session: Session): Promise<void> {
  const loads = session.loads.filter(({ setting }) => setting === 'post-pause');
  if (loads.length === 0) return;
  await alternateOnSameClusters(session, {}, async (system, cluster) => {
    console.log(`post-pause: warming up ${system.name}`);
    await putRangedKey(cluster);
    for (const load of loads) await runLoad(cluster, load);
    return async (title) => {
      recordFigure(session, system, QUIET_MEMORY, residentMiB(cluster.members));
      for (const load of loads) {
        const cost = await runLoad(cluster, load);
        assertComparable(load, cost.failures);
        record(session, system, title, titleOf(load), cost);
      }
    };
  });
}

async function compareApplications(session: Session, applications: readonly Application[]): Promise<void> {
  const program = await buildLoadGenerator();
  await alternate(session, async (system, title) => {
    const cluster = await system.start();
    try {
      await runLoad(cluster, warmUp(session.isQuick, WARM_UP_PUTS));
      for (const application of applications) {
        const cost = await measureApplication(program, cluster, application, session.isQuick ? QUICK_SHARE : 1);
        record(session, system, title, application.name, cost);
      }
    } finally {
      await cluster.stop();
    }
  });
}

/** Each client gets new members. The rows of both transports are compared with the same run of `etcd3`. */
async function runNodeClients(session: Session, system: System, title: string): Promise<void> {
  for (const client of system === etcd ? (['etcd3'] as const) : TRANSPORTS) {
    const cluster = await system.start();
    try {
      const { costs, lockRequests } = await measureNodeClient(cluster, client, session.isQuick ? QUICK_SHARE : 1);
      if (lockRequests !== null) recordFigure(session, system, `${LOCK_REQUESTS}, ${client}`, lockRequests);
      for (const transport of client === 'etcd3' ? TRANSPORTS : [client])
        for (const [name, cost] of costs)
          record(session, system, title, `${NODE_CLIENTS}: ${name}, ${transport}`, cost);
    } finally {
      await cluster.stop();
    }
  }
}

async function compareControlPlanes(session: Session): Promise<void> {
  await alternateOnSameClusters(session, { tls: await makeCertificates() }, async (system, cluster) => {
    console.log(`${CONTROL_PLANE}: filling ${system.name}`);
    const measure = await prepareControlPlane(cluster, session.isQuick ? QUICK_SHARE : 1);
    return async (title) => {
      recordFigure(session, system, `${QUIET_MEMORY}, ${CONTROL_PLANE}`, residentMiB(cluster.members));
      record(session, system, title, CONTROL_PLANE, await measure());
    };
  });
}

async function runLargeLists(session: Session, system: System, title: string): Promise<void> {
  const cluster = await system.start();
  try {
    const { cost, readGapMs } = await measureLargeLists(cluster, session.isQuick ? QUICK_SHARE : 1);
    record(session, system, title, LARGE_LISTS, cost);
    recordFigure(session, system, READ_GAP, readGapMs);
  } finally {
    await cluster.stop();
  }
}

async function runAfterDeletes(session: Session, system: System, title: string): Promise<void> {
  const cluster = await system.start();
  try {
    const costs = await measureAfterDeletes(cluster, session.isQuick ? QUICK_SHARE : 1);
    for (const [load, cost] of costs) record(session, system, title, load, cost);
  } finally {
    await cluster.stop();
  }
}

async function runFixedCosts(session: Session, system: System, title: string): Promise<void> {
  const cluster = await system.start({ tls: await makeCertificates() });
  try {
    for (const [figure, value] of await measureFixedCosts(cluster, session.isQuick ? QUICK_SHARE : 1)) {
      console.log(`${title}: ${figure}: ${Math.round(value)}`);
      recordFigure(session, system, figure, value);
    }
  } finally {
    await cluster.stop();
  }
}

async function runSetting(session: Session, system: System, loads: readonly Load[], title: string): Promise<void> {
  const { setting } = loads[0]!;
  const cluster = await system.start(setting === 'TLS' ? { tls: await makeCertificates() } : {});
  try {
    const acknowledged = new Acknowledged();
    await putRangedKey(cluster);
    acknowledged.addKeys([RANGED_KEY]);
    if (setting === 'many keys') await fillWithKeys(session, cluster);
    for (const load of [warmUp(session.isQuick), ...loads]) {
      const cost = await withWatchedKeys(cluster, load, () => runLoad(cluster, load));
      acknowledged.add(load, cost.failures);
      if (load.name !== 'warm-up') record(session, system, title, titleOf(load), cost);
    }
    if (setting !== 'few keys') return;
    const gap = await measureWriteGap(cluster);
    recordFigure(session, system, WRITE_GAP, gap.gapMs);
    acknowledged.addKeys(gap.acknowledged);
    const checked = await acknowledged.check(cluster);
    console.log(`${title}: write downtime ${Math.round(gap.gapMs)} ms; all ${checked} acknowledged keys are present`);
  } finally {
    await cluster.stop();
  }
}

async function putRangedKey(cluster: RunningCluster): Promise<void> {
  await withClient(await leaderOf(cluster), (client) =>
    client.put(RANGED_KEY).value(Buffer.alloc(VALUE_BYTES, 'v')).exec(),
  );
}

/** Writes every key of the key space that `benchmark` uses in the `many keys` setting. */
async function fillWithKeys(session: Session, cluster: RunningCluster): Promise<void> {
  await fillStore(cluster, {
    keys: manyKeys(session.isQuick),
    keyOf: (n) => Buffer.from(sequentialKey(n), 'latin1'),
    valueBytes: () => VALUE_BYTES,
  });
  // RocksDB compacts for a while after a bulk load, which would slow the next load by a varying amount.
  await waitUntilIdle(cluster);
}

function titleOf({ name, clients, isPaced }: Load): string {
  return isPaced ? name : `${name}, ${clients} ${clients === 1 ? 'client' : 'clients'}`;
}

function describe(title: string, cost: Cost): string {
  const failed = cost.failures > 0 ? `, ${cost.failures} FAILED` : '';
  return (
    `${title}: ${cost.perSecond === null ? '' : `${Math.round(cost.perSecond)}/s, `}p50 ${cost.p50Ms.toFixed(2)} ms, p99 ${cost.p99Ms.toFixed(2)} ms, ` +
    `${Math.round(cost.cpuUsPerRequest)} µs CPU, ${Math.round(cost.residentBytes / 2 ** 20)} MiB${failed}`
  );
}
