/** The operations and measurements that loads perform on Quorate or etcd members. */
import { setTimeout as sleep } from 'node:timers/promises';
import { endProcess } from '../../test/harness/end-process.ts';
import { until } from '../../test/harness/until.ts';
import { EtcdClient } from '../client/etcd-client.ts';
import { leaderOf, type MemberProcess, type RunningCluster } from '../etcd/member-process.ts';
import { peakResidentBytes, resetPeak, usageOf } from '../process-usage.ts';

/** A single operation on the largest stores can take this long. */
const WAIT_TIMEOUT_MS = 60 * 60 * 1000;
/** The members are idle when together they use at most `cores` of CPU for `seconds`. */
const REST = { cores: 0.25, seconds: 1 };

/** Polls until `ask` returns a result. @throws Error as soon as a member exits unexpectedly */
export function waitFor<T>(
  { members }: Pick<RunningCluster, 'members'>,
  what: string,
  ask: () => Promise<T | null>,
  timeoutMs: number = WAIT_TIMEOUT_MS,
): Promise<T> {
  const queryRunningMembers = (): Promise<T | null> => {
    assertAllRun(members);
    return ask();
  };
  return until(what, queryRunningMembers, { timeoutMs: timeoutMs, maxIntervalMs: 20 });
}

/** Waits for background work from earlier loads to finish, so that it does not distort the next one. */
export async function waitUntilIdle(cluster: RunningCluster): Promise<void> {
  await waitFor(cluster, 'the members to become idle', async () => {
    const cpuBefore = cpuSecondsOf(cluster.members);
    await sleep(1000 * REST.seconds);
    return cpuSecondsOf(cluster.members) - cpuBefore <= REST.cores * REST.seconds ? true : null;
  });
}

/** @throws Error that names the members that have exited */
export function assertAllRun(members: readonly MemberProcess[]): void {
  const ended = members.filter((member) => !isRunning(member));
  if (ended.length === 0) return;
  const list = ended.map(
    (member) => `${member.endpoint} (${member.process().signalCode ?? member.process().exitCode})`,
  );
  throw new Error(`${ended.length} of ${members.length} members exited: ${list.join(', ')}`);
}

function isRunning(member: MemberProcess): boolean {
  const { exitCode, signalCode } = member.process();
  return exitCode === null && signalCode === null;
}

export async function followerOf(cluster: RunningCluster): Promise<MemberProcess> {
  const leader = await leaderOf(cluster);
  return cluster.members.find((member) => member !== leader)!;
}

/** Kills a member with SIGKILL and restarts it. Resolves as soon as it serves a linearizable read. */
export async function killAndRestart(cluster: RunningCluster, member: MemberProcess): Promise<void> {
  await endProcess(member.process());
  member.restart();
  await waitFor(cluster, `${member.endpoint} to serve again`, () =>
    withEtcdClient(member, (client) => client.range('any')).catch(() => null),
  );
}

export async function withEtcdClient<T>(member: MemberProcess, use: (client: EtcdClient) => Promise<T>): Promise<T> {
  const client = await EtcdClient.connect(member);
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

/** Calls `use` with one client per member, and returns its result. */
export async function withClients<T>(
  members: readonly MemberProcess[],
  use: (clients: readonly EtcdClient[]) => Promise<T>,
): Promise<T> {
  const clients = await Promise.all(members.map((member) => EtcdClient.connect(member)));
  try {
    return await use(clients);
  } finally {
    for (const client of clients) client.close();
  }
}

/** The total CPU time of these members since they started. */
export function cpuSecondsOf(members: readonly MemberProcess[]): number {
  return members.reduce((sum, member) => sum + usageOf(member.process().pid!).cpuSeconds, 0);
}

/** The highest current resident memory of any member. */
export function residentMiB(members: readonly MemberProcess[]): number {
  return Math.max(...members.map((member) => usageOf(member.process().pid!).residentBytes)) / 2 ** 20;
}

/** The peak resident memory of any member during `run`. */
export async function peakMiBDuring(members: readonly MemberProcess[], run: () => Promise<void>): Promise<number> {
  for (const member of members) resetPeak(member.process().pid!);
  await run();
  assertAllRun(members);
  return Math.max(...members.map((member) => peakResidentBytes(member.process().pid!))) / 2 ** 20;
}

export function secondsSince(startedMs: number): number {
  return (performance.now() - startedMs) / 1000;
}
