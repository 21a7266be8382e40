// @test {"releaseOnly": true}

/** Tests that a cluster keeps or regains its quorum while its spec cannot run. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from './kubectl.ts';
import { startOutageWriter, verifyWrites } from './outage-writer.ts';
import {
  changeSpec,
  claimUids,
  conditionOf,
  createCluster,
  evict,
  isConditionTrue,
  isSettled,
  leaderOf,
  podsOf,
  podUids,
  type RaftClusterUnderTest,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';

const unschedulable = { scheduling: { nodeSelector: { pool: 'absent' } } };

async function untilFailure(cluster: RaftClusterUnderTest, cause: RegExp): Promise<void> {
  await untilCluster(
    cluster,
    `the template to fail with ${cause}`,
    ({ status }) => cause.test(status.failedTemplate?.message ?? ''),
    240_000,
  );
}

/** Waits until all voters serve, while the status still reports the failed template. */
async function untilRestored(cluster: RaftClusterUnderTest, voters: number): Promise<void> {
  await untilCluster(
    cluster,
    `${voters} voters to serve with the proven template`,
    async (object) => {
      // The status can be older than the loss of a pod.
      const pods = await podsOf(cluster);
      return (
        pods.length === voters &&
        pods.every((pod) => isConditionTrue(pod, 'Ready') && pod.metadata.deletionTimestamp === undefined) &&
        object.status.voters === `${voters}/${voters}` &&
        conditionOf(object, 'Ready')?.reason === 'TemplateFailed'
      );
    },
    300_000,
  );
}

test('three voters with a failed template survive a lost pod, an eviction and a hibernation', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, { replicas: 3 });
  const claims = await claimUids(cluster);
  await startOutageWriter(cluster);
  await changeSpec(cluster, unschedulable);
  await untilFailure(cluster, /node affinity/);

  await cluster.kubectl.run(['delete', 'pod', await leaderOf(cluster)]);
  await untilRestored(cluster, 3);
  await verifyWrites(cluster);

  await evict(cluster, await leaderOf(cluster));
  await untilRestored(cluster, 3);
  await verifyWrites(cluster);

  await changeSpec(cluster, { replicas: 0 });
  await eventually('the pods to stop', 120_000, async () => (await podsOf(cluster)).length === 0);
  await changeSpec(cluster, { replicas: 3 });
  await untilRestored(cluster, 3);
  assert.deepEqual(await claimUids(cluster), claims);
  await verifyWrites(cluster);
});

test('two voters, and then one, survive templates that cannot run', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, { replicas: 3 });
  await startOutageWriter(cluster);

  await changeSpec(cluster, { replicas: 2, ...unschedulable });
  await untilFailure(cluster, /node affinity/);
  await untilRestored(cluster, 2);
  await verifyWrites(cluster);

  await changeSpec(cluster, { replicas: 1 });
  await untilRestored(cluster, 1);
  await evict(cluster, 'db-0');
  await untilRestored(cluster, 1);
  await verifyWrites(cluster);

  const serving = await podUids(cluster);
  await changeSpec(cluster, { scheduling: null, image: 'localhost/no-such-image:1' });
  await untilFailure(cluster, /ImagePull|ErrImage|no-such-image/);
  await changeSpec(cluster, { image: null, scheduling: { priorityClassName: 'absent' } });
  await untilFailure(cluster, /no PriorityClass/);
  await changeSpec(cluster, { scheduling: null });
  await isSettled(cluster);
  assert.deepEqual(await podUids(cluster), serving);
  await verifyWrites(cluster);
});
