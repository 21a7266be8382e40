/**
 * Finalizes a RaftCluster: deletes or retains its volumes according to the reclaim policy, then removes the finalizer.
 * No step depends on members or nodes, so deletion completes even without quorum and never blocks namespace deletion.
 */
import { heldBack, isHeldBack } from '../../api/deletion.ts';
import { finalizer, foregroundFinalizer, orphanFinalizer } from '../../api/types.ts';
import type { SetView } from '../../observe/types.ts';
import { type ClusterView, ref, setNames } from '../../view/cluster-view.ts';
import { action, externalBlocker, type Outcome, type Rule, skip, wait } from '../rule.ts';
import { prunableVolumes } from '../volumes/argocd-protection.ts';

export const deletion: Rule = (view) => {
  const { metadata } = view.cluster;
  if (metadata.deletionTimestamp === undefined) {
    if (!view.observed.isNamespaceTerminating) return skip;
    return announceStop(view) ?? wait('the namespace is being deleted', [], { requeueAfterMs: null, mayApply: false });
  }
  if (metadata.finalizers?.includes(finalizer) !== true) {
    return wait('the RaftCluster is being deleted', [], { requeueAfterMs: null, mayApply: false });
  }
  if (view.observed.isNamespaceTerminating) {
    const reason = 'the namespace is being deleted, including the volumes';
    return action({ kind: 'RemoveFinalizer', toProtect: [], podsStay: false }, metadata.name, reason);
  }
  if (isHeldBack(view.cluster)) {
    // A foreground deletion, as used by Argo CD, makes Kubernetes delete the dependents first. Kubernetes would delete
    // the deletion marker and the RaftBackups each time the operator recreated them.
    if (metadata.finalizers.includes(foregroundFinalizer)) {
      const reason =
        'the RaftCluster has deletion protection, and a foreground deletion would keep deleting its dependents';
      return action({ kind: 'StopCascade' }, metadata.name, reason);
    }
    // Kubernetes is removing the children's owner references one by one. Do not write any child object, because the
    // write would restore its owner reference.
    if (metadata.finalizers.includes(orphanFinalizer)) {
      return wait("Kubernetes is orphaning the cluster's resources, as the deletion requested", [], {
        mayApply: false,
      });
    }
    return { ...externalBlocker(heldBack), isConsequence: true };
  }
  if (isOrphaning(view))
    return releaseResources(view, 'its pods and volumes are orphaned, as the deletion requested', true);
  if (view.spec.storage.reclaimPolicy === 'Retain') {
    return releaseResources(view, 'its volumes are retained because spec.storage.reclaimPolicy is Retain');
  }
  return deleteVolumes(view);
};

/**
 * Whether the RaftCluster was deleted with `--cascade=orphan`. Its pods keep running and need their volumes, regardless
 * of the reclaim policy.
 */
function isOrphaning({ cluster, sets }: ClusterView): boolean {
  const isWithoutOwner = (live: SetView | null): boolean =>
    live !== null && live.ownerUid === null && !live.isTerminating;
  return (
    cluster.metadata.finalizers?.includes(orphanFinalizer) === true || setNames.some((set) => isWithoutOwner(sets[set]))
  );
}

/**
 * Notifies the members that all of them are stopping. When a namespace is deleted, the pods are deleted before the
 * RaftCluster. Without the notification, the last two members would try to preserve the quorum: they would wait for the
 * others to return until their preStop hooks time out.
 */
function announceStop({ observed }: ClusterView): Outcome | null {
  const instances = observed.instances
    .filter(({ pod, report }) => pod !== null && pod.deletionDueMs !== null && report?.kind === 'Responded')
    .map(({ name }) => name);
  if (instances.length === 0) return null;
  return action(
    { kind: 'LetStop', slots: instances },
    instances.join(', '),
    'the namespace is being deleted, including all members',
  );
}

/**
 * Deletes the volumes after the pods have stopped. Otherwise the StatefulSet could recreate a volume for a restarting
 * pod, and that volume would never be deleted.
 */
function deleteVolumes(view: ClusterView): Outcome {
  const { cluster, sets, instances } = view;
  const { uid, name } = cluster.metadata;
  for (const set of setNames) {
    const live = sets[set];
    if (live === null || live.isTerminating || live.ownerUid !== uid || live.replicas === 0) continue;
    const { resourceVersion, start } = live;
    return action(
      { kind: 'ScaleSet', set, replicas: 0, start, resourceVersion },
      name,
      'the RaftCluster is being deleted',
    );
  }
  for (const { volume } of instances) {
    if (volume === null || volume.isTerminating || volume.isReleased || volume.ownerUid !== uid) continue;
    return action(
      { kind: 'DisposeVolume', volume: ref(volume), ownerUid: uid },
      volume.name,
      'the RaftCluster is being deleted, and spec.storage.reclaimPolicy is Delete',
    );
  }
  return releaseResources(view, 'its volumes are deleted');
}

/**
 * Removes the finalizer. Kubernetes then deletes the StatefulSet, unless the deletion orphans the pods. The operator
 * does not delete the StatefulSet earlier, because Argo CD could then prune the retained volumes.
 */
function releaseResources(view: ClusterView, reason: string, podsStay = false): Outcome {
  const toProtect = prunableVolumes(view).map(ref);
  return action({ kind: 'RemoveFinalizer', toProtect, podsStay }, view.cluster.metadata.name, reason);
}
