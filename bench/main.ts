/**
 * `npm run bench`: measures the performance of a three-member cluster of real processes on this machine, and identifies
 * the bottleneck. The load generator shares the machine with the members.
 */

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { parsePositive } from '../cli/terminal/values.ts';
import { changedFiles, readCommit } from '../tools/release/commit.ts';
import { cacheDirectory } from '../tools/test-runner/cache-directory.ts';
import { measureMissing, PUBLISHED } from './all.ts';
import { compareAllocations, MAX_GROWTH_PERCENT } from './allocations.ts';
import { measureBackup, measureFollow } from './backup.ts';
import { measureCaches } from './caches.ts';
import { cleanUpOnExit } from './clean-up-on-exit.ts';
import { etcd } from './etcd/etcd.ts';
import { compareWithEtcd } from './etcd/measure.ts';
import { measureFailovers } from './failover.ts';
import { measureFaults, parseFaults } from './faults/measure.ts';
import { HOST_PROGRAMS } from './faults/run-isolated.ts';
import { measureIdle } from './idle.ts';
import type { Load } from './large/load.ts';
import { largeLoads } from './large/loads.ts';
import { measureLarge } from './large/measure.ts';
import { titleOf } from './large/run.ts';
import { measureLinks, parseCases } from './links/measure.ts';
import { measureLoads, parseSelection } from './loads.ts';
import { measureOperator } from './operator/measure.ts';
import { measurePast, type PastOptions } from './past.ts';
import { MAX_PROMOTED_BYTES, measurePromotions } from './promotions.ts';
import { measureRewind } from './rewind.ts';
import { selectionOption } from './selection-option.ts';
import { type GrowthOptions, measureGrowth } from './stores/growth.ts';
import { measureStores, parseBaselines, type StoresOptions } from './stores/measure.ts';
import { PROTOCOLS, STORES, WORKLOADS } from './stores/workloads.ts';
import { measureSwitchovers } from './switchover.ts';

const program = new Command('bench')
  .description('Benchmark a three-member cluster on this machine.')
  .showHelpAfterError('(run bench --help to list the benchmarks)');

program
  .command('loads', { isDefault: true })
  .description('measure throughput, latency, CPU time and memory (default)')
  .option('--seconds <n>', 'duration of each workload', parsePositive, 5)
  .option('--only <names>', 'run only the workloads whose names contain this text', parseSelection, '')
  .action(({ seconds, only }: { seconds: number; only: string }) => measureLoads(seconds * 1000, only));

program
  .command('all')
  .description('repeat the measurements of docs/reference/performance.md; run it again to resume')
  .option('--out <directory>', 'directory for the results (default: a cache directory for this commit)')
  .addHelpText(
    'after',
    '\nThe last step runs .ci/run, which installs packages and needs a disposable Kubernetes cluster.',
  )
  .action(async ({ out }: { out?: string }) => {
    requirePrograms(
      ...HOST_PROGRAMS,
      'benchmark',
      'go',
      'iptables',
      'tc',
      'strace',
      'kube-apiserver',
      'kube-controller-manager',
    );
    if (out === undefined && changedFiles().length > 0)
      program.error('error: the checkout has changes, but results are kept by commit: commit them, or pass --out');
    const directory = out ?? join(cacheDirectory, 'benchmarks', readCommit().hash);
    const failed = await measureMissing(PUBLISHED, directory);
    console.log(`\nThe results are in ${directory}.`);
    if (failed.length > 0) program.error(`error: ${failed.join(', ')} failed: fix the cause, and run this again`);
  });

program
  .command('etcd')
  .description(
    "Compare three-member Quorate and etcd clusters with etcd's benchmark tool, its Go recipes, Node.js clients and a Kubernetes load.",
  )
  .option('--quick', 'run one short round as a smoke test', false)
  .option(
    '--rounds <n>',
    'rounds per workload, alternating between the systems (default: 3, or 1 with --quick)',
    parsePositive,
  )
  .option('--only <names>', 'comma-separated name prefixes of the workloads to run', '')
  .option('--last-release', 'also compare with the last release of Quorate; requires the git history', false)
  .action(compareWithEtcd);

