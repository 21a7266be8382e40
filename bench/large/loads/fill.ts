/** Fills a store, which the loads that need many keys then reuse. */
import { leaderOf } from '../../etcd/member-process.ts';
import type { Load } from '../load.ts';
import { cpuSecondsOf, residentMiB, secondsSince, withEtcdClient } from '../members.ts';
import { fillStore, KEYS_PREFIX, keyOf } from '../store/fill-store.ts';

const MIN_BYTES = 500;
const MAX_BYTES = 1500;

export const fill: Load = {
  name: 'fill',
  describe: (keys) => `${keys} keys of ${MIN_BYTES} to ${MAX_BYTES} bytes are written, 100 per transaction`,
  size: 10_000_000,
  startsWith: 'nothing',
  run: async (cluster, keys, report) => {
    const cpuBefore = cpuSecondsOf(cluster.members);
    const startedMs = performance.now();
    const { slowestMs, repeated } = await fillStore(cluster, {
      keys,
      keyOf,
      valueBytes: (n) => MIN_BYTES + ((n * 7) % (MAX_BYTES - MIN_BYTES)),
    });
    report('keys written', keys / secondsSince(startedMs), '/s');
    report('CPU time per key', ((cpuSecondsOf(cluster.members) - cpuBefore) / keys) * 1e6, 'µs');
    report('slowest transaction', slowestMs, 'ms');
    report('transactions retried after a rejection or timeout', repeated, '');
    report('resident memory', residentMiB(cluster.members), 'MiB');
    const found = await withEtcdClient(await leaderOf(cluster), (client) => client.count(KEYS_PREFIX));
    if (found !== keys) throw new Error(`expected ${keys} keys, found ${found}`);
  },
};
