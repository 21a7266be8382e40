/** Pauses several members at once. If no quorum remains, nobody can renew a lease meanwhile. */
import { hasQuorum } from '../../../node/raft/quorum.ts';
import type { Cluster } from '../cluster.ts';
import { longestDelayMs } from '../machine/links.ts';
import type { Machine } from '../machine/machine.ts';
import { sleep } from './calls.ts';

const POLL_INTERVAL_MS = 50;
/**
 * How much of an outage may count against a lease. The leader counts the start of a gap, and the messages that were in
 * flight may begin a second one.
 */
const COUNTED_ELECTION_TIMEOUTS = 2;

/** @param areFaultsOver whether the faults have ended, which resumes every member */
export async function pauseTogether(
  cluster: Cluster,
  machines: readonly Machine[],
  durationMs: number,
  areFaultsOver: () => boolean,
): Promise<void> {
  const { world, plan, observers } = cluster;
  const lives = new Map(
    machines.flatMap(({ memberId, process }) =>
      process === null || process.life.isPaused ? [] : [[process.life, memberId] as const],
    ),
  );
  const pausedIds = new Set(lives.values());
  const isUnchanged = (): boolean => lives.keys().every(({ isAlive, isPaused }) => isAlive && isPaused);
  const isQuorumLeft = (): boolean =>
    cluster.machines.some(({ member }) => {
      const configuration = member?.replica?.raft.status().configuration;
      return configuration !== undefined && hasQuorum(configuration, (voter) => !pausedIds.has(voter));
    });

  for (const life of lives.keys()) life.pause();
  const countedMs = COUNTED_ELECTION_TIMEOUTS * plan.electionTimeoutMs + longestDelayMs(plan.network);
  const reportOutageUntilNow = observers.oracle.leasesStopAt(world.nowMs + countedMs);
  let isOutage = true;
  for (const endMs = world.nowMs + durationMs; world.nowMs < endMs; await sleep(world, POLL_INTERVAL_MS)) {
    if (areFaultsOver()) return;
    isOutage &&= isUnchanged() && !isQuorumLeft();
    if (isOutage) reportOutageUntilNow();
  }
  if (areFaultsOver()) return;
  for (const life of lives.keys()) if (life.isPaused) life.resume();
}
