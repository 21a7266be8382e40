/** Tools and users that edit the annotations of a running cluster's claims. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RAISE_REVISION_FORMAT } from '../../../../node/formats/data-formats.ts';
import { annotations, volumeName } from '../../../../operator/api/names.ts';
import { createStage } from '../run.ts';
import { NAME, NAMESPACE } from '../stored-cluster.ts';
import { readyReason } from './stage.ts';

const [KIND, CLAIM] = ['PersistentVolumeClaim', volumeName(`${NAME}-1`)];

/** Patches the metadata of a claim, and returns whether the operator then raises the revision. */
async function raisesAfter(metadata: object, isReverted = false): Promise<boolean> {
  const stage = createStage();
  const { store, cluster, members } = stage;
  members.reportedFormat = RAISE_REVISION_FORMAT;
  stage.editSpec({ replicas: 3 });
  await stage.settle();
  const readRevision = (): number => members.rafts.get(cluster.status().clusterID!)!.revision;
  const before = readRevision();
  if (isReverted) members.lostRevisions.set(cluster.status().clusterID!, before + 1);
  store.patch(KIND, NAMESPACE, CLAIM, { metadata });
  await stage.settle();
  // The caches miss a claim without labels. The operator finds it when it next reads from the API server.
  stage.editSpec({ readReplicas: 1 });
  await stage.settle();
  const { uid, annotations: marks } = store.get(KIND, NAMESPACE, CLAIM)!.metadata;
  assert.deepEqual([marks?.[annotations.claimUid], readyReason(stage)], [uid, 'Healthy']);
  return readRevision() - before > 1_000_000;
}

test('a claim that loses its annotations is annotated again, and the revision continues', async () => {
  assert.equal(await raisesAfter({ annotations: null }), false);
  assert.equal(await raisesAfter({ annotations: null, labels: null }), false);
  assert.equal(await raisesAfter({ annotations: { [annotations.claimUid]: 'from an old export' } }), false);
});

test('a claim that is declared a copy raises the revision, although the status has its UID', async () => {
  assert.equal(await raisesAfter({ annotations: { [annotations.claimUid]: 'copy' } }, true), true);
  const replaced = { [annotations.claimUid]: 'copy', [annotations.incarnation]: null };
  assert.equal(await raisesAfter({ annotations: replaced }, true), true);
});
