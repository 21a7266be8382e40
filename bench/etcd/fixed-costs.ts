/** Measures the CPU time that does not depend on requests: that of an idle member, and that of a new TLS connection. */
import { setTimeout as sleep } from 'node:timers/promises';
import { cpuSecondsOf, followerOf, secondsSince, withEtcdClient } from '../large/members.ts';
import type { MemberProcess, RunningCluster } from './member-process.ts';

export const FIXED_COSTS = 'fixed costs';
const IDLE = 'CPU time of an idle member (µs/s)';
const CONNECTION = 'CPU time of a new TLS connection with one serializable read (µs)';
/** A member that has just started still compiles code and collects garbage. */
const SETTLE_MS = 60_000;
const IDLE_MS = 15_000;
const CONNECTIONS = 500;

/**
 * @param share the fraction of the times and connections to use
 * @returns the figures by title
 */
export async function measureFixedCosts(cluster: RunningCluster, share: number): Promise<Map<string, number>> {
  await sleep(SETTLE_MS * share);
  const idleUsPerSecond = await measureIdleUsPerSecond(cluster.members, IDLE_MS * share);
  const follower = await followerOf(cluster);
  // The first series is the warm-up.
  await measureConnectionUs(follower, CONNECTIONS * share);
  return new Map([
    [IDLE, idleUsPerSecond],
    [CONNECTION, await measureConnectionUs(follower, CONNECTIONS * share)],
  ]);
}

async function measureIdleUsPerSecond(members: readonly MemberProcess[], durationMs: number): Promise<number> {
  const [cpuSecondsBefore, startedMs] = [cpuSecondsOf(members), performance.now()];
  await sleep(durationMs);
  return (1e6 * (cpuSecondsOf(members) - cpuSecondsBefore)) / members.length / secondsSince(startedMs);
}

/** Each connection has a full handshake, as that of a new etcdctl process does. */
async function measureConnectionUs(member: MemberProcess, connections: number): Promise<number> {
  const cpuSecondsBefore = cpuSecondsOf([member]);
  for (let n = 0; n < connections; n++)
    await withEtcdClient(member, (client) => client.range('any', { serializable: true }));
  return (1e6 * (cpuSecondsOf([member]) - cpuSecondsBefore)) / connections;
}
