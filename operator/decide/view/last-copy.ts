/**
 * Finds data that only terminating volumes hold. Kubernetes keeps a deleted claim while its pod runs, so the deletion is
 * harmless until the pod stops.
 */
import { isImportPending } from '../../api/etcd-import.ts';
import { listed, verb } from '../../api/sentence.ts';
import { type ClusterView, type Instance, quorumOf } from './cluster-view.ts';

/** Whether the volume holds a voter's data. Without a quorum the voters are unknown, so any member's data counts. */
export function holdsVoterData(
  { cluster, status, configuration }: ClusterView,
  { set, volume, member, reported }: Instance,
): boolean {
  if (set !== 'Voters' || volume === null || volume.phase === 'Lost') return false;
  if (configuration !== null)
    return member?.role === 'Voter' && member.incarnation === (reported?.incarnation || volume.incarnation);
  // An initial member's volume gets the cluster ID only after the bootstrap.
  const isInitial = status.founding?.founders.some(({ incarnation }) => incarnation === volume.incarnation) === true;
  return isInitial || isImportPending(cluster) || (reported?.cluster_id ?? volume.clusterId) === status.clusterID;
}

/** Whether the voter has usable data that outlasts its pod. */
export function hasLastingCopy(view: ClusterView, instance: Instance): boolean {
  const isUsable = !instance.differs && instance.reported?.reason !== 'Damaged';
  return isUsable && holdsVoterData(view, instance) && instance.volume?.isTerminating === false;
}

/** Describes the danger if no quorum could return after all pods have stopped; otherwise null. */
export function endangeredData(view: ClusterView): string | null {
  const copies = view.instances.filter((instance) => holdsVoterData(view, instance));
  const lasting = copies.filter((instance) => hasLastingCopy(view, instance));
  const heldByPod = copies.filter(({ volume, pod }) => volume!.isTerminating && pod?.deletionDueMs === null);
  const recorded = view.status.members?.filter(({ role }) => role === 'Leader' || role === 'Follower') ?? [];
  const voters = view.voters.length || Math.max(copies.length, recorded.length);
  return heldByPod.length === 0 || lasting.length >= quorumOf(voters) ? null : terminatingVolumeAdvice(heldByPod);
}

export function terminatingVolumeAdvice(instances: readonly Instance[]): string {
  const volumes = instances.map(({ volume }) => volume!.name);
  return (
    `the cluster depends on ${verb(volumes, 'volume', 'volumes')} ${listed(volumes)}, which ` +
    `${verb(volumes, 'is', 'are')} being deleted: take a snapshot; then, once at least three voters exist and all are ` +
    `healthy, delete pod ${instances[0]?.name} to move its member to a new volume`
  );
}
