/**
 * `npm run bench:etcd`: compares three etcd members with three Quorate members using etcd's own `benchmark`. The
 * systems take turns on the same disk and fsync every write. The output is the ratio of the medians; above 1, Quorate
 * is better. `etcd` and `benchmark` must be on PATH. The load generator shares the machine with the members.
 */

import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { issue, makeCa } from '../../node/transport/testing/certificates.ts';
import { isInstalled } from '../../tools/run-command.ts';
import { waitUntilIdle } from '../large/members.ts';
import { fillStore } from '../large/store/fill-store.ts';
import { describeMachine } from '../report.ts';
import { Acknowledged, sequentialKey } from './acknowledged.ts';
import { cell, type Rounds, table } from './comparison.ts';
import { CONTROL_PLANE, prepareControlPlane } from './control-plane/run.ts';
import { AFTER_DELETES, measureAfterDeletes } from './deleted-keys.ts';
import { etcd } from './etcd.ts';
import { LARGE_LISTS, measureLargeLists, READ_GAP } from './large-lists.ts';
import { type Load, loadsOf, manyKeys, QUICK_SHARE, RANGED_KEY, VALUE_BYTES, warmUp } from './loads.ts';
import { leaderOf, type RunningCluster, type StartOptions, type System, withClient } from './member-process.ts';
import { quorate } from './quorate.ts';
import { type Cost, runLoad } from './run-load.ts';
import { threadTable } from './thread-times.ts';
import { etcdVersion } from './version.ts';
import { withWatchedKeys } from './watched-keys.ts';
import { measureWriteGap } from './write-gap.ts';

type Options = { readonly quick: boolean; readonly rounds?: number; readonly only: string };
type Recorded = { readonly costs: Map<string, Cost[]>; readonly gapsMs: number[]; readonly readGapsMs: number[] };
type Session = {
  readonly isQuick: boolean;
  readonly rounds: number;
  readonly loads: readonly Load[];
  readonly recorded: ReadonlyMap<System, Recorded>;
};

export async function compareWithEtcd(options: Options): Promise<void> {
  const missing = ['etcd', 'benchmark'].filter((program) => !isInstalled(program));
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
  if (loads.length === 0 && ![CONTROL_PLANE, LARGE_LISTS, AFTER_DELETES].some(isSelected)) {
    const names = new Set([...loadsOf(false).map(({ name }) => name), CONTROL_PLANE, LARGE_LISTS, AFTER_DELETES]);
    console.error(`bench:etcd: no workload matches --only '${options.only}'. Choose from: ${[...names].join('; ')}`);
    process.exit(2);
  }

  const recorded = new Map<System, Recorded>(
    [quorate, etcd].map((system) => [system, { costs: new Map(), gapsMs: [], readGapsMs: [] }]),
  );
  const session = { isQuick: options.quick, rounds, loads, recorded };
  await alternate(session, async (system, title) => {
    for (const setting of ['few keys', 'TLS', 'many keys'] as const) {
      const selected = loads.filter((load) => load.setting === setting);
      if (selected.length > 0) await runSetting(session, system, selected, title);
    }
    for (const load of loads) if (load.setting === 'empty') await runSetting(session, system, [load], title);
  });
  if (isSelected(CONTROL_PLANE)) await compareControlPlanes(session);
  if (isSelected(LARGE_LISTS)) await alternate(session, (system, title) => runLargeLists(session, system, title));
  if (isSelected(AFTER_DELETES)) await alternate(session, (system, title) => runAfterDeletes(session, system, title));

  console.log(
    `\netcd ${etcdVersion()}, ${describeMachine()}, ${rounds} rounds, medians\n\nQuorate / etcd **ratio**: above 1, Quorate is better\n`,
  );
  console.log(table(recorded.get(quorate) as Rounds, recorded.get(etcd) as Rounds));
  if (isSelected(LARGE_LISTS))
    console.log(`\n${READ_GAP}: ${cell(recorded.get(quorate)!.readGapsMs, recorded.get(etcd)!.readGapsMs, 0, false)}`);
  const threads = threadTable(recorded.get(quorate)!.costs);
  if (threads !== null) console.log(`\nQuorate’s CPU µs/request, by thread type\n\n${threads}`);
}

