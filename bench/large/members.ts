/** What loads do to members and ask of them, whichever system they are of. */
import { setTimeout as sleep } from 'node:timers/promises';
import { endProcess } from '../../test/harness/end-process.ts';
import { until } from '../../test/harness/until.ts';
import { EtcdClient } from '../client/etcd-client.ts';
import { leaderOf, type MemberProcess, type RunningCluster } from '../etcd/member-process.ts';
import { forgetPeak, peakResidentBytes, usageOf } from '../process-usage.ts';

/** The largest stores take so long for what they do in one piece. */
const PATIENCE_MS = 60 * 60 * 1000;
/** Members are at rest when they use no more than this share of a core together, for so long. */
const REST = { cores: 0.25, seconds: 1 };

/** Waits until there is an answer. @throws Error as soon as a member has ended by itself */
export function waitFor<T>(
  { members }: Pick<RunningCluster, 'members'>,
  what: string,
  ask: () => Promise<T | null>,
  patienceMs: number = PATIENCE_MS,
): Promise<T> {
  const askOfLiving = (): Promise<T | null> => {
    assertAllRun(members);
    return ask();
  };
  return until(what, askOfLiving, { timeoutMs: patienceMs, maxIntervalMs: 20 });
}

/** Waits for the end of what earlier loads have left to do in the background, which would be held against the next one. */
export async function waitForRest(cluster: RunningCluster): Promise<void> {
  await waitFor(cluster, 'the members to come to rest', async () => {
    const cpuBefore = cpuSecondsOf(cluster.members);
    await sleep(1000 * REST.seconds);
    return cpuSecondsOf(cluster.members) - cpuBefore <= REST.cores * REST.seconds ? true : null;
  });
}

/** @throws Error that names the members that have ended */
export function assertAllRun(members: readonly MemberProcess[]): void {
  const ended = members.filter((member) => !isRunning(member));
  if (ended.length === 0) return;
  const list = ended.map(
    (member) => `${member.endpoint} (${member.process().signalCode ?? member.process().exitCode})`,
  );
  throw new Error(`${ended.length} of ${members.length} members have ended: ${list.join(', ')}`);
}

function isRunning(member: MemberProcess): boolean {
  const { exitCode, signalCode } = member.process();
  return exitCode === null && signalCode === null;
}

export async function followerOf(cluster: RunningCluster): Promise<MemberProcess> {
  const leader = await leaderOf(cluster);
  return cluster.members.find((member) => member !== leader)!;
}

/** Kills a member with -9 and starts it again; resolves as soon as it answers a read that is up to date. */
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

/** @returns what `use` resolves with, on one client for each of the members */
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

/** Processor time of all these members, since they began. */
export function cpuSecondsOf(members: readonly MemberProcess[]): number {
  return members.reduce((sum, member) => sum + usageOf(member.process().pid!).cpuSeconds, 0);
}

/** Memory of the member that has most at this moment. */
export function residentMiB(members: readonly MemberProcess[]): number {
  return Math.max(...members.map((member) => usageOf(member.process().pid!).residentBytes)) / 2 ** 20;
}

/** The most memory that one of the members had while this ran. */
export async function peakMiBDuring(members: readonly MemberProcess[], run: () => Promise<void>): Promise<number> {
  for (const member of members) forgetPeak(member.process().pid!);
  await run();
  assertAllRun(members);
  return Math.max(...members.map((member) => peakResidentBytes(member.process().pid!))) / 2 ** 20;
}

export function secondsSince(startedMs: number): number {
  return (performance.now() - startedMs) / 1000;
}
