/** Runs the whole operator with a `spec.image` that the members cannot run. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { logArchiver } from '../../../operator/api/names.ts';
import { raftClusterKind } from '../../../operator/observe/cluster-kind.ts';
import { type AdminStage, LONG_MS, readyReason } from './administrator/stage.ts';
import { BROKEN, OLD_IMAGE } from './images.ts';
import type { Fields } from './object-store.ts';
import { memberPods, podImage } from './pods.ts';
import { createStage } from './run.ts';
import { NAME, NAMESPACE } from './stored-cluster.ts';

async function startArchivingCluster(replicas: number): Promise<AdminStage> {
  const stage = createStage();
  stage.members.dataFormat = 2;
  stage.members.reportedFormat = 2;
  stage.editSpec({ replicas, backup: { destination: { volume: { claimName: 'backups' } }, continuous: true } });
  await stage.settle();
  const lastProved = { name: 'first', revision: 1, takenAt: '2026-01-01T00:00:00Z', proof: 'Compared' };
  stage.store.patch(raftClusterKind.kind, NAMESPACE, NAME, { status: { backup: { lastProved } } });
  await stage.settle();
  return stage;
}

function archiverImage({ store }: AdminStage): string {
  const { template } = store.get('Deployment', NAMESPACE, logArchiver(NAME))!['spec'] as { template: Fields };
  return podImage(template);
}

for (const image of [OLD_IMAGE, BROKEN]) {
  test(`the archiver never gets the image ${image}, and follows one that the members prove`, async () => {
    const stage = await startArchivingCluster(3);
    const images = new Set<string>();
    stage.onEveryStep(() => images.add(archiverImage(stage)));
    stage.editSpec({ image });
    await stage.settle(LONG_MS);
    assert.deepEqual([stage.cluster.status().image, [...images]], [image, ['a']]);

    stage.editSpec({ image: 'b' });
    await stage.settle();
    assert.deepEqual([readyReason(stage), [...images]], ['Healthy', ['a', 'b']]);
  });
}

for (const replicas of [1, 3]) {
  test(`a cluster of ${replicas} tries an image that lacks its data format once, and asks for a revert`, async () => {
    const stage = await startArchivingCluster(replicas);
    const tried = new Set<string>();
    stage.onEveryStep(() => {
      for (const pod of memberPods(stage.store)) if (podImage(pod) === OLD_IMAGE) tried.add(pod.metadata.uid);
    });
    stage.editSpec({ image: OLD_IMAGE });
    await stage.settle(LONG_MS);
    const { conditions = [], voters } = stage.cluster.status();
    assert.deepEqual([tried.size, voters], [1, `${replicas}/${replicas}`]);
    const stalled = conditions.find(({ type }) => type === 'Stalled')!;
    assert.deepEqual([stalled.status, stalled.reason], ['True', 'TemplateFailed']);
    assert.match(
      stalled.message,
      /up to 1, but the data has format 2\): revert spec\.image, or set it to a newer image/,
    );

    stage.editSpec({ restartedAt: '2030-01-01T00:00:00Z' });
    await stage.settle(LONG_MS);
    assert.equal(tried.size, 2, 'a tag may name another image by now');

    stage.editSpec({ image: 'a' });
    await stage.settle();
    assert.equal(readyReason(stage), 'Healthy');
  });
}
