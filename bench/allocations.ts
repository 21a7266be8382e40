/**
 * `npm run bench -- allocations`: compares the bytes that members allocate on V8's heap per request with the last
 * release. Unlike a duration, this count varies little between runs. It includes background work, such as
 * heartbeats, which distorts it on an overloaded machine. It excludes native memory, the contents of buffers and
 * worker threads. The comparison uses the median of a few short rounds, so it misses rare allocations.
 */
import type { EtcdClient } from './client/etcd-client.ts';
import { cell, median } from './etcd/comparison.ts';
import { VALUE_BYTES } from './etcd/loads.ts';
import type { RunningCluster, System } from './etcd/member-process.ts';
import { quorate, releasedQuorate } from './etcd/quorate.ts';
import { HeapReports } from './heap-reports.ts';
import { withClients } from './large/members.ts';
import { markdownTable } from './markdown-table.ts';

export const MAX_GROWTH_PERCENT = 10;
const ROUNDS = 3;
/** A multiple of the cluster size, so that the leader gets the same share in both clusters. */
const REQUESTS_PER_ROUND = 300;
const VALUE = Buffer.alloc(VALUE_BYTES, 'v');
const STABLE_COUNT_FLAGS: readonly string[] = [
  // Optimized code avoids some allocations, and the time at which V8 optimizes a function varies.
  '--max-opt=1',
  // The unused parts of V8's linear allocation buffers would inflate the total by as much as a third.
  '--no-inline-new',
];

type Send = (client: EtcdClient, key: string) => Promise<unknown>;
type Clusters = readonly [ours: RunningCluster, released: RunningCluster];

/** The ranges read the keys that the puts wrote. */
const requests: Readonly<Record<string, Send>> = {
  put: (client, key) => client.put(key, VALUE),
  range: (client, key) => client.range(key),
};

/** Prints the comparison, and returns a message for each request that allocates too much. */
export async function compareAllocations(): Promise<readonly string[]> {
  await using resources = new AsyncDisposableStack();
  const reports = new HeapReports();
  const start = async (system: System): Promise<RunningCluster> => {
    const cluster = await system.start({ nodeFlags: [...STABLE_COUNT_FLAGS, reports.nodeFlag] });
    resources.defer(cluster.stop);
    return cluster;
  };
  const clusters: Clusters = [await start(quorate), await start(releasedQuorate)];

  const rows: string[][] = [];
  const regressions: string[] = [];
  for (const [name, send] of Object.entries(requests)) {
    await measureRound(clusters, reports, send, 'warm-up');
    const rounds: number[][] = [];
    while (rounds.length < ROUNDS) rounds.push(await measureRound(clusters, reports, send, `round-${rounds.length}`));
    const [ours, released] = [rounds.map((bytes) => bytes[0]!), rounds.map((bytes) => bytes[1]!)];
    rows.push([name, cell(ours, released, 0, false)]);
    const growthPercent = 100 * (median(ours) / median(released) - 1);
    if (growthPercent <= MAX_GROWTH_PERCENT) continue;
    regressions.push(`a ${name} allocates ${growthPercent.toFixed(1)}% more than in ${releasedQuorate.name}`);
  }
  console.log(`This tree / ${releasedQuorate.name} **ratio** (range of the rounds): above 1, this tree is better\n`);
  console.log(markdownTable(['request', 'bytes allocated by all members'], rows));
  return regressions;
}

/**
 * Returns each cluster's bytes per request. The clusters get one request at a time in lockstep, so that neither forms
 * larger batches or sends more heartbeats than the other.
 */
async function measureRound(clusters: Clusters, reports: HeapReports, send: Send, prefix: string): Promise<number[]> {
  const readAll = (): Promise<number[]> => Promise.all(clusters.map((cluster) => readAllocatedBytes(cluster, reports)));
  const before = await readAll();
  await withClients(clusters[0].members, (ours) =>
    withClients(clusters[1].members, async (released) => {
      for (let n = 0; n < REQUESTS_PER_ROUND; n++) {
        await Promise.all([ours, released].map((clients) => send(clients[n % clients.length]!, `${prefix}/${n}`)));
      }
    }),
  );
  return (await readAll()).map((bytes, n) => (bytes - before[n]!) / REQUESTS_PER_ROUND);
}

async function readAllocatedBytes({ members }: RunningCluster, reports: HeapReports): Promise<number> {
  const all = await Promise.all(members.map((member) => reports.read(member)));
  return all.reduce((sum, { allocatedBytes }) => sum + allocatedBytes, 0);
}
