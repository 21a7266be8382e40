import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StatefulSet } from '../../../../operator/kube/kinds.ts';
import { type AdminStage, LONG_MS, namespaceObjects, readyReason } from '../administrator/stage.ts';
import { keyOf } from '../object-store.ts';
import { createStage } from '../run.ts';
import { NAME, NAMESPACE } from '../stored-cluster.ts';

const sets = [NAME, `${NAME}-read`];

function readTemplateClasses({ store }: AdminStage): readonly (string | undefined)[] {
  return sets.map((name) => {
    const { spec } = store.get('StatefulSet', NAMESPACE, name) as StatefulSet;
    return spec?.volumeClaimTemplates?.[0]?.spec?.storageClassName;
  });
}

function listPodsAndClaims(stage: AdminStage): readonly string[] {
  return namespaceObjects(stage)
    .filter(({ kind }) => kind === 'Pod' || kind === 'PersistentVolumeClaim')
    .map(({ metadata }) => metadata.uid);
}

/** The effect of `kubectl delete --cascade=orphan`. */
function orphanSets(stage: AdminStage): void {
  const { store } = stage;
  for (const { kind, metadata } of namespaceObjects(stage))
    if (kind === 'Pod') store.patch(kind, NAMESPACE, metadata.name, { metadata: { ownerReferences: null } });
  for (const name of sets) store.objects.delete(keyOf('StatefulSet', NAMESPACE, name));
}

for (const [before, after] of [
  [undefined, 'fast'],
  ['standard', 'fast'],
  ['standard', ''],
  ['standard', undefined],
])
  test(`a change of the class from ${before} to ${JSON.stringify(after)} enters only new StatefulSets`, async () => {
    const stage = createStage();
    stage.editSpec({ replicas: 3, readReplicas: 1, storage: { storageClassName: before ?? null } });
    await stage.settle();
    const objects = listPodsAndClaims(stage);

    stage.editSpec({ storage: { storageClassName: after ?? null } });
    await stage.settle();
    stage.skipTime(LONG_MS);
    await stage.settle();
    assert.deepEqual(readTemplateClasses(stage), [before, before]);
    assert.deepEqual(listPodsAndClaims(stage), objects);
    assert.equal(readyReason(stage), 'Healthy');
    const storage = stage.cluster.status().conditions?.find(({ type }) => type === 'StorageReady');
    assert.equal(storage?.reason, after === undefined ? 'Bound' : 'OtherStorageClass');

    orphanSets(stage);
    await stage.settle();
    assert.deepEqual(readTemplateClasses(stage), [after, after]);
    assert.deepEqual(listPodsAndClaims(stage), objects);
  });
