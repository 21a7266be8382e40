/** Faults that never end. A full disk is not among them, because it stops growth on all members by design. */
import { sleep } from '../actors/calls.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../machine/machine.ts';
import type { Random } from '../random.ts';

/** Longer than any run. */
export const FOREVER_MS = 1e9;

type Fault = (cluster: Cluster, machine: Machine, random: Random) => unknown;

export const PERMANENT_FAULTS: Readonly<Record<string, Fault>> = {
  outage: (_cluster, machine) => {
    machine.mayRun = false;
    machine.losePower();
  },
  'crash loop': async (cluster, machine, random) => {
    const longestLifeMs = random.pick([1, 3, 10]) * cluster.plan.electionTimeoutMs;
    while (!cluster.isOver) {
      await sleep(cluster.world, random.between(0, longestLifeMs));
      if (random.chance(0.5)) machine.kill();
      else machine.losePower();
    }
  },
  'blocked input': ({ network, machines }, { address }) => {
    for (const other of machines) network.block(other.address, address);
  },
  'blocked output': ({ network, machines }, { address }) => {
    for (const other of machines) network.block(address, other.address);
  },
  'one-way links': ({ network, machines }, { address }, random) => {
    for (const other of machines) {
      if (random.chance(0.3)) network.block(address, other.address);
      if (random.chance(0.3)) network.block(other.address, address);
    }
  },
  'connection resets': async (cluster, machine, random) => {
    const others = cluster.machines.filter((other) => other !== machine);
    while (!cluster.isOver) {
      await sleep(cluster.world, random.between(0, 2 * cluster.plan.electionTimeoutMs));
      cluster.network.reset(machine.address, random.pick(others).address);
    }
  },
  pause: (_cluster, machine) => machine.process?.life.pause(),
  stutter: (cluster, machine, random) =>
    stutter(cluster, machine, random.between(0.2, 1.5) * cluster.plan.electionTimeoutMs),
  'disk stall': (_cluster, { disk }) => disk.stall(FOREVER_MS),
  'engine stall': (_cluster, { disk }) => disk.stallEngine(FOREVER_MS),
  'slow disk': ({ plan }, { disk }, random) => {
    disk.extraSyncMs = random.pick([0.2, 0.4, 1, 1.8]) * plan.electionTimeoutMs;
  },
};

/** Lets the machine's process run for only a fifth of the time. */
export async function stutter(cluster: Cluster, machine: Machine, pauseMs: number): Promise<void> {
  while (!cluster.isOver) {
    machine.process?.life.pause();
    await sleep(cluster.world, pauseMs);
    machine.process?.life.resume();
    await sleep(cluster.world, pauseMs / 4);
  }
}
