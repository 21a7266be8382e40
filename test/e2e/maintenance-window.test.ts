// @test {"needs": ["kubernetes", "kubectl", "helm", "upgrade-image"], "runsAlone": true, "releaseOnly": true}

/** Tests that a cluster defers a new operator's image to its maintenance window, but still replaces members. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { e2eSetting } from './environment.ts';
import { eventually } from './kubectl.ts';
import { installOperator } from './operator.ts';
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

test("a new operator's image waits for the maintenance window, but replacing a dead member does not", async (t) => {
  const cluster = await useNamespace(t);
  const { context, image } = cluster.environment;
  const upgradeImage = e2eSetting('UPGRADE_IMAGE');
  const imagesInUse = async (): Promise<Set<string>> =>
    new Set((await podsOf(cluster)).map(({ spec }) => spec.containers[0].image));
  const inHalfAYear = ((new Date().getUTCMonth() + 6) % 12) + 1;
  await createCluster(cluster, {
    replicas: 3,
    maintenance: { windows: [{ start: `0 0 1 ${inHalfAYear} *`, durationMinutes: 15 }] },
  });
  const traffic = await startTraffic(cluster);

  t.after(() => installOperator(context, image));
  await installOperator(context, upgradeImage);
  await untilCluster(
    cluster,
    'the image to wait',
    (object) => conditionOf(object, 'MembersUpToDate')?.reason === 'WaitsForWindow',
  );
  const { metadata: dead } = (await cluster.kubectl.get('pod', 'db-1'))!;
  await cluster.kubectl.run(['delete', 'pod', 'db-1', '--force', '--grace-period=0']);
  await eventually('another pod in its place', 120_000, async () => {
    const pod = await cluster.kubectl.get('pod', 'db-1');
    return pod !== null && pod.metadata.uid !== dead.uid && isConditionTrue(pod, 'Ready');
  });
  assert.deepEqual(await imagesInUse(), new Set([image]));

  await changeSpec(cluster, { maintenance: { windows: [{ start: '0 0 * * *', durationMinutes: 1440 }] } });
  await untilCluster(cluster, 'the window to let the image in', ({ status }) => status.image === upgradeImage);
  await isSettled(cluster);
  assert.deepEqual(await imagesInUse(), new Set([upgradeImage]));
  await traffic.verify();
});
