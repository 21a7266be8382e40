/** Measures unpaginated lists on one member, and how long they delay another client's small reads. */
import { setTimeout } from 'node:timers/promises';
import { EtcdClient, endOf } from '../client/etcd-client.ts';
import { residentMiB, waitUntilIdle } from '../large/members.ts';
import { fillStore, KEYS_PREFIX, keyOf } from '../large/store/fill-store.ts';
import { median } from './comparison.ts';
import { leaderOf, type RunningCluster } from './member-process.ts';
import { type Cost, startCpuMeter } from './run-load.ts';

export const LARGE_LISTS = 'list 30,000 keys of 1 KiB';
const CONCURRENT_LISTS = 16;
export const READ_GAP: string = `Longest gap between small reads beside ${CONCURRENT_LISTS} such lists (ms)`;
const KEYS = 30_000;
const VALUE_BYTES = 1024;
const WARM_UP_LISTS = 3;
const MEASURED_LISTS = 10;
const SMALL_READ_INTERVAL_MS = 5;

/** @param share the fraction of the keys to write */
export async function measureLargeLists(
  cluster: RunningCluster,
  share: number,
): Promise<{ cost: Cost; readGapMs: number }> {
  const keys = KEYS * share;
  await fillStore(cluster, { keys, keyOf, valueBytes: () => VALUE_BYTES });
  await waitUntilIdle(cluster);
  const leader = await leaderOf(cluster);
  const [lister, reader] = [await EtcdClient.connect(leader), await EtcdClient.connect(leader)];
  const timeList = async (): Promise<number> => {
    const startedMs = performance.now();
    const bytes = await lister.listBytes(KEYS_PREFIX);
    if (bytes < keys * VALUE_BYTES) throw new Error(`a list of ${keys} keys returned only ${bytes} bytes`);
    return performance.now() - startedMs;
  };
  try {
    for (let n = 0; n < WARM_UP_LISTS; n++) await timeList();
    const readCpu = await startCpuMeter(cluster);
    const timesMs: number[] = [];
    for (let n = 0; n < MEASURED_LISTS; n++) timesMs.push(await timeList());
    const cost: Cost = {
      ...readCpu(MEASURED_LISTS),
      perSecond: null,
      p50Ms: median(timesMs),
      p99Ms: Math.max(...timesMs),
      failures: 0,
      watchP99Ms: null,
      residentBytes: residentMiB([leader]) * 2 ** 20,
    };
    const finished = new AbortController();
    const [readGapMs] = await Promise.all([
      longestGapMs(reader, keys, finished.signal),
      Promise.all(Array.from({ length: CONCURRENT_LISTS }, timeList)).finally(() => finished.abort()),
    ]);
    return { cost, readGapMs };
  } finally {
    lister.close();
    reader.close();
  }
}

/** Reads a different one-key prefix each time, so that no cache can serve it. */
async function longestGapMs(client: EtcdClient, keys: number, finished: AbortSignal): Promise<number> {
  let longestMs = 0;
  for (let n = 0; !finished.aborted; n++) {
    const previousMs = performance.now();
    await setTimeout(SMALL_READ_INTERVAL_MS);
    const prefix = keyOf(n % keys);
    await client.range(prefix, { range_end: endOf(prefix) });
    longestMs = Math.max(longestMs, performance.now() - previousMs);
  }
  return longestMs;
}
