/** Runs one load against one cluster and measures the members' resource usage. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { cpuSecondsOf, residentMiB } from '../large/members.ts';
import { type ThreadUsage, threadsOf } from '../process-usage.ts';
import { type BenchmarkReport, parseReport } from './benchmark-report.ts';
import type { Load } from './loads.ts';
import { leaderOf, type MemberProcess, type RunningCluster } from './member-process.ts';
import { type ThreadTimes, threadTimes } from './thread-times.ts';

export type Cost = Omit<BenchmarkReport, 'perSecond'> & {
  /** Requests per second, or null for a fixed-rate load. */
  readonly perSecond: number | null;
  /** The time from sending a write until its watch event arrives, or null if the load does not measure it. */
  readonly watchP99Ms: number | null;
  /** The total CPU time of all members. */
  readonly cpuUsPerRequest: number;
  /** That CPU time by thread type, or null if thread statistics are unavailable. */
  readonly threads: ThreadTimes | null;
  /** The CPU time of the client's process, if the load measures it. */
  readonly clientCpuUsPerRequest?: number;
  /** The highest resident memory of any member. */
  readonly residentBytes: number;
};

/** Runs a load. A single client connects to the leader; multiple clients are spread over all members. */
export async function runLoad(cluster: RunningCluster, load: Load): Promise<Cost> {
  const members = await leaderFirst(cluster);
  const [leader] = members;
  // From etcd 3.7, each client of `benchmark` spreads its requests over all endpoints.
  const targets = load.clients === 1 ? [leader] : members;
  const [command, ...options] = load.command as [string, ...string[]];
  const flags = [
    `--endpoints=${targets.map(({ endpoint }) => endpoint).join(',')}`,
    `--clients=${load.clients}`,
    `--conns=${load.connections}`,
    '--precise',
    `${load.totalFlag}=${load.total}`,
    ...(leader.tls === null ? [] : [`--cacert=${leader.tls.caPath}`]),
  ];
  const readCpu = await startCpuMeter(cluster);
  const { stdout } = await promisify(execFile)('benchmark', [command, ...options, ...flags], { maxBuffer: 64 << 20 });
  const report = parseReport(stdout);
  return {
    ...report,
    ...readCpu(load.total),
    perSecond: load.isPaced ? null : report.perSecond,
    watchP99Ms: null,
    residentBytes: residentMiB(members) * 2 ** 20,
  };
}

/** Returns a function that divides the members' CPU time since this call by a number of requests. */
export async function startCpuMeter(
  cluster: RunningCluster,
): Promise<(requests: number) => Pick<Cost, 'cpuUsPerRequest' | 'threads'>> {
  const members = await leaderFirst(cluster);
  const pids = members.map((member) => member.process().pid!);
  const secondsBefore = cpuSecondsOf(members);
  const before = readThreads(pids);
  return (requests) => {
    const seconds = cpuSecondsOf(members) - secondsBefore;
    const after = readThreads(pids);
    return {
      cpuUsPerRequest: (1e6 * seconds) / requests,
      threads: before && after && threadTimes(before, after, pids, seconds),
    };
  };
}

async function leaderFirst(cluster: RunningCluster): Promise<[MemberProcess, ...MemberProcess[]]> {
  const leader = await leaderOf(cluster);
  return [leader, ...cluster.members.filter((member) => member !== leader)];
}

function readThreads(pids: readonly number[]): ThreadUsage[] | null {
  const threads = pids.map(threadsOf);
  return threads.every((each) => each !== null) ? threads.flat() : null;
}
