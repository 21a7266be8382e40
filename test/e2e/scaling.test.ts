// @test {"needs": ["kubernetes", "kubectl", "helm", "image-loader", "go"]}

/** Tests scaling up and down, and reversing a scaling operation, under write load. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Application } from './application.ts';
import { eventually } from './kubectl.ts';
import { changeSpec, createCluster, isSettled, memberStatus, startTraffic, useNamespace } from './raft-cluster.ts';

test('an application does not notice scaling, and a reversed operation leaves nothing behind', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl, name } = cluster;
  await createCluster(cluster, { replicas: 5 });
  const [traffic, application] = await Promise.all([
    startTraffic(cluster, { members: 5 }),
    Application.start(cluster, { members: 5 }),
  ]);
  await changeSpec(cluster, { replicas: 3 });
  await isSettled(cluster);
  await eventually('the fourth pod to stop', 60_000, async () => (await kubectl.get('pod', `${name}-3`)) === null);
  await application.assertUndisturbed();
  await application.stop();

  await changeSpec(cluster, { replicas: 5 });
  await eventually('the fourth pod', 60_000, () => kubectl.get('pod', `${name}-3`));
  await changeSpec(cluster, { replicas: 3 });
  await isSettled(cluster);
  assert.equal((await memberStatus(cluster, `${name}-0`)).members?.length, 3);

  await changeSpec(cluster, { replicas: 1 });
  await changeSpec(cluster, { replicas: 3 });
  await isSettled(cluster);
  assert.equal((await memberStatus(cluster, `${name}-0`)).members?.length, 3);
  await traffic.verify();
});
