/** The loads of applications: locks, a queue and configuration reads, with the recipes of etcd's Go client. */
import { residentMiB } from '../large/members.ts';
import { LoadGenerator } from './load-generator.ts';
import type { RunningCluster } from './member-process.ts';
import { type Cost, startCpuMeter } from './run-load.ts';

export type Application = {
  readonly name: string;
  readonly workload: string;
  readonly workers: number;
  /** The default is 1. */
  readonly warmUpRounds?: number;
};

export const APPLICATIONS: readonly Application[] = [
  { name: 'application: 32 uncontended locks, on new members', workload: 'free-locks', workers: 32 },
  // On shared cores, V8 takes about half a minute to optimize the code of transactions.
  { name: 'application: 32 uncontended locks', workload: 'free-locks', workers: 32, warmUpRounds: 8 },
  { name: 'application: new lock name and session, 32 clients', workload: 'new-locks', workers: 32 },
  { name: 'application: 200 waiters on one lock', workload: 'one-lock', workers: 200 },
  { name: 'application: queue of 1,000, 1 client', workload: 'queue', workers: 1 },
  { name: 'application: list of 50 values of 2 KB, 8 clients', workload: 'list', workers: 8 },
  { name: 'application: get of 4 KB with 10% puts, 8 clients', workload: 'hot-get', workers: 8 },
];

/** A longer warm-up would hide that a new member serves locks slowly. */
export const WARM_UP_PUTS = 10_000;

const ROUND_MS = 4000;

/** Warms up, and then measures one round. @param share the fraction of the usual duration */
export async function measureApplication(
  program: string,
  cluster: RunningCluster,
  { workload, workers, warmUpRounds = 1 }: Application,
  share: number,
): Promise<Cost> {
  using generator = new LoadGenerator(program, cluster, { workload, workers, round: `${ROUND_MS * share}ms` });
  for (let count = 0; count < warmUpRounds; count++) await generator.runRound();
  const readCpu = await startCpuMeter(cluster);
  const { operations, ...round } = await generator.runRound();
  const residentBytes = residentMiB(cluster.members) * 2 ** 20;
  return { ...round, ...readCpu(operations), failures: 0, watchP99Ms: null, residentBytes };
}
