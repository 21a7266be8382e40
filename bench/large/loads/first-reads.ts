/** Counts and lists many keys right after a restart, when the member's caches are cold, and then again. */
import { endOf } from '../../client/etcd-client.ts';
import type { Load } from '../load.ts';
import { cpuSecondsOf, followerOf, killAndRestart, withEtcdClient } from '../members.ts';
import { KEYS_PREFIX } from '../store/fill-store.ts';

const reads = { 'page of 1000 keys': { limit: 1000 }, count: { count_only: true } };

export const firstReads: Load = {
  name: 'first-reads',
  describe: (keys) => `the first page and the first count of ${keys} keys after a start`,
  size: 10_000_000,
  startsWith: 'keys',
  run: async (cluster, keys, report) => {
    for (const [read, request] of Object.entries(reads)) {
      const follower = await followerOf(cluster);
      await killAndRestart(cluster, follower);
      await withEtcdClient(follower, async (client) => {
        for (const turn of ['first', 'second']) {
          const cpuBefore = cpuSecondsOf([follower]);
          const startedMs = performance.now();
          const { count } = await client.range(KEYS_PREFIX, { range_end: endOf(KEYS_PREFIX), ...request });
          report(`${turn} ${read}`, performance.now() - startedMs, 'ms');
          report(`${turn} ${read}, CPU time`, cpuSecondsOf([follower]) - cpuBefore, 's');
          if (Number(count) !== keys) throw new Error(`the ${turn} ${read} reported ${count} keys, expected ${keys}`);
        }
      });
    }
  },
};