/** Runs all rounds in alternating order, so that background activity on the machine favors neither system. */
async function alternate(session: Session, run: (system: System, title: string) => Promise<void>): Promise<void> {
  for (let round = 0; round < session.rounds; round++) {
    for (const system of round % 2 === 0 ? [etcd, quorate] : [quorate, etcd]) {
      await run(system, `round ${round + 1} of ${session.rounds}, ${system.name}`);
    }
  }
}

function record(session: Session, system: System, title: string, load: string, cost: Cost): void {
  const { costs } = session.recorded.get(system)!;
  console.log(`${title}: ${describe(load, cost)}`);
  costs.set(load, [...(costs.get(load) ?? []), cost]);
}

async function compareControlPlanes(session: Session): Promise<void> {
  const clusters: RunningCluster[] = [];
  const runners = new Map<System, () => Promise<Cost>>();
  try {
    for (const system of [quorate, etcd]) {
      console.log(`${CONTROL_PLANE}: filling ${system.name}`);
      const cluster = await system.start({ tls: await makeCertificates() });
      clusters.push(cluster);
      runners.set(system, await prepareControlPlane(cluster, session.isQuick ? QUICK_SHARE : 1));
    }
    await alternate(session, async (system, title) =>
      record(session, system, title, CONTROL_PLANE, await runners.get(system)!()),
    );
  } finally {
    for (const cluster of clusters) await cluster.stop();
  }
}

async function runLargeLists(session: Session, system: System, title: string): Promise<void> {
  const cluster = await system.start();
  try {
    const { cost, readGapMs } = await measureLargeLists(cluster, session.isQuick ? QUICK_SHARE : 1);
    record(session, system, title, LARGE_LISTS, cost);
    session.recorded.get(system)!.readGapsMs.push(readGapMs);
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

async function runSetting(session: Session, system: System, loads: readonly Load[], title: string): Promise<void> {
  const { setting } = loads[0]!;
  const cluster = await system.start(setting === 'TLS' ? { tls: await makeCertificates() } : {});
  try {
    const acknowledged = new Acknowledged();
    await withClient(await leaderOf(cluster), (client) =>
      client.put(RANGED_KEY).value(Buffer.alloc(VALUE_BYTES, 'v')).exec(),
    );
    acknowledged.addKeys([RANGED_KEY]);
    if (setting === 'many keys') await fillWithKeys(session, cluster);
    for (const load of [warmUp(session.isQuick), ...loads]) {
      const cost = await withWatchedKeys(cluster, load, () => runLoad(cluster, load));
      acknowledged.add(load, cost.failures);
      if (load.name !== 'warm-up') record(session, system, title, titleOf(load), cost);
    }
    if (setting !== 'few keys') return;
    const gap = await measureWriteGap(cluster);
    session.recorded.get(system)!.gapsMs.push(gap.gapMs);
    acknowledged.addKeys(gap.acknowledged);
    const checked = await acknowledged.check(cluster);
    console.log(`${title}: write downtime ${Math.round(gap.gapMs)} ms; all ${checked} acknowledged keys are present`);
  } finally {
    await cluster.stop();
  }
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

async function makeCertificates(): Promise<NonNullable<StartOptions['tls']>> {
  const directory = await mkdtemp(join(tmpdir(), 'tls-'));
  const files = {
    certPath: join(directory, 'tls.crt'),
    keyPath: join(directory, 'tls.key'),
    caPath: join(directory, 'ca.crt'),
    allowedNames: null,
  };
  await issue(await makeCa('bench'), files, ['127.0.0.1', 'localhost']);
  return files;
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
