/** Measures small lists in and beside a prefix in which many keys were created and deleted, as in a queue. */
import { setTimeout } from 'node:timers/promises';
import { EtcdClient, endOf } from '../client/etcd-client.ts';
import { residentMiB, waitUntilIdle } from '../large/members.ts';
import { Latencies } from '../latencies.ts';
import { leaderOf, type RunningCluster } from './member-process.ts';
import { type Cost, startCpuMeter } from './run-load.ts';

export const AFTER_DELETES = 'after 100,000 deletes';
const DELETED_KEYS = 100_000;
const KEYS_PER_WRITE = 100;
const LIVE_KEYS = 10;
const VALUE = Buffer.from('0123456789');
/** Quorate drops deleted rows in the background, and rests between two runs. */
const SETTLE_MS = 30_000;

/** @param share the fraction of the deletes and reads to make */
export async function measureAfterDeletes(cluster: RunningCluster, share: number): Promise<Map<string, Cost>> {
  const client = await EtcdClient.connect(await leaderOf(cluster));
  const list = async (prefix: string, revision: bigint, expected: number): Promise<void> => {
    const { kvs } = await client.range(prefix, { range_end: endOf(prefix), revision });
    if (kvs.length !== expected) throw new Error(`${prefix} has ${kvs.length} keys instead of ${expected}`);
  };
  const fill = (prefix: string, length: number): Promise<void> =>
    client.putAll(Array.from({ length }, (_, n) => ({ key: `${prefix}${n}`, value: VALUE })));
  try {
    await fill('queue/live/', LIVE_KEYS);
    for (let deleted = 0; deleted < DELETED_KEYS * share; deleted += KEYS_PER_WRITE) {
      const prefix = `queue/done/${deleted}/`;
      await fill(prefix, KEYS_PER_WRITE);
      await client.deleteFrom(prefix, prefix);
    }
    const previous = (await client.put('z', VALUE)) - 1n;
    await setTimeout(SETTLE_MS * share);
    await waitUntilIdle(cluster);
    const past = await measure(cluster, 200 * share, () => list('queue/', previous, LIVE_KEYS));
    // Each prefix is new, so that no cache can serve it.
    const empty = await measure(cluster, 2000 * share, (n) => list(`pending/${n}/`, 0n, 0));
    return new Map([
      [`${AFTER_DELETES}, list at a past revision`, past],
      [`${AFTER_DELETES}, empty range beside them`, empty],
    ]);
  } finally {
    client.close();
  }
}

async function measure(cluster: RunningCluster, count: number, read: (n: number) => Promise<void>): Promise<Cost> {
  for (let n = count; n < 2 * count; n++) await read(n);
  const latencies = new Latencies();
  const readCpu = await startCpuMeter(cluster);
  for (let n = 0; n < count; n++) {
    const startedMs = performance.now();
    await read(n);
    latencies.add(performance.now() - startedMs);
  }
  return {
    ...readCpu(count),
    perSecond: null,
    p50Ms: latencies.percentileMs(0.5),
    p99Ms: latencies.percentileMs(0.99),
    failures: 0,
    watchP99Ms: null,
    residentBytes: residentMiB(cluster.members) * 2 ** 20,
  };
}
