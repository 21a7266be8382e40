/**
 * The safety gate. Rules only propose actions, and `decide` passes each one through `checkSafety`. The gate assumes that a
 * stopped pod may never return, and guarantees that the operator:
 * - keeps a healthy quorum, except to restart one of at most two voters;
 * - gives a serving member a new template only in a trial, and a failed one only if it can be undone;
 * - restarts no member that is receiving a snapshot;
 * - lets no volume go whose data the cluster depends on, unless a requested restore replaces that cluster;
 * - force-deletes a pod only on a dead node, after its member's removal and its claim's deletion;
 * - replaces a volume only if a new volume can help.
 */

import { isLeaving } from '../api/deletion.ts';
import type { Action, VolumeRef } from '../plan/actions.ts';
import { type ClusterView, holds, instanceNamed } from '../view/cluster-view.ts';
import { mayForceDelete } from './dead-node.ts';
import { removalRefusal } from './removal.ts';
import { scalingRefusal, stopRefusal } from './stopping.ts';

/** Why the action must not be taken now, with the way out if the user has to act; null if it is safe. */
export function checkSafety(view: ClusterView, action: Action): string | null {
  switch (action.kind) {
    case 'EvictPod':
      return stopRefusal(view, instanceNamed(view, action.pod.name)!);
    case 'DeletePod': {
      const instance = instanceNamed(view, action.pod.name)!;
      if (action.isForced && !mayForceDelete(view, instance))
        return `pod ${instance.name} is not force-deleted: it may still run a member`;
      return stopRefusal(view, instance);
    }
    case 'ScaleSet':
      return scalingRefusal(view, action);
    case 'DeleteSet':
      return isDeletingCluster(view) ? null : 'no restore has stopped the members';
    case 'RemoveMember':
      return removalRefusal(view, action.name);
    case 'LeaveServices':
      return removalRefusal(view, action.slot);
    case 'SetVoters':
      return view.voters.every(({ id }) => action.voters.includes(id)) ? null : 'a promotion must keep all voters';
    case 'DeleteVolume':
    case 'DisposeVolume':
    case 'ReleaseVolume':
      return volumeRefusal(view, action.volume);
    case 'RecoverQuorum':
      return view.status.quorumRecovery?.step === 'Recovering' ? null : 'the quorum recovery is not acknowledged';
    // These actions stop nothing, or only complete the user's deletion of the RaftCluster.
    case 'Record':
    case 'Bootstrap':
    case 'AddLearner':
    case 'Join':
    case 'Promote':
    case 'TransferLeader':
    case 'SetAuthentication':
    case 'SetFence':
    case 'RaiseRevision':
    case 'MarkVolume':
    case 'ShieldVolumes':
    case 'GrowVolume':
    case 'AddFinalizer':
    case 'MarkCluster':
    case 'LetStop':
    case 'StopCascade':
    case 'RemoveFinalizer':
      return null;
  }
}

/** No former member may serve or vote once a restore has deleted a volume. */
function isDeletingCluster({ status, instances }: ClusterView): boolean {
  return status.restore?.step === 'Deleting' && instances.every(({ pod }) => pod === null);
}

function volumeRefusal(view: ClusterView, { name }: VolumeRef): string | null {
  const { cluster, spec, configuration, instances } = view;
  const { volume, member } = instances.find((instance) => instance.volume?.name === name)!;
  const { ownerUid, incarnation, isBlank } = volume!;
  if (isBlank === true) return null;
  if (ownerUid !== cluster.metadata.uid) return `volume ${name} is kept: it was not created for this RaftCluster`;
  if (isDeletingCluster(view) || (isLeaving(cluster) && spec.storage.reclaimPolicy === 'Delete')) return null;
  // A volume may have lost its annotations, so a member of the same name protects it too.
  const isUnused =
    configuration !== null && (incarnation === null ? member === null : !holds(configuration, incarnation));
  return isUnused ? null : `volume ${name} is kept: it may hold the data of a current member`;
}
