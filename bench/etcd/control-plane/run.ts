/**
 * The load of a large Kubernetes control plane, sent as fast as the members accept it. Heartbeats, events and lists are
 * fixed shares of the writes, so that a write stands for the same work in a faster and in a slower system.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { pick, randomFrom } from '../../../node/raft/testing/random.ts';
import { peakMiBDuring, secondsSince, waitUntilIdle, withClients, withEtcdClient } from '../../large/members.ts';
import { fillStore } from '../../large/store/fill-store.ts';
import { warmPageCache } from '../../page-cache.ts';
import type { RunningCluster } from '../member-process.ts';
import { type Cost, startCpuMeter } from '../run-load.ts';
import { ApiServers } from './api-servers.ts';
import { NODE_LEASE_BYTES, NODES, nodeLeaseKey, OBJECT_PREFIXES, objectBytes, objectKey } from './objects.ts';

export const CONTROL_PLANE = 'control plane';

const OBJECTS = 300_000;
const WRITERS = 64;
const HEARTBEAT_SHARE = 0.15;
const EVENT_SHARE = 0.1;
const WRITES_PER_LIST = 10_000;

/**
 * Fills the store, warms the members up, and returns a function that measures one minute of load. All rounds use the
 * same store, because filling it takes longer than a round.
 *
 * @param scale the fraction of the full number of objects and of the full duration
 */
export async function prepareControlPlane(cluster: RunningCluster, scale: number): Promise<() => Promise<Cost>> {
  const objects = OBJECTS * scale;
  await fillStore(cluster, { keys: objects, keyOf: objectKey, valueBytes: objectBytes });
  await fillStore(cluster, { keys: NODES, keyOf: nodeLeaseKey, valueBytes: () => NODE_LEASE_BYTES });
  await withEtcdClient(cluster.members[0]!, async (client) =>
    client.compact((await client.range('any')).header.revision),
  );
  const random = randomFrom(1);
  const underLoad = <T>(observe: (servers: ApiServers, stopLoad: () => void) => Promise<T>): Promise<T> => {
    // This blocks the process for longer than a member waits for the handshake of a new connection.
    warmPageCache(cluster);
    return withClients(cluster.members, async (clients) => {
      const servers = new ApiServers(clients);
      await servers.start();
      const done = new AbortController();
      const [result] = await Promise.all([
        observe(servers, () => done.abort()),
        write(servers, objects, random, done.signal),
      ]);
      return result;
    });
  };
  const runRound = (): Promise<Cost> => underLoad((servers, stopLoad) => measure(cluster, servers, scale, stopLoad));
  // A round compacts the history of the previous one. The first round has less to do, so it only warms up.
  await runRound();
  return runRound;
}

async function measure(
  cluster: RunningCluster,
  servers: ApiServers,
  scale: number,
  stopLoad: () => void,
): Promise<Cost> {
  const readCpu = await startCpuMeter(cluster);
  servers.resetLatencies();
  const startedMs = performance.now();
  const peakMiB = await peakMiBDuring(cluster.members, async () => {
    // The compaction keeps the last 20 seconds of history for the lists and watches in progress. In the next round, it
    // removes the rest of this one.
    const { revision } = servers;
    await sleep(20_000 * scale);
    await Promise.all([servers.compact(revision), sleep(40_000 * scale)]);
  }).finally(stopLoad);
  const { writeLatencies, watchDelays } = servers;
  const perSecond = writeLatencies.count / secondsSince(startedMs);
  await servers.verifyWatches();
  // The CPU time includes the background work that the load has left behind.
  await waitUntilIdle(cluster);
  return {
    ...readCpu(writeLatencies.count),
    perSecond,
    p50Ms: writeLatencies.percentileMs(0.5),
    p99Ms: writeLatencies.percentileMs(0.99),
    watchP99Ms: watchDelays.percentileMs(0.99),
    residentBytes: peakMiB * 2 ** 20,
    failures: 0,
  };
}

async function write(servers: ApiServers, objects: number, random: () => number, signal: AbortSignal): Promise<void> {
  let writes = 0;
  const runWriter = async (writer: number): Promise<void> => {
    // Each writer has its own keys, so that no comparison fails.
    const drawOwn = (count: number): number => Math.floor(random() * Math.floor(count / WRITERS)) * WRITERS + writer;
    while (!signal.aborted) {
      if (++writes % WRITES_PER_LIST === 0) await servers.list(pick(random, OBJECT_PREFIXES));
      const share = random();
      if (share < EVENT_SHARE) {
        await servers.createEvent();
      } else if (share < EVENT_SHARE + HEARTBEAT_SHARE) {
        await servers.update(nodeLeaseKey(drawOwn(NODES)), NODE_LEASE_BYTES);
      } else {
        const n = drawOwn(objects);
        await servers.update(objectKey(n), objectBytes(n));
      }
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, (_, writer) => runWriter(writer)));
}