program
  .command('stores')
  .description('compare the CPU time of gets, lists, updates and deletes on stores of several sizes; requires Go')
  .addOption(selectionOption('--stores <names>', 'stores', STORES, '30MB'))
  .addOption(selectionOption('--only <names>', 'workloads', WORKLOADS))
  .addOption(selectionOption('--protocols <names>', 'protocols', PROTOCOLS))
  .addOption(againstOption())
  .option('--members <n>', 'members per cluster', parsePositive, 1)
  .option('--tls', 'use TLS for clients and peers', false)
  .option('--rounds <n>', 'rounds per workload, alternating between the systems', parsePositive, 3)
  .option('--seconds <n>', 'duration of a round', parseScale, 0.5)
  .action((options: StoresOptions) => {
    requirePrograms('go', ...(options.against.includes(etcd) ? ['etcd'] : []));
    return measureStores(options);
  });

program
  .command('growth')
  .description("grow a store beyond the largest cache, and report a member's memory and longest stall; requires Go")
  .option('--limit-mib <n>', 'the memory limit, of which the cache takes half', parsePositive, 2048)
  .option('--cgroup <directory>', 'an empty memory cgroup that has this limit, and that the member joins')
  .action((options: GrowthOptions) => {
    requirePrograms('go');
    return measureGrowth(options);
  });

program
  .command('allocations')
  .description(
    `fail if a put or a range allocates over ${MAX_GROWTH_PERCENT}% more than in the last release; requires the git history`,
  )
  .action(async () => {
    for (const regression of await compareAllocations()) {
      console.error(`error: ${regression}, and the limit is ${MAX_GROWTH_PERCENT}%: find the commit with git bisect`);
      process.exitCode = 1;
    }
  });

program
  .command('promotions')
  .description(`fail if a put or a get moves over ${MAX_PROMOTED_BYTES} bytes to V8's old generation`)
  .action(async () => {
    for (const regression of await measurePromotions()) {
      console.error(`error: ${regression}, and the limit is ${MAX_PROMOTED_BYTES}: find the commit with git bisect`);
      process.exitCode = 1;
    }
  });

program
  .command('failover')
  .description('measure write downtime when the leader crashes or stops responding')
  .option('--rounds <n>', 'failovers per failure type', parsePositive, 10)
  .action(({ rounds }: { rounds: number }) => measureGaps(rounds));

program
  .command('faults')
  .description('compare with etcd while one member has a lasting fault; requires Linux, etcd, iptables and strace')
  .option(
    '--seconds <n>',
    'duration of each of the four runs per fault; the second half is measured',
    parsePositive,
    40,
  )
  .option('--rounds <n>', 'rounds per fault', parsePositive, 1)
  .option('--only <names>', 'comma-separated faults (default: all eight)', parseFaults)
  .option('--last-release', 'compare with the last release of Quorate instead; requires the git history', false)
  .action(
    ({
      seconds,
      rounds,
      only,
      lastRelease,
    }: {
      seconds: number;
      rounds: number;
      only?: readonly string[];
      lastRelease: boolean;
    }) => {
      requirePrograms(...HOST_PROGRAMS, 'iptables', 'strace');
      return measureFaults(seconds * 1000, rounds, lastRelease ? 'last release' : 'etcd', only);
    },
  );

program
  .command('links')
  .description('compare with etcd on long and narrow links; requires Linux, etcd, tc and strace')
  .option('--seconds <n>', 'duration of each measurement', parsePositive, 15)
  .option('--only <names>', 'comma-separated cases (default: all six)', parseCases)
  .action(({ seconds, only }: { seconds: number; only?: readonly string[] }) => {
    requirePrograms(...HOST_PROGRAMS, 'tc', 'strace');
    return measureLinks(seconds * 1000, only);
  });

program
  .command('idle')
  .description('measure the resident memory of idle members, and the duration of quorate get')
  .option('--seconds <n>', 'idle time before each memory measurement', parsePositive, 20)
  .action(async ({ seconds }: { seconds: number }) => {
    const { bootstrappedMiB, restartedMiB, getTimesMs } = await measureIdle(seconds * 1000);
    console.log(`largest idle member after bootstrap: ${bootstrappedMiB.toFixed(0)} MiB`);
    console.log(`largest idle member after a restart: ${restartedMiB.toFixed(0)} MiB`);
    console.log(`quorate get: ${describe(getTimesMs)}`);
  });

program
  .command('caches')
  .description("measure the CPU time that each of the store's caches saves")
  .option('--rounds <n>', 'rounds with and without each cache', parsePositive, 7)
  .action(({ rounds }: { rounds: number }) => measureCaches(rounds));

