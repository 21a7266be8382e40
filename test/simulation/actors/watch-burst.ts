/**
 * Many watches on one member, each on its own keys. When the member's process exits, they all resume on another member
 * at nearly the same time, as real clients do.
 */
import type { Keys } from '../../../node/store/types.ts';
import type { WatchSelector } from '../checkers/watch-violation.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine, ProcessState } from '../machine/machine.ts';
import type { Random } from '../random.ts';
import { keysUnder } from './prefixes.ts';
import { Watcher } from './watcher.ts';
import { ALL_KEYS, KEY_COUNT } from './workload.ts';

export function watchBurst(cluster: Cluster): Watcher[] {
  const random = cluster.random.fork('watch crowd');
  let home: { readonly machine: Machine; readonly process: ProcessState | null } | null = null;
  const nextMachine = (): Machine => {
    // A parked member may stay parked permanently.
    const isServing = home?.machine.process === home?.process && home?.machine.member?.replica != null;
    if (home === null || !isServing) {
      const machine = cluster.someMachine(random);
      home = { machine, process: machine.process };
      cluster.world.count('members chosen for watch bursts');
    }
    return home.machine;
  };
  return Array.from({ length: cluster.plan.bursts.watches }, (_, at) => {
    const watched = drawWatchSelector(random);
    return new Watcher(cluster, `crowd ${at}`, { watched, nextMachine, relapseChance: 0.1, progressChance: 0.1 });
  });
}

export function drawWatchSelector(random: Random): WatchSelector {
  return {
    ...drawKeys(random),
    returnPrevious: random.chance(0.3),
    skipPuts: random.chance(0.1),
    skipDeletes: random.chance(0.1),
  };
}

function drawKeys(random: Random): Keys {
  const key = `k${random.below(KEY_COUNT)}`;
  return random.pick([
    { key: Buffer.from(key), rangeEnd: null },
    keysUnder(key),
    keysUnder(`kp/${random.below(3)}/`),
    keysUnder(`kp/${random.below(3)}/0`),
    keysUnder('kl/'),
    ALL_KEYS,
  ]);
}
