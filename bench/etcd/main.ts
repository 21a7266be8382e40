/**
 * `npm run bench:etcd`: compares three etcd members with three Quorate members using etcd's own `benchmark`. The
 * systems take turns on the same disk and fsync every write. The output is the ratio of the medians; above 1, Quorate
 * is better. `etcd` and `benchmark` must be on PATH. The load generator shares the machine with the members.
 */

import { mkdtemp } from 'node:fs/promises';
import { availableParallelism, cpus, release, tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { parsePositive } from '../../cli/values.ts';
import { issue, makeCa } from '../../node/transport/testing/certificates.ts';
import { isInstalled } from '../../tools/run-command.ts';
import { cleanUpOnExit } from '../clean-up-on-exit.ts';
import { waitUntilIdle } from '../large/members.ts';
import { fillStore } from '../large/store/fill-store.ts';
import { Acknowledged, sequentialKey } from './acknowledged.ts';
import { cell, type Rounds, table } from './comparison.ts';
import { CONTROL_PLANE, prepareControlPlane } from './control-plane/run.ts';
import { AFTER_DELETES, measureAfterDeletes } from './deleted-keys.ts';
import { etcd } from './etcd.ts';
import { LARGE_LISTS, measureLargeLists, READ_GAP } from './large-lists.ts';
import { type Load, loadsOf, manyKeys, QUICK_SHARE, RANGED_KEY, type Setting, VALUE_BYTES, warmUp } from './loads.ts';
import { leaderOf, type RunningCluster, type StartOptions, type System, withClient } from './member-process.ts';
import { quorate } from './quorate.ts';
import { type Cost, runLoad } from './run-load.ts';
import { threadTable } from './thread-times.ts';
import { etcdVersion } from './version.ts';
import { withWatchedKeys } from './watched-keys.ts';
import { measureWriteGap } from './write-gap.ts';

const options = new Command('bench:etcd')
  .description("Compare three-member Quorate and etcd clusters with etcd's benchmark tool and a Kubernetes load.")
  .option('--quick', 'run one short round as a smoke test', false)
  .option(
    '--rounds <n>',
    'rounds per workload, alternating between the systems (default: 3, or 1 with --quick)',
    parsePositive,
  )
  .option('--only <names>', 'comma-separated name prefixes of the workloads to run', '')
  .parse()
  .opts<{ quick: boolean; rounds?: number; only: string }>();

const missing = ['etcd', 'benchmark'].filter((program) => !isInstalled(program));
if (missing.length > 0) {
  console.error(
    `bench:etcd: ${missing.join(' and ')} not on PATH: install etcd, and build tools/benchmark from its source`,
  );
  process.exit(2);
}

cleanUpOnExit();
console.log(`etcd ${etcdVersion()}`);

const rounds = options.rounds ?? (options.quick ? 1 : 3);
const isSelected = (name: string): boolean => options.only.split(',').some((prefix) => name.startsWith(prefix));
const loads = loadsOf(options.quick).filter(({ name }) => isSelected(name));
if (loads.length === 0 && ![CONTROL_PLANE, LARGE_LISTS, AFTER_DELETES].some(isSelected)) {
  const names = new Set([...loadsOf(false).map(({ name }) => name), CONTROL_PLANE, LARGE_LISTS, AFTER_DELETES]);
  console.error(`bench:etcd: no workload matches --only '${options.only}'. Choose from: ${[...names].join('; ')}`);
  process.exit(2);
}

type Recorded = { readonly costs: Map<string, Cost[]>; readonly gapsMs: number[]; readonly readGapsMs: number[] };
const recorded = new Map<System, Recorded>(
  [quorate, etcd].map((system) => [system, { costs: new Map(), gapsMs: [], readGapsMs: [] }]),
);
await alternate(async (system, title) => {
  for (const setting of ['few keys', 'TLS', 'many keys'] as const) {
    if (loads.some((load) => load.setting === setting)) await runSetting(system, setting, title);
  }
});
if (isSelected(CONTROL_PLANE)) await compareControlPlanes();
if (isSelected(LARGE_LISTS)) await alternate(runLargeLists);
if (isSelected(AFTER_DELETES)) await alternate(runAfterDeletes);

console.log(
  `\netcd ${etcdVersion()}, Node ${process.version}, Linux ${release()}, ${availableParallelism()} cores (${cpus()[0]?.model ?? 'unknown'}), ` +
    `${rounds} rounds, medians\n\nQuorate / etcd **ratio**: above 1, Quorate is better\n`,
);
console.log(table(recorded.get(quorate) as Rounds, recorded.get(etcd) as Rounds));
if (isSelected(LARGE_LISTS))
  console.log(`\n${READ_GAP}: ${cell(recorded.get(quorate)!.readGapsMs, recorded.get(etcd)!.readGapsMs, 0, false)}`);
const threads = threadTable(recorded.get(quorate)!.costs);
if (threads !== null) console.log(`\nQuorate’s CPU µs/request, by thread type\n\n${threads}`);

/** Runs all rounds in alternating order, so that background activity on the machine favors neither system. */
async function alternate(run: (system: System, title: string) => Promise<void>): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    for (const system of round % 2 === 0 ? [etcd, quorate] : [quorate, etcd]) {
      await run(system, `round ${round + 1} of ${rounds}, ${system.name}`);
    }
  }
}

