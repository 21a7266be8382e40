/**
 * Compacts a history of overwrites under a backend quota, which must account for each erased version. A control plane
 * that runs `quorate etcd` does this at each of kube-apiserver's compactions.
 */
import { leaderOf } from '../../etcd/member-process.ts';
import type { Load } from '../load.ts';
import { cpuSecondsOf, waitUntilIdle, withEtcdClient } from '../members.ts';
import { fillStore } from '../store/fill-store.ts';

const PREFIX = 'overwritten/';
const VALUE_BYTES = 1000;

export const overwrites: Load = {
  name: 'overwrites',
  describe: (keys) => `${keys} keys are overwritten under a backend quota, and the history is compacted`,
  size: 3_000_000,
  startsWith: 'nothing',
  members: { usesEtcdFlags: true },
  run: async (cluster, keys, report) => {
    await withEtcdClient(await leaderOf(cluster), async (client) => {
      /** Returns the CPU seconds of the compaction. */
      const writeAndCompact = async (): Promise<number> => {
        await fillStore(cluster, { keys, keyOf: (n) => `${PREFIX}${n}`, valueBytes: () => VALUE_BYTES });
        const revision = await client.put('compaction', Buffer.from('v'));
        await waitUntilIdle(cluster);
        const cpuBefore = cpuSecondsOf(cluster.members);
        await client.compact(revision);
        await waitUntilIdle(cluster);
        return cpuSecondsOf(cluster.members) - cpuBefore;
      };
      // The first round creates the keys.
      await writeAndCompact();
      report('CPU time of all members', await writeAndCompact(), 's');
      const found = await client.count(PREFIX);
      if (found !== keys) throw new Error(`expected ${keys} keys, found ${found}`);
    });
  },
};
