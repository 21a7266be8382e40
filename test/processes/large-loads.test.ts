// @test {"releaseOnly": true}

/**
 * Runs a short version of `npm run bench -- large` against members with a small container's heap. Each workload checks
 * that no data is lost or duplicated.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { RunningCluster } from '../../bench/etcd/member-process.ts';
import { quorate } from '../../bench/etcd/quorate.ts';
import type { Load } from '../../bench/large/load.ts';
import { largeLoads } from '../../bench/large/loads.ts';
import { runLoad } from '../../bench/large/run.ts';
import { peakResidentBytes } from '../../bench/process-usage.ts';
import { GrpcClient, type Message } from '../../node/etcd/testing/grpc-client.ts';

const KEYS = 3000;
/**
 * Workload sizes by name, in the order of the full run. Workloads that need many keys follow the one that writes them.
 */
const sizes: Readonly<Record<string, number>> = {
  fill: KEYS,
  restart: KEYS,
  'first-reads': KEYS,
  pages: KEYS,
  compaction: KEYS,
  join: KEYS,
  delete: 50_000,
  'watches-return': 20,
  leases: 500,
  'large-values': 4,
  'listed-prefixes': 5,
  'restart-all': 100,
  'far-members': 200,
  watches: 2000,
  connections: 100,
  limits: 1,
};
/** V8 gets half of the container's memory; see cli/memory-flags.ts. */
const CONTAINER_MIB = 512;

let cluster: RunningCluster;
before(async () => {
  cluster = await quorate.start({ heapMiB: CONTAINER_MIB / 2 });
});
after(() => cluster.stop());

for (const [name, size] of Object.entries(sizes)) {
  const load = largeLoads.find((each) => each.name === name) as Load;
  test(load.describe(size), async () => {
    const { failure } = await runLoad(load, cluster, size);
    assert.equal(failure, null);
    for (const { endpoint, process } of cluster.members) {
      const mebibytes = peakResidentBytes(process().pid!) / 2 ** 20;
      assert.ok(mebibytes < CONTAINER_MIB, `${endpoint} had ${Math.round(mebibytes)} MiB`);
    }
  });
}

test('members have the same keys after all large workloads', async (t) => {
  const hashOf = async (client: GrpcClient, revision: bigint): Promise<Message> =>
    client.call('/etcdserverpb.Maintenance/HashKV', ['etcdserverpb.HashKVRequest', 'etcdserverpb.HashKVResponse'], {
      revision,
    });
  const clients = await Promise.all(cluster.members.map(({ endpoint }) => GrpcClient.connect(t, `http://${endpoint}`)));
  const { hash, header } = await hashOf(clients[0]!, 0n);
  for (const client of clients) assert.equal((await hashOf(client, header.revision)).hash, hash);
});
