// @test {"needs": ["kubernetes", "kubectl", "helm", "upgrade-image"], "runsAlone": true, "releaseOnly": true}

/** Tests an operator upgrade while a member is dead. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crashOnVolume, expectReplacement } from './dead-member.ts';
import { e2eSetting } from './environment.ts';
import { installOperator } from './operator.ts';
import {
  changeSpec,
  createCluster,
  isSettled,
  podsOf,
  startTraffic,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';

test("a dead member is replaced after an operator upgrade, and all clusters get the operator's image", async (t) => {
  const [damaged, other] = await Promise.all([useNamespace(t), useNamespace(t)]);
  const { context, image } = damaged.environment;
  const upgradeImage = e2eSetting('UPGRADE_IMAGE');
  await Promise.all([
    createCluster(damaged, { replicas: 3, updateStrategy: { minReadySeconds: 1 } }),
    createCluster(other, { replicas: 1 }),
  ]);
  const traffic = await startTraffic(damaged);

  t.after(() => installOperator(context, image));
  await expectReplacement(damaged, 'db-2', async () => {
    await crashOnVolume(damaged, 'db-2');
    await installOperator(context, upgradeImage);
    await untilCluster(
      damaged,
      'the new operator to see the dead member',
      ({ status }) => status.image === upgradeImage || /operator's image/.test(JSON.stringify(status)),
    );
    // A short timeout from the start would let the old operator replace the member.
    await changeSpec(damaged, { healing: { notReadyAfterSeconds: 30 } });
  });
  for (const cluster of [damaged, other]) {
    await untilCluster(
      cluster,
      'the upgrade to finish',
      ({ status }) => status.lastGoodImage === upgradeImage,
      360_000,
    );
    await isSettled(cluster);
    for (const { spec } of await podsOf(cluster)) assert.equal(spec.containers[0].image, upgradeImage);
  }
  await traffic.verify();
});
