/** Deletions that must spare a protected cluster, and volumes that are not the cluster's own. */
import assert from 'node:assert/strict';
import { deletionMarker, labels, volumeName } from '../../../../operator/api/names.ts';
import { foregroundFinalizer, orphanFinalizer } from '../../../../operator/api/types.ts';
import { raftClusterKind } from '../../../../operator/observe/cluster-kind.ts';
import { storageClass } from '../disk-growth.ts';
import { NAME, NAMESPACE } from '../stored-cluster.ts';
import {
  type AdminStage,
  createCluster,
  deleteCluster,
  deleteNamespace,
  namespaceObjects,
  readyReason,
} from './stage.ts';

/** Deletes a protected cluster in the foreground, and then either rescues it or finishes the deletion. */
export async function deleteInForeground(stage: AdminStage): Promise<void> {
  const { cluster, checker, pick, editSpec, settle } = stage;
  editSpec({ deletionProtection: true });
  await settle();
  const spec = cluster.spec();
  const children = () =>
    namespaceObjects(stage).filter(
      ({ kind, metadata }) => kind !== raftClusterKind.kind && metadata.name !== deletionMarker(NAME),
    );
  checker.guard(children(), 'the RaftCluster has deletion protection');
  for (let times = pick([1, 2]); times > 0; times--) {
    deleteCluster(stage, foregroundFinalizer);
    await stage.proceed(pick([0, 5]));
    await settle();
  }
  assert.equal(readyReason(stage), 'DeletionProtected');
  const isRescued = pick([true, false]);
  if (isRescued) {
    editSpec({ storage: { reclaimPolicy: 'Delete' } });
    deleteCluster(stage, orphanFinalizer);
  } else checker.releaseGuards();
  await stage.proceed(pick([0, 20]));
  editSpec({ deletionProtection: false });
  await stage.proceed(10);
  await settle();
  // The garbage collector needs some steps after the operator's last one.
  await stage.proceed(40);
  const left = children().filter(({ kind }) => kind !== 'PersistentVolumeClaim');
  if (!isRescued)
    assert.deepEqual(
      left.map(({ kind }) => kind),
      [],
      'objects outlive their RaftCluster',
    );
  createCluster(stage, { ...spec, deletionProtection: pick([true, false]) });
}

/** Creates and deletes a RaftCluster next to a claim that has the name of one of its volumes. */
export async function reuseClaimName(stage: AdminStage): Promise<void> {
  const { store, cluster, members, checker, pick, editSpec, settle } = stage;
  const spec = { ...cluster.spec(), replicas: 1, readReplicas: 0 };
  await deleteNamespace(stage);
  const isOfEtcd = pick([true, false]);
  const claim = store.create({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      namespace: NAMESPACE,
      name: volumeName(`${NAME}-${pick(['0', '1', 'read-0'])}`),
      labels: isOfEtcd ? { [labels.name]: 'etcd' } : {},
    },
    spec: { resources: { requests: { storage: '1Gi' } }, storageClassName: storageClass.metadata.name },
    status: { phase: 'Bound' },
  });
  checker.guard([claim], 'it may hold foreign data');
  createCluster(stage, spec);
  await stage.proceed(20);
  await settle();
  editSpec({ replicas: 3, readReplicas: 1 });
  await stage.proceed(20);
  await settle();
  assert.equal(
    members.directories.has(claim.metadata.uid),
    !isOfEtcd,
    isOfEtcd ? "a member runs on etcd's volume" : 'a claim without labels is not used',
  );
  if (isOfEtcd) assert.equal(readyReason(stage), 'ForeignData');
  editSpec({ replicas: 1, readReplicas: 0, storage: { reclaimPolicy: 'Delete' } });
  await settle();
  deleteCluster(stage, pick([null, foregroundFinalizer]));
  await settle();
  checker.releaseGuards();
  await deleteNamespace(stage);
  createCluster(stage, spec);
}
