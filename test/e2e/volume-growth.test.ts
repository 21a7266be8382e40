// @test {"releaseOnly": true}

/** Tests that volumes expand automatically before writes are rejected. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from './kubectl.ts';
import {
  changeSpec,
  createCluster,
  memberStatus,
  type RaftClusterUnderTest,
  startTraffic,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';

const GROWN = '1280Gi';

test('all volumes expand under write load when they fill up, and a new member gets the expanded size', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, { replicas: 3, storage: { size: '1Ti' } });
  const traffic = await startTraffic(cluster);
  // Volumes may be directories on one large disk, which a test should not fill. Instead, set the minimum free space
  // close to the actual free space. Writes are accepted above that minimum, and volumes expand below 1.5 times the
  // minimum.
  const { disk_free_bytes: freeBytes = 0 } = await memberStatus(cluster, 'db-0');
  const minFreeSpace = `${Math.floor((0.8 * freeBytes) / 2 ** 20)}Mi`;
  await changeSpec(cluster, { storage: { growTo: '2Ti' }, config: { minFreeSpace } });
  await untilVolumesHaveGrown(cluster, ['data-db-0', 'data-db-1', 'data-db-2']);
  await untilCluster(cluster, 'to say when they may grow again', ({ status }) =>
    /next automatic expansion is possible at /.test(status.plan.reason),
  );

  await changeSpec(cluster, { readReplicas: 1 });
  await eventually('the newcomer', 120_000, async () => {
    const { members = [] } = await memberStatus(cluster, 'db-0');
    return members.some(({ name }) => name === 'db-read-0');
  });
  assert.equal(
    await capacityOf(cluster, 'data-db-read-0'),
    GROWN,
    'it joins once its volume is like those of the others',
  );
  await traffic.verify();
});

async function untilVolumesHaveGrown(cluster: RaftClusterUnderTest, volumes: readonly string[]): Promise<void> {
  await eventually('all volumes to have grown', 180_000, async () => {
    const capacities = await Promise.all(volumes.map((volume) => capacityOf(cluster, volume)));
    return capacities.every((capacity) => capacity === GROWN);
  });
}

async function capacityOf({ kubectl }: RaftClusterUnderTest, volume: string): Promise<string | undefined> {
  return (await kubectl.get('pvc', volume))?.status.capacity?.storage;
}
