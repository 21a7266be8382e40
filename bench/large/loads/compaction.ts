/**
 * Deletes a fraction of many keys and compacts the whole history, while other clients write and read. A second
 * compaction of a few deletes shows the cost of a routine compaction, whose history does not include the bulk load.
 */
import { leaderOf } from '../../etcd/member-process.ts';
import { withBackgroundClients } from '../background-clients.ts';
import type { Load } from '../load.ts';
import { cpuSecondsOf, secondsSince, waitUntilIdle, withEtcdClient } from '../members.ts';
import { KEYS_PREFIX, keyOf } from '../store/fill-store.ts';

/** Keys are deleted in batches. delete-prefix.ts measures a single large delete. */
const BATCH_KEYS = 1000;
const SHARE = 0.05;

export const compaction: Load = {
  name: 'compaction',
  describe: (keys) => `${Math.ceil(keys * SHARE)} of ${keys} keys are deleted, and the history is compacted`,
  size: 10_000_000,
  startsWith: 'keys',
  run: async (cluster, keys, report) => {
    const leader = await leaderOf(cluster);
    await withEtcdClient(leader, async (client) => {
      const before = await client.count(KEYS_PREFIX);
      const wanted = Math.ceil(keys * SHARE);
      let deleted = 0;
      for (let last = keys; deleted < wanted; last -= BATCH_KEYS) {
        deleted += await client.deleteFrom(
          keyOf(Math.max(0, last - Math.min(BATCH_KEYS, wanted - deleted))),
          KEYS_PREFIX,
        );
      }
      const revision = await client.put('compaction', Buffer.from('v'));
      await waitUntilIdle(cluster);
      const cpuBefore = cpuSecondsOf(cluster.members);
      const startedMs = performance.now();
      await withBackgroundClients(leader, report, () => client.compact(revision));
      report('compaction', secondsSince(startedMs), 's');
      // Include the work that follows the response: the followers' compactions and the corruption check.
      await waitUntilIdle(cluster);
      report('CPU time of all members', cpuSecondsOf(cluster.members) - cpuBefore, 's');
      deleted += await client.deleteFrom(keyOf(Math.max(0, keys - deleted - BATCH_KEYS)), KEYS_PREFIX);
      const cpuBetween = cpuSecondsOf(cluster.members);
      await client.compact(await client.put('compaction', Buffer.from('v')));
      await waitUntilIdle(cluster);
      report(
        `CPU time of a second compaction, after ${BATCH_KEYS} more deletes`,
        cpuSecondsOf(cluster.members) - cpuBetween,
        's',
      );
      const after = await client.count(KEYS_PREFIX);
      if (after !== before - deleted) throw new Error(`expected ${before - deleted} keys, found ${after}`);
    });
  },
};