function record(system: System, title: string, load: string, cost: Cost): void {
  const { costs } = recorded.get(system)!;
  console.log(`${title}: ${describe(load, cost)}`);
  costs.set(load, [...(costs.get(load) ?? []), cost]);
}

async function compareControlPlanes(): Promise<void> {
  const clusters: RunningCluster[] = [];
  const runners = new Map<System, () => Promise<Cost>>();
  try {
    for (const system of [quorate, etcd]) {
      console.log(`${CONTROL_PLANE}: filling ${system.name}`);
      const cluster = await system.start({ tls: await makeCertificates() });
      clusters.push(cluster);
      runners.set(system, await prepareControlPlane(cluster, options.quick ? QUICK_SHARE : 1));
    }
    await alternate(async (system, title) => record(system, title, CONTROL_PLANE, await runners.get(system)!()));
  } finally {
    for (const cluster of clusters) await cluster.stop();
  }
}

async function runLargeLists(system: System, title: string): Promise<void> {
  const cluster = await system.start();
  try {
    const { cost, readGapMs } = await measureLargeLists(cluster, options.quick ? QUICK_SHARE : 1);
    record(system, title, LARGE_LISTS, cost);
    recorded.get(system)!.readGapsMs.push(readGapMs);
  } finally {
    await cluster.stop();
  }
}

async function runAfterDeletes(system: System, title: string): Promise<void> {
  const cluster = await system.start();
  try {
    const costs = await measureAfterDeletes(cluster, options.quick ? QUICK_SHARE : 1);
    for (const [load, cost] of costs) record(system, title, load, cost);
  } finally {
    await cluster.stop();
  }
}

async function runSetting(system: System, setting: Setting, title: string): Promise<void> {
  const cluster = await system.start(setting === 'TLS' ? { tls: await makeCertificates() } : {});
  try {
    const acknowledged = new Acknowledged();
    await withClient(await leaderOf(cluster), (client) =>
      client.put(RANGED_KEY).value(Buffer.alloc(VALUE_BYTES, 'v')).exec(),
    );
    acknowledged.addKeys([RANGED_KEY]);
    if (setting === 'many keys') await fillWithKeys(cluster);
    for (const load of [warmUp(options.quick), ...loads.filter((each) => each.setting === setting)]) {
      const cost = await withWatchedKeys(cluster, load, () => runLoad(cluster, load));
      acknowledged.add(load, cost.failures);
      if (load.name !== 'warm-up') record(system, title, titleOf(load), cost);
    }
    if (setting !== 'few keys') return;
    const gap = await measureWriteGap(cluster);
    recorded.get(system)!.gapsMs.push(gap.gapMs);
    acknowledged.addKeys(gap.acknowledged);
    const checked = await acknowledged.check(cluster);
    console.log(`${title}: write downtime ${Math.round(gap.gapMs)} ms; all ${checked} acknowledged keys are present`);
  } finally {
    await cluster.stop();
  }
}

/** Writes every key of the key space that `benchmark` uses in the `many keys` setting. */
async function fillWithKeys(cluster: RunningCluster): Promise<void> {
  await fillStore(cluster, {
    keys: manyKeys(options.quick),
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
