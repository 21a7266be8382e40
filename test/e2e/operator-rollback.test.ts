// @test {"needs": ["kubernetes", "kubectl", "helm", "image-builder", "image-loader", "git-history"], "runsAlone": true, "releaseOnly": true}

/** Upgrades the operator from a release, and rolls back under writes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INCREMENT_FORMAT } from '../../node/formats/data-formats.ts';
import { lastRelease, releases } from '../../tools/release/releases.ts';
import { eventually, type KubeJson } from './kubectl.ts';
import { helm, installOperator, operatorRelease } from './operator.ts';
import {
  changeSpec,
  claimUids,
  conditionOf,
  createCluster,
  isConditionTrue,
  isSettled,
  podsOf,
  type RaftClusterUnderTest,
  runInMember,
  startTraffic,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';
import { installRelease } from './released-operator.ts';

test('an upgrade and helm rollback lose no write, and restart no cluster that pins its image', async (t) => {
  const cluster = await useNamespace(t);
  const pinned = { ...cluster, name: 'pinned' };
  const { image, context } = cluster.environment;
  const released = await installRelease(t, cluster, lastRelease);
  await Promise.all([
    createCluster(cluster, { updateStrategy: { minReadySeconds: 1 } }),
    createCluster(pinned, { replicas: 1, image: released }),
  ]);
  const pinnedPods = await readPodUids(pinned);
  const traffic = await startTraffic(cluster);

  await installOperator(context, image);
  await untilRunning(cluster, image);
  const upgradedPods = await readPodUids(cluster);
  await changeSpec(cluster, { commonMetadata: { labels: { team: 'a' } } });
  await setClaimLabel(cluster, 'x');
  await setClaimLabel(cluster, undefined);
  assert.deepEqual(await readPodUids(cluster), upgradedPods);

  await helm(context, ['rollback', operatorRelease, '--wait', '--timeout=120s']);
  await untilRunning(cluster, released);
  await traffic.verify();
  await isSettled(pinned);
  assert.deepEqual(await readPodUids(pinned), pinnedPods);
});

test('after an increment, an older spec.image and helm rollback are both refused, and no write is lost', async (t) => {
  const cluster = await useNamespace(t);
  const { image, context } = cluster.environment;
  const release = releases.findLast(({ newestFormat }) => newestFormat < INCREMENT_FORMAT)!;
  const released = await installRelease(t, cluster, release);
  await createCluster(cluster, { updateStrategy: { minReadySeconds: 1 } });
  const claims = await claimUids(cluster);
  const traffic = await startTraffic(cluster);
  await installOperator(context, image);
  await untilRunning(cluster, image);
  assert.equal(await increment(cluster, 'db-0'), 1);

  await changeSpec(cluster, { image: released });
  const isStalled = (object: KubeJson): boolean => isConditionTrue(object, 'Stalled');
  const stalled = await untilCluster(cluster, 'the rollback to stop', isStalled, 300_000);
  assert.match(stalled.status.failedTemplate.message, /supports data formats up to 8, but the data has format 9/);
  await changeSpec(cluster, { image: null });
  await untilRunning(cluster, image);
  const pods = await readPodUids(cluster);

  await helm(context, ['rollback', operatorRelease, '--wait', '--timeout=120s']);
  await untilCluster(cluster, 'the older operator to keep the image', (object) =>
    /does not support their data format/.test(conditionOf(object, 'MembersUpToDate')?.message ?? ''),
  );
  await traffic.verify();
  assert.deepEqual(await readPodUids(cluster), pods);
  assert.deepEqual(await claimUids(cluster), claims);
  for (const ordinal of [0, 1, 2]) assert.equal(await increment(cluster, `db-${ordinal}`), ordinal + 2);
});

async function increment(cluster: RaftClusterUnderTest, pod: string): Promise<number> {
  const program = `fetch('http://127.0.0.1:2379/v1/increment', { method: 'POST', body: '{"key":"visits"}' })
    .then((response) => response.text()).then(console.log)`;
  return Number(JSON.parse(await runInMember(cluster, pod, program)).value);
}

/** The manual's steps to change `storage.claimLabels`. */
async function setClaimLabel(cluster: RaftClusterUnderTest, billing: string | undefined): Promise<void> {
  const { kubectl, name } = cluster;
  await changeSpec(cluster, { storage: { claimLabels: billing === undefined ? null : { billing } } });
  await kubectl.deleteRecreated([`statefulset/${name}`], '--cascade=orphan');
  const set = await eventually('the new StatefulSet', 60_000, () => kubectl.get('statefulset', name));
  assert.equal(set.spec.volumeClaimTemplates[0].metadata.labels.billing, billing);
  await isSettled(cluster);
}

async function untilRunning(cluster: RaftClusterUnderTest, image: string): Promise<void> {
  await eventually(`all members to run ${image}`, 300_000, async () => {
    return (await podsOf(cluster)).filter(({ spec }) => spec.containers[0].image === image).length === 3;
  });
  await isSettled(cluster);
}

async function readPodUids(cluster: RaftClusterUnderTest): Promise<readonly string[]> {
  return (await podsOf(cluster)).map(({ metadata }) => metadata.uid);
}
