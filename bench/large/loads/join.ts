/** A new member joins and receives all keys. */

import { leaderOf } from '../../etcd/member-process.ts';
import type { Load } from '../load.ts';
import { cpuSecondsOf, secondsSince, waitFor, waitUntilIdle, withEtcdClient } from '../members.ts';
import { KEYS_PREFIX } from '../store/fill-store.ts';

export const join: Load = {
  name: 'join',
  describe: (keys) => `a fourth member joins a cluster with ${keys} keys`,
  size: 10_000_000,
  startsWith: 'keys',
  run: async (cluster, _keys, report) => {
    const keys = await withEtcdClient(await leaderOf(cluster), (client) => client.count(KEYS_PREFIX));
    await waitUntilIdle(cluster);
    const senders = [...cluster.members];
    const cpuBefore = cpuSecondsOf(senders);
    const startedMs = performance.now();
    const member = await cluster.add();
    await waitFor(cluster, 'the new member to vote and serve', () =>
      withEtcdClient(member, async (client) => {
        // A member that serves a linearizable read has applied all earlier commits.
        await client.range('any');
        return (await client.isLearner()) ? null : true;
      }).catch(() => null),
    );
    report('time until it votes and serves', secondsSince(startedMs), 's');
    const ofOthers = ((cpuSecondsOf(senders) - cpuBefore) / keys) * 1e6;
    const itsOwn = (cpuSecondsOf([member]) / keys) * 1e6;
    report('CPU time per key', ofOthers + itsOwn, 'µs');
    report('of which on the existing members', ofOthers, 'µs');
    report('of which on the new member', itsOwn, 'µs');
    const found = await withEtcdClient(member, (client) => client.count(KEYS_PREFIX, true));
    if (found !== keys) throw new Error(`expected ${keys} keys, found ${found}`);
  },
};
