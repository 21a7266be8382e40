// @test {"needs": ["kubernetes", "kubectl", "helm", "image-loader", "go"], "releaseOnly": true}

/** Tests changes that cause a rolling update, and changes that must not. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Application } from './application.ts';
import { eventually } from './kubectl.ts';
import {
  changeSpec,
  conditionOf,
  createCluster,
  isConditionTrue,
  isSettled,
  podsOf,
  startTraffic,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';

test('a rollout of a broken image stops after one pod, and reverting the image repairs it', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, { replicas: 3, updateStrategy: { minReadySeconds: 1 }, progressDeadlineSeconds: 15 });
  const traffic = await startTraffic(cluster);
  const before = new Map((await podsOf(cluster)).map(({ metadata }) => [metadata.name, metadata.uid]));
  await changeSpec(cluster, { image: 'localhost/no-such-image:1' });
  await untilCluster(cluster, 'the rollout to be given up', (object) => {
    const progressing = conditionOf(object, 'Progressing');
    const isGivenUp = progressing?.status === 'False' && progressing.reason.includes('Deadline');
    // Also require the image error in the status, because a single slow step can exceed this test's deadline too.
    return isGivenUp && /ImagePull|ErrImage/.test(JSON.stringify(object.status));
  });
  const replaced = (await podsOf(cluster)).filter(({ metadata }) => metadata.uid !== before.get(metadata.name));
  assert.equal(replaced.length, 1, 'more than one pod has the broken image');
  await traffic.keepsRevisions();
  await cluster.kubectl.run([
    'patch',
    'raftcluster',
    'db',
    '--type=json',
    '-p',
    '[{"op":"remove","path":"/spec/image"}]',
  ]);
  await isSettled(cluster);
  await traffic.verify();
});

test('restartedAt restarts all pods, and paused restarts none', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  await createCluster(cluster, { replicas: 1, paused: false });
  const [first] = await podsOf(cluster);
  await changeSpec(cluster, { paused: true, restartedAt: new Date().toISOString() });
  await untilCluster(cluster, 'the pause to be seen', (object) => isConditionTrue(object, 'Paused'));
  assert.equal((await podsOf(cluster))[0]?.metadata.uid, first?.metadata.uid);
  await changeSpec(cluster, { paused: false });
  await eventually('another pod', 120_000, async () => {
    const pod = await kubectl.get('pod', 'db-0');
    return pod !== null && pod.metadata.uid !== first?.metadata.uid;
  });
  await isSettled(cluster);
});

test('an application does not notice a rollout with read replicas, or their removal', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, { replicas: 3, readReplicas: 2, updateStrategy: { minReadySeconds: 1 } });
  const application = await Application.start(cluster, { members: 5 });
  for (const change of [{ restartedAt: new Date().toISOString() }, { readReplicas: 0 }]) {
    await changeSpec(cluster, change);
    await isSettled(cluster, 360_000);
    await application.assertUndisturbed();
  }
});