program
  .command('backup')
  .description('measure the cost of backup and restore')
  .option('--gigabytes <n>', 'size of the store', parsePositive, 1)
  .action(({ gigabytes }: { gigabytes: number }) => measureBackup(gigabytes));

program
  .command('rewind')
  .description('measure the time and peak memory of rewind --from, for 1 and 100,000 keys of 100 MB and 1 GB stores')
  .option('--scale <factor>', 'multiplier for the sizes of the stores and for the 100,000 keys', parseScale, 1)
  .action(({ scale }: { scale: number }) => measureRewind(scale));

program
  .command('past')
  .description("compare a member's CPU time for reads of a past revision, snapshots and revert")
  .addOption(againstOption())
  .option('--rounds <n>', 'rounds per workload, alternating between the systems', parsePositive, 3)
  .option('--scale <factor>', 'multiplier for the numbers of keys', parseScale, 1)
  .action((options: PastOptions) => {
    if (options.against.includes(etcd)) requirePrograms('etcd', 'etcdctl');
    return measurePast(options);
  });

program
  .command('follow')
  .description('measure member CPU time per put, with and without log archiving')
  .option('--rounds <n>', 'alternating runs with and without archiving', parsePositive, 5)
  .action(({ rounds }: { rounds: number }) => measureFollow(rounds, 8000));

program
  .command('switchover')
  .alias('take-over')
  .description('measure write downtime during a switchover from etcd; requires etcd on PATH')
  .option('--rounds <n>', 'number of switchovers', parsePositive, 5)
  .option('--writes <n>', 'writes per second', parsePositive, 500)
  .action(async ({ rounds, writes }: { rounds: number; writes: number }) => {
    console.log(`write downtime: ${describe(await measureSwitchovers(rounds, writes))}`);
  });

program
  .command('operator')
  .description(
    'measure operator memory and reconciliation rate; requires etcd, kube-apiserver and kube-controller-manager on PATH',
  )
  .option('--clusters <n>', 'number of RaftClusters, with simulated members', parsePositive, 100)
  .action(({ clusters }: { clusters: number }) => measureOperator(clusters, 60_000));

program
  .command('large')
  .description('run workloads with many keys, watches, leases and clients; takes hours and 60 GB of disk')
  .addOption(selectionOption('--only <names>', 'workloads, each of which writes the keys that it needs', largeLoads))
  .option('--scale <factor>', 'multiplier for the numbers of keys, watches, leases or clients below', parseScale, 1)
  .option('--rounds <n>', 'rounds per workload, of which the median is reported', parsePositive, 1)
  .option('--etcd', 'also run the workloads against etcd, which must be on PATH', false)
  .addHelpText('after', `\nWorkloads:\n${largeLoads.map((load) => `  ${titleOf(load, 1)}`).join('\n')}`)
  .action(
    ({
      only,
      scale,
      rounds,
      etcd: withEtcd,
    }: {
      only: readonly Load[];
      scale: number;
      rounds: number;
      etcd: boolean;
    }) => measureLarge(only, scale, rounds, withEtcd),
  );

cleanUpOnExit();
await program.parseAsync();

function requirePrograms(...programs: string[]): void {
  const missing = programs.filter((name) => spawnSync(name, ['--version']).error !== undefined);
  if (missing.length > 0) program.error(`error: ${missing.join(', ')} not found: install them, or add them to PATH`);
}

function againstOption(): Option {
  return new Option('--against <systems>', 'comma-separated: etcd, last-release, or the directory of another checkout')
    .argParser(parseBaselines)
    .default([etcd], 'etcd');
}

function parseScale(text: string): number {
  const share = Number(text);
  if (share > 0 && share <= 100) return share;
  throw new InvalidArgumentError('It must be a number such as 0.01.');
}

async function measureGaps(rounds: number): Promise<void> {
  for (const kind of ['killed', 'silent'] as const) {
    console.log(`leader ${kind}: no write acknowledged for ${describe(await measureFailovers(kind, rounds))}`);
  }
}

function describe(timesMs: readonly number[]): string {
  const sorted = timesMs.toSorted((a, b) => a - b);
  const [least, median, most] = [sorted[0]!, sorted[Math.floor(sorted.length / 2)]!, sorted.at(-1)!].map(Math.round);
  return `${median} ms (median of ${sorted.length}; ${least} to ${most})`;
}
