/**
 * The reasons not to restore a cluster in place. `kubectl quorate restore` checks them before it asks, and the operator
 * at every step until it deletes the first object.
 */
import { isReleaseTooOld, OLDEST_PEER_RELEASE } from '../../../node/formats/peer-releases.ts';
import { phaseOf } from '../../api/phase.ts';
import { bytesText, quantityValue } from '../../api/quantity.ts';
import type { RestoreRequest } from '../../api/restore-request.ts';
import { findStateRefusal, isSuspended } from '../../api/state.ts';
import type { ClusterView, Instance } from '../../view/cluster-view.ts';
import { isStandby } from '../access/wanted-access.ts';
import { listClusterIdConflicts } from '../identity/cluster-id.ts';
import { isFencedForRestore } from './fence.ts';

/** Says what to do; null if the restore may proceed. */
export function findRestoreRefusal(
  view: ClusterView,
  { replaces, skipsLastBackup }: Pick<RestoreRequest, 'replaces' | 'skipsLastBackup'>,
): string | null {
  const { cluster, spec, status, observed } = view;
  if (spec.backup === undefined) return 'the RaftCluster has no backup destination: set spec.backup';
  if (isSuspended(cluster)) return 'the cluster is paused: set spec.paused to false';
  const excluded = findStateRefusal('Restore', cluster);
  if (excluded !== null) return excluded;
  if (replaces !== (status.clusterID ?? null))
    return `the cluster ID has changed to ${status.clusterID ?? 'none'} since the request: check the cluster, and request the restore again`;
  const [conflict] = listClusterIdConflicts(view);
  if (conflict !== undefined) return conflict;
  if (isStandbyCluster(view))
    return 'the cluster is a standby, or was replaced by one: restore the cluster that accepts writes, or create a new standby';
  if (phaseOf(status) === 'New')
    return spec.bootstrap?.etcd === undefined
      ? null
      : 'the import from etcd is in progress: wait until it has finished';
  if (!skipsLastBackup && observed.comparison.kind === 'Differs')
    return "the members' data differs, so no last backup can be verified: pass --skip-last-backup";
  return (
    findNewMemberObstacle(view) ?? view.instances.map((one) => findInstanceObstacle(view, one)).find(Boolean) ?? null
  );
}

function isStandbyCluster({ spec, status, instances }: ClusterView): boolean {
  if (spec.bootstrap?.follow !== undefined && status.follow?.state !== 'TakenOver') return true;
  return instances.some(({ status: report }) => report !== null && isStandby(report) && !isFencedForRestore(report));
}

function findNewMemberObstacle({ status, observed }: ClusterView): string | null {
  const { currentVersion = '', failedTemplate } = status;
  if (isReleaseTooOld(currentVersion))
    return `the members run ${currentVersion}: upgrade them to ${OLDEST_PEER_RELEASE} or later, or restore into a new RaftCluster`;
  if (failedTemplate !== undefined)
    return `the new members would get a pod template that has failed (${failedTemplate.message}): revert or fix the spec`;
  return observed.volumeObstacle ?? null;
}

function findInstanceObstacle(
  { cluster, spec }: ClusterView,
  { name, pod, volume, isWanted }: Instance,
): string | null {
  if (pod?.node?.exists && !pod.node.isReady && !pod.node.isOutOfService) {
    return (
      `node ${pod.node.name} is not ready, so the operator could not confirm that ${name} has stopped: if the node is ` +
      'powered off, delete it, or taint it with node.kubernetes.io/out-of-service'
    );
  }
  if (volume === null || volume.isTerminating || (volume.isReleased && !isWanted)) return null;
  if (volume.isReleased || volume.ownerUid !== cluster.metadata.uid)
    return `the operator never deletes volume ${volume.name}, which it has retained or did not create: delete the claim if no member uses it, or restore into a new RaftCluster`;
  if (volume.requestedBytes > quantityValue(spec.storage.size)!)
    return `new volumes would be smaller than ${volume.name}: raise spec.storage.size to ${bytesText(volume.requestedBytes)}`;
  return null;
}
