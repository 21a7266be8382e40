/**
 * Finds data that is lost when its pod stops. Until then, Kubernetes keeps a deleted claim, and a member keeps the open
 * files of a deleted data directory.
 */
import { isImportPending } from '../api/etcd-import.ts';
import { listed, verb } from '../api/sentence.ts';
import { type ClusterView, type Instance, isDirectoryDeleted, quorumOf } from './cluster-view.ts';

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

export function losesDataWithPod(instance: Instance): boolean {
  return instance.volume?.isTerminating === true || isDirectoryDeleted(instance);
}

/** Whether the voter has usable data that outlasts its pod. */
export function hasLastingCopy(view: ClusterView, instance: Instance): boolean {
  const isUsable = !instance.differs && instance.reported?.reason !== 'Damaged';
  return isUsable && holdsVoterData(view, instance) && !losesDataWithPod(instance);
}

/** Describes the danger if no quorum could return after all pods have stopped; otherwise null. */
export function endangeredData(view: ClusterView): string | null {
  const copies = view.instances.filter((instance) => holdsVoterData(view, instance));
  const lasting = copies.filter((instance) => hasLastingCopy(view, instance));
  const heldByPod = copies.filter((instance) => losesDataWithPod(instance) && instance.pod?.deletionDueMs === null);
  const recorded = view.status.members?.filter(({ role }) => role === 'Leader' || role === 'Follower') ?? [];
  const voters = view.voters.length || Math.max(copies.length, recorded.length);
  return heldByPod.length === 0 || lasting.length >= quorumOf(voters) ? null : lastCopyAdvice(view, heldByPod);
}

/** @param needed the voters whose data the caller must not lose. The pod to delete does not depend on them. */
export function lastCopyAdvice(view: ClusterView, needed: readonly Instance[]): string {
  const names = needed.filter(isDirectoryDeleted).map(({ name }) => name);
  if (names.length > 0) {
    return (
      `the cluster depends on ${listed(names)}, whose data ${verb(names, 'directory was', 'directories were')} ` +
      'deleted: restart no pod, stop all writers, save a snapshot, and restore it'
    );
  }
  const volumes = listVotersWithDeletedClaim(view).map(({ volume }) => volume!.name);
  if (volumes.length === 0) return 'no other voter has a volume that outlasts its pod: take a snapshot';
  return (
    `the cluster depends on ${verb(volumes, 'volume', 'volumes')} ${listed(volumes)}, which ` +
    `${verb(volumes, 'is', 'are')} being deleted: take a snapshot; then, ${deletedClaimAdvice(view)}`
  );
}

/**
 * Names the one pod that a user may delete while claims are being deleted; null if there is none. Deleting a pod bypasses
 * the disruption budget, so two users who were told different pods would destroy the quorum. The choice among voters
 * therefore ignores the caller, the leader and health, and stays the same until the pod is gone.
 */
export function deletedClaimAdvice(view: ClusterView): string | null {
  const next =
    listVotersWithDeletedClaim(view)[0] ??
    view.instances.find(({ volume, pod }) => volume?.isTerminating === true && pod?.isReady === true);
  if (next === undefined) return null;
  // By the time all voters are healthy again, this name means the successor, and another pod is next.
  if (next.pod?.deletionDueMs !== null) return `delete no pod until ${next.name}, which is stopping, is replaced`;
  return (
    `once at least three voters exist and all are healthy, delete pod ${next.name} to move its member to a new ` +
    'volume, and delete no other pod until that member is replaced'
  );
}

function listVotersWithDeletedClaim(view: ClusterView): readonly Instance[] {
  return view.instances.filter(
    (instance) => instance.volume?.isTerminating === true && instance.pod !== null && holdsVoterData(view, instance),
  );
}
