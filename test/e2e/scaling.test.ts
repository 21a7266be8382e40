// @test {"needs": ["kubernetes", "kubectl", "helm", "image-loader", "go"]}

/** Tests scaling up and down, reversing a scaling operation, and hibernation, under write load. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Application } from './application.ts';
import { eventually } from './kubectl.ts';
import {
  changeSpec,
  conditionOf,
  createCluster,
  isSettled,
  memberStatus,
  podsOf,
  readCluster,
  startTraffic,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';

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

test('read replicas are added and removed, and never vote', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, { replicas: 1, readReplicas: 1, services: { readOnly: { enabled: true } } });
  const { members = [] } = await memberStatus(cluster, 'db-0');
  assert.deepEqual(members.map(({ name, role }) => `${name} ${role}`).sort(), ['db-0 Voter', 'db-read-0 Learner']);
  await changeSpec(cluster, { readReplicas: 0 });
  await isSettled(cluster);
  assert.equal((await memberStatus(cluster, 'db-0')).members?.length, 1);
});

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
