// @test {"needs": ["kubernetes", "kubectl", "helm", "image-builder", "image-loader", "git-history"], "runsAlone": true, "releaseOnly": true}

/** Upgrades the operator from the last release, changes the spec, and rolls back under writes. */
import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { lastRelease } from '../../tools/release/releases.ts';
import { releasedTree } from '../upgrade/released-tree.ts';
import { eventually } from './kubectl.ts';
import { helm, installOperator, operatorRelease } from './operator.ts';
import {
  changeSpec,
  createCluster,
  isSettled,
  podsOf,
  type RaftClusterUnderTest,
  startTraffic,
  useNamespace,
} from './raft-cluster.ts';
import { releasedImage } from './released-image.ts';

test('an upgrade and helm rollback lose no write, and restart no cluster that pins its image', async (t) => {
  const cluster = await useNamespace(t);
  const pinned = { ...cluster, name: 'pinned' };
  const { image, context } = cluster.environment;
  const released = await releasedImage(lastRelease);
  t.after(() => installOperator(context, image));
  await installOperator(context, released, [], path.join(await releasedTree(lastRelease), 'charts/quorate'));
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
