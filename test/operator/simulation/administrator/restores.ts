/** Rolls back all disks and recreates the objects without UID, owners and status, as Velero does. */
import assert from 'node:assert/strict';
import { RAISE_REVISION_FORMAT } from '../../../../node/formats/data-formats.ts';
import { annotations, volumeName } from '../../../../operator/api/names.ts';
import { raftClusterKind } from '../../../../operator/observe/cluster-kind.ts';
import { RESTORING } from '../kubelet.ts';
import type { Directory, Raft } from '../model-members.ts';
import { copy, type Fields, type Live } from '../object-store.ts';
import { NAME, NAMESPACE } from '../stored-cluster.ts';
import { type AdminStage, createCluster, deleteNamespace, LONG_MS, namespaceObjects, readyReason } from './stage.ts';

type Backup = {
  readonly objects: readonly Live[];
  /** The data directories by claim name. */
  readonly directories: ReadonlyMap<string, Directory | undefined>;
  readonly clusterId: string;
  readonly raft: Raft;
};

const CLAIM = 'PersistentVolumeClaim';

export async function restoreNamespace(stage: AdminStage): Promise<void> {
  const { store, cluster, checker, pick, editSpec, settle } = stage;
  editSpec({ deletionProtection: pick([true, false]) });
  await settle();
  const backup = await backUpAndLose(stage);
  const restoresFiles = pick([true, false]);
  for (const object of inRandomOrder(stage, backup.objects)) {
    const { kind, metadata } = object;
    if (store.get(kind, NAMESPACE, metadata.name) === null) {
      const restored = restore(stage, backup, kind === 'Pod' && restoresFiles ? withRestoreContainer(object) : object);
      if (kind === 'Pod') checker.guard([restored], 'it was just restored');
    } else assert.ok(![CLAIM, 'Secret', 'Pod'].includes(kind), `a new ${kind} ${metadata.name} displaces the original`);
    await stage.proceed(pick([0, 2, 10]));
  }
  if (restoresFiles) {
    // The pods stay even if they are outdated and the files take long.
    const isEdited = pick([true, false]);
    if (isEdited) editSpec({ image: 'c' });
    await settle();
    await settle(LONG_MS);
    if (isEdited) checker.releaseGuards();
    for (const { metadata } of store.list('Pod'))
      store.patch('Pod', NAMESPACE, metadata.name, { metadata: { annotations: { [RESTORING]: null } } });
  }
  await settle();
  assert.equal(cluster.status().clusterID, backup.clusterId, 'the restored cluster has another ID');
}

/** Restores only the RaftCluster at first, and its volumes much later. */
export async function restoreVolumesLate(stage: AdminStage): Promise<void> {
  const backup = await backUpAndLose(stage);
  restore(stage, backup, backup.objects.find(({ kind }) => kind === raftClusterKind.kind)!);
  await stage.settle(LONG_MS);
  assert.equal(stage.store.list(CLAIM).length, 0, 'a restored RaftCluster starts on empty volumes');
  for (const claim of backup.objects.filter(({ kind }) => kind === CLAIM)) restore(stage, backup, claim);
  await stage.settle();
  assert.equal(stage.cluster.status().clusterID, backup.clusterId, 'the restored cluster has another ID');
}

/** Creates the claims from snapshots, without their annotations, as the manual describes. */
export async function restoreSnapshots(stage: AdminStage): Promise<void> {
  const spec = stage.cluster.spec();
  const backup = await backUpAndLose(stage);
  for (const claim of backup.objects.filter(({ kind }) => kind === CLAIM))
    restore(stage, backup, { ...claim, metadata: { ...claim.metadata, annotations: {} } });
  createCluster(stage, { ...spec, bootstrap: undefined });
  await stage.settle();
  assert.equal(stage.cluster.status().clusterID, backup.clusterId, 'the restored cluster has another ID');
}

/** Starts a RaftCluster on copies of another one's volumes. Its members would contact the original members. */
export async function cloneCluster(stage: AdminStage): Promise<void> {
  const { store, cluster, editSpec, settle } = stage;
  editSpec({ replicas: 3 });
  await settle();
  const spec = cluster.spec();
  const backup = await backUpAndLose(stage);
  const claims = backup.objects.filter(({ kind }) => kind === CLAIM).map((claim) => restore(stage, backup, claim));
  for (const { metadata } of claims)
    store.patch(CLAIM, NAMESPACE, metadata.name, {
      metadata: { annotations: { [annotations.home]: `original/${NAME}` } },
    });
  createCluster(stage, spec);
  await settle(LONG_MS);
  assert.equal(store.list('Pod').length, 0, 'the members of a clone are started');
  assert.equal(readyReason(stage), 'MembersMoved');
  for (const { metadata } of claims) store.delete(CLAIM, NAMESPACE, metadata.name);
}

/** Takes a backup, changes the membership so that the backup is outdated, and deletes the namespace. */
async function backUpAndLose(stage: AdminStage): Promise<Backup> {
  const { store, cluster, members } = stage;
  const clusterId = cluster.status().clusterID!;
  const backup = {
    objects: namespaceObjects(stage),
    directories: new Map(
      store.list(CLAIM).map(({ metadata }) => [metadata.name, copy(members.directories.get(metadata.uid))]),
    ),
    clusterId,
    raft: copy(members.rafts.get(clusterId)!),
  };
  stage.editSpec({ readReplicas: stage.pick([0, 1]) });
  await stage.settle();
  await deleteNamespace(stage);
  members.reportedFormat = RAISE_REVISION_FORMAT;
  members.lostRevisions.set(clusterId, members.rafts.get(clusterId)!.revision + 1);
  members.rafts.set(clusterId, backup.raft);
  return backup;
}

/** StatefulSets come after pods and claims. Otherwise Kubernetes itself would create empty ones. */
function inRandomOrder({ pick }: AdminStage, objects: readonly Live[]): readonly Live[] {
  const left = new Set(objects);
  return objects.map(() => {
    const isEarly = [...left].some(({ kind }) => kind === 'Pod' || kind === CLAIM);
    const next = pick([...left].filter(({ kind }) => kind !== 'StatefulSet' || !isEarly));
    left.delete(next);
    return next;
  });
}

function withRestoreContainer(pod: Live): Live {
  return {
    ...pod,
    metadata: { ...pod.metadata, annotations: { ...pod.metadata.annotations, [RESTORING]: 'true' } },
    spec: { ...(pod['spec'] as Fields), initContainers: [{ name: 'restore-wait' }] },
  };
}

function restore({ store, members, trace }: AdminStage, backup: Backup, { status, ...object }: Live): Live {
  const { kind, metadata } = object;
  trace.push(`administrator: restores ${kind} ${metadata.name}`);
  const restored = store.create({
    ...object,
    metadata: { ...metadata, ownerReferences: undefined },
    ...(kind === CLAIM ? { status } : {}),
    ...(kind === 'Pod'
      ? { spec: { ...(object['spec'] as Fields), nodeName: undefined }, status: { phase: 'Pending' } }
      : {}),
  });
  const directory = kind === CLAIM ? backup.directories.get(metadata.name) : undefined;
  if (directory !== undefined) members.directories.set(restored.metadata.uid, directory);
  for (const {
    metadata: { name },
  } of store.list('Pod')) {
    const mounted = store.get(CLAIM, NAMESPACE, volumeName(name))?.metadata.uid ?? null;
    store.patch('Pod', NAMESPACE, name, { metadata: { annotations: { 'volume-uid': mounted } } });
  }
  return restored;
}
