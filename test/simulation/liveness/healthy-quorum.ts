/**
 * The liveness mode, as in TigerBeetle's simulator. A random quorum becomes healthy, and all other members get permanent
 * faults. Healing every member would hide the bugs in which a faulty minority blocks the majority.
 */
import type { Command } from '../../../node/store/types.ts';
import { runLongPartition } from '../actors/long-partition.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../machine/machine.ts';
import { slowDownEntry } from '../machine/slow-entry.ts';
import type { Plan } from '../plan.ts';
import type { Random } from '../random.ts';
import { PERMANENT_FAULTS } from './permanent-faults.ts';
import { QuorumClient } from './quorum-client.ts';

const ROUNDS = 40;
/** The bound on each request, with its retries. The fixed part covers the stalls that are still ending, and reconnects. */
const BOUND = { fixedMs: 8_000, electionTimeouts: 30 };
const KEY = 'k-live';
const SLOW_KEY = 'k-slow';

/** Keeps the membership and every disk, so that any majority of the machines is a quorum. */
export function adaptForLiveness(plan: Plan): Plan {
  const count = Math.max(3, plan.initialMemberCount);
  return {
    ...plan,
    initialMemberCount: count,
    machineCount: count,
    durationMs: plan.durationMs / 2,
    disaster: 'None',
    backendQuotaBytes: null,
    faults: { ...plan.faults, membership: null, wipe: null, bitFlip: null, damagedBlock: null },
  };
}

/** Call when the random faults have just stopped. */
export function demandLiveness(cluster: Cluster): void {
  const { world, plan } = cluster;
  const random = cluster.random.fork('liveness');
  if (cluster.random.fork('settling').chance(0.5)) settle(cluster);
  const quorum = chooseQuorum(cluster, random);
  injectFaults(cluster, quorum, random);
  const client = new QuorumClient(cluster, quorum);
  const slowRound = random.below(ROUNDS);
  let slowMs = 0;
  const demand = (what: string, isDone: () => boolean): void => {
    const boundMs = BOUND.fixedMs + BOUND.electionTimeouts * plan.electionTimeoutMs + slowMs;
    const isInTime = cluster.run(world.nowMs + boundMs, () => client.hasLostLease || isDone());
    if (world.failure !== null) return;
    world.check(!client.hasLostLease, () => 'a lease expired although it was renewed in time');
    world.check(isInTime, () => `no progress with a healthy quorum: ${what} took more than ${boundMs.toFixed(0)} ms`);
  };
  const complete = <T>(what: string, request: Promise<T>): T | undefined => {
    const results: T[] = [];
    void request.then((result) => results.push(result));
    demand(what, () => results.length > 0);
    return results[0];
  };

  void client.watcher.run();
  complete('a lease grant', client.holdLease());
  for (let round = 0; round < ROUNDS && world.failure === null; round++) {
    slowMs = round === slowRound ? random.between(0.5, 2) * 1000 * client.ttlSeconds : 0;
    if (slowMs > 0)
      for (const machine of cluster.machines) slowDownEntry(machine, isSlowPut, slowMs * random.between(0.7, 1));
    const revision = complete('a write', client.put(slowMs > 0 ? SLOW_KEY : KEY)) ?? 0;
    complete('a read', client.read(KEY));
    demand('a watch event', () => client.watcher.seenRevision >= revision);
    cluster.run(world.nowMs + random.between(0, plan.electionTimeoutMs), () => false);
  }
  const minority = cluster.machines.filter((machine) => !quorum.includes(machine));
  runLongPartition(cluster, minority);
  const endMs = world.nowMs;
  demand('a keep-alive', () => client.renewedMs >= endMs);
  for (const { name } of quorum)
    world.check(!world.counts.has(`handover by ${name}`), () => `${name} handed over although it was healthy`);
}

function isSlowPut(command: Command): boolean {
  return command.kind === 'Put' && command.key.toString() === SLOW_KEY;
}

/** Right after the random faults, a leader is often about to be replaced, so that its own faults would not matter. */
function settle(cluster: Cluster): void {
  const { world, machines, plan } = cluster;
  const earliestMs = world.nowMs + 2 * plan.electionTimeoutMs;
  const hasLeader = ({ member }: Machine): boolean => member?.replica?.leader.isKnown ?? false;
  cluster.run(earliestMs + BOUND.fixedMs, () => world.nowMs > earliestMs && machines.every(hasLeader));
}

/** Usually leaves out the leader, because its faults matter most. */
function chooseQuorum({ machines }: Cluster, random: Random): readonly Machine[] {
  const leader = random.chance(0.7) ? machines.find(({ member }) => member?.replica?.leader.isSelf) : undefined;
  return random.shuffled(machines.filter((one) => one !== leader)).slice(0, Math.floor(machines.length / 2) + 1);
}

function injectFaults(cluster: Cluster, quorum: readonly Machine[], random: Random): void {
  const { world, network, machines, plan } = cluster;
  // On a healthy network, even the slowest frame takes much less than an election timeout.
  const mostDelayMs = Math.min(network.settings.mostDelayMs, plan.electionTimeoutMs / 30);
  network.settings = { ...network.settings, mostDelayMs };
  for (const machine of machines.filter((one) => !quorum.includes(one))) {
    for (const [name, inject] of random.shuffled(Object.entries(PERMANENT_FAULTS)).slice(0, random.pick([1, 1, 2]))) {
      world.trace.add(`permanent ${name} of ${machine.name}`);
      world.count(`permanent ${name}`);
      inject(cluster, machine, random.fork(`${name} ${machine.name}`));
    }
  }
}
