// @test {"needs": ["kubernetes", "kubectl", "helm", "image-loader", "go"], "releaseOnly": true}

/** Tests that additional pods that lack capacity block no rollout, drain or application. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Application } from './application.ts';
import {
  changeSpec,
  createCluster,
  evict,
  isSettled,
  memberStatus,
  podUids,
  startTraffic,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';

test('a scale-out that lacks nodes allows an eviction, and does not fail a new template', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, {
    replicas: 3,
    healing: { notReadyAfterSeconds: 30 },
    scheduling: { defaults: 'Required' },
    updateStrategy: { minReadySeconds: 1 },
  });
  const traffic = await startTraffic(cluster);
  await changeSpec(cluster, { replicas: 5 });
  await untilCluster(cluster, 'a pod to lack a node', ({ status }) => /anti-affinity/.test(JSON.stringify(status)));

  const before = await podUids(cluster);
  await changeSpec(cluster, { config: { logLevel: 'warn' } });
  await untilCluster(cluster, 'the rollout to start', ({ status }) => status.rollout?.trial?.member);
  // An additional pod may take the evicted member's node. The scale-down then frees it after the healing timeout.
  await evict(cluster, 'db-0');
  await changeSpec(cluster, { replicas: 3 });
  const { status } = await isSettled(cluster, 360_000);
  assert.equal(status.failedTemplate, undefined);
  assert.deepEqual(
    (await podUids(cluster)).filter((uid) => before.includes(uid)),
    [],
  );
  await traffic.verify();
});

test('a scale-out that fits its quota only with smaller pods finishes', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, { replicas: 3, resources: { requests: { cpu: '200m' } } });
  const traffic = await startTraffic(cluster);
  // The traffic requests 500m, which leaves 600m for the members.
  await cluster.kubectl.run(['create', 'quota', 'cpu', '--hard=requests.cpu=1100m']);
  await changeSpec(cluster, { replicas: 5, resources: { requests: { cpu: '100m' } } });
  await isSettled(cluster, 360_000);
  await traffic.verify();
});

test('a learner serves an application while the third voter lacks capacity', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  await createCluster(cluster, { replicas: 1 });
  await kubectl.run(['create', 'quota', 'claims', '--hard=persistentvolumeclaims=2']);
  await changeSpec(cluster, { replicas: 3 });
  // The application starts once the Service has a second endpoint.
  const application = await Application.start(cluster, { members: 2 });
  await application.assertUndisturbed();
  const { members = [] } = await memberStatus(cluster, 'db-0');
  assert.deepEqual(members.map(({ role }) => role).sort(), ['Learner', 'Voter']);
});
