// @test {"releaseOnly": true}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from './kubectl.ts';
import {
  changeSpec,
  conditionOf,
  createCluster,
  isSettled,
  memberStatus,
  podsOf,
  readCluster,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';

test('a cluster keeps its identity and data across hibernation', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  await createCluster(cluster, { replicas: 3 });
  const before = await readCluster(cluster);
  const revision = (await memberStatus(cluster, 'db-0')).revision;
  const volumes = (await kubectl.list('pvc')).map(({ metadata }) => metadata.uid).sort();
  await changeSpec(cluster, { replicas: 0 });
  await eventually('no pod', 120_000, async () => (await podsOf(cluster)).length === 0);
  await untilCluster(
    cluster,
    'the pods to be reported as stopped',
    (object) => conditionOf(object, 'Ready')?.reason === 'Hibernating',
  );
  assert.deepEqual((await kubectl.list('pvc')).map(({ metadata }) => metadata.uid).sort(), volumes);
  await changeSpec(cluster, { replicas: 3 });
  const after = await isSettled(cluster);
  assert.equal(after.status.clusterID, before.status.clusterID);
  assert.ok((await memberStatus(cluster, 'db-0')).revision! >= revision!);
});
