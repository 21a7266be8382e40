/** Runs one load against one cluster and measures the members' resource usage. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { type ThreadUsage, threadsOf, type Usage, usageOf } from '../process-usage.ts';
import { type BenchmarkReport, parseReport } from './benchmark-report.ts';
import type { Load } from './loads.ts';
import { leaderOf, type RunningCluster } from './member-process.ts';
import { type ThreadTimes, threadTimes } from './thread-times.ts';

export type Cost = Omit<BenchmarkReport, 'perSecond'> & {
  /** Requests per second, or null for a fixed-rate load. */
  readonly perSecond: number | null;
  /** The total CPU time of all members. */
  readonly cpuUsPerRequest: number;
  /** That CPU time by thread type, or null if thread statistics are unavailable. */
  readonly threads: ThreadTimes | null;
  /** The highest resident memory of any member. */
  readonly residentBytes: number;
};

/** Runs a load. A single client connects to the leader; multiple clients are spread over all members. */
export async function runLoad(cluster: RunningCluster, load: Load): Promise<Cost> {
  const leader = await leaderOf(cluster);
  const members = [leader, ...cluster.members.filter((member) => member !== leader)];
  const pids = members.map((member) => member.process().pid!);
  const [command, ...options] = load.command as [string, ...string[]];
  const flags = [
    `--endpoints=${members.map(({ endpoint }) => endpoint).join(',')}`,
    `--clients=${load.clients}`,
    `--conns=${load.connections}`,
    '--precise',
    `${load.totalFlag}=${load.total}`,
    ...(leader.caPath === null ? [] : [`--cacert=${leader.caPath}`]),
  ];
  const before = read(pids);
  const { stdout } = await promisify(execFile)('benchmark', [command, ...options, ...flags], { maxBuffer: 64 << 20 });
  const after = read(pids);
  const cpuSeconds = after.usages.reduce(
    (sum, { cpuSeconds }, n) => sum + cpuSeconds - before.usages[n]!.cpuSeconds,
    0,
  );
  const report = parseReport(stdout);
  return {
    ...report,
    perSecond: load.isPaced ? null : report.perSecond,
    cpuUsPerRequest: (1e6 * cpuSeconds) / load.total,
    threads: before.threads && after.threads && threadTimes(before.threads, after.threads, pids, cpuSeconds),
    residentBytes: Math.max(...after.usages.map(({ residentBytes }) => residentBytes)),
  };
}

function read(pids: readonly number[]): { usages: Usage[]; threads: ThreadUsage[] | null } {
  const threads = pids.map(threadsOf);
  return {
    usages: pids.map(usageOf),
    threads: threads.every((each) => each !== null) ? threads.flat() : null,
  };
}
