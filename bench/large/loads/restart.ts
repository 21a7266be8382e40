/**
 * Kills a follower with SIGKILL and restarts it. The follower serves requests as soon as it has replayed its Raft log,
 * regardless of the size of its store.
 */
import type { Load } from '../load.ts';
import { cpuSecondsOf, followerOf, killAndRestart, residentMiB, secondsSince } from '../members.ts';

export const restart: Load = {
  name: 'restart',
  describe: (keys) => `a member with ${keys} keys is killed with -9 and restarted`,
  size: 10_000_000,
  startsWith: 'keys',
  run: async (cluster, _keys, report) => {
    const follower = await followerOf(cluster);
    const startedMs = performance.now();
    await killAndRestart(cluster, follower);
    report('time until it serves', secondsSince(startedMs), 's');
    report('CPU time during startup', cpuSecondsOf([follower]), 's');
    report('resident memory after startup', residentMiB([follower]), 'MiB');
  },
};
