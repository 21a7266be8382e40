/**
 * Decides whether a member on a dead node is replaced, and its pod force-deleted. The old process may still run. That is
 * safe, because its peers refuse a removed member, and its successor has another volume and incarnation.
 */
import { type ClusterView, healthyVotersExcept, type Instance, quorumOf } from '../view/cluster-view.ts';
import { isLossConfirmed, isOnDeadNode } from '../view/dead-node.ts';
import { findDirectFailure } from '../view/failed-template.ts';

const FIELD = 'spec.healing.deadNodeAfterSeconds';

/** What `healing.deadNodeAfterSeconds` still lacks; null if the pod may lose its volume, and its member if it has one. */
export function deadNodeBlocker(view: ClusterView, instance: Instance): string | null {
  const { spec, voters, observed } = view;
  const { name, pod, volume, member, isWanted } = instance;
  // Kubernetes removes this pod, and the member may then return with its volume.
  if (pod?.node?.exists !== true || pod.node.isOutOfService) return 'the member keeps its volume';
  if (spec.healing.deadNodeAfterSeconds === undefined) return `to replace such members automatically, set ${FIELD}`;
  if (!ownsVolume(view, instance)) return `${FIELD} needs a claim that the operator may delete`;
  if (isWanted && !observed.relocatable?.includes(name))
    return `${FIELD} needs another ready node that spec.scheduling is known to allow`;
  if (healthyVotersExcept(view, name) < quorumOf(voters.length))
    return `${FIELD} needs a healthy quorum of other voters`;
  if (findDirectFailure(view) !== undefined) return `${FIELD} needs a pod template that works`;
  if (!isOnDeadNode(view, instance)) return `${FIELD} has not elapsed yet`;
  if (member !== null && !isLossConfirmed(view, instance)) return `${FIELD} needs the leader to confirm the loss`;
  // A removed member whose claim stays can neither return nor be replaced.
  const deletion = observed.claimDeletions?.find((claim) => claim.name === volume?.name);
  if (volume?.isTerminating === true || deletion?.refusal === null) return null;
  return `${FIELD} needs a claim that the operator may delete (${deletion?.refusal ?? 'not checked yet'})`;
}

function ownsVolume({ cluster }: ClusterView, { volume, member }: Instance): boolean {
  if (volume?.ownerUid !== cluster.metadata.uid || volume.isReleased) return false;
  return member === null || volume.incarnation === member.incarnation;
}

/** Whether the pod's member is removed, and no other pod can ever mount its volume. */
export function mayForceDelete(view: ClusterView, instance: Instance): boolean {
  const { configuration } = view;
  const { member, volume } = instance;
  if (configuration === null || member !== null || volume?.isTerminating !== true) return false;
  return isOnDeadNode(view, instance);
}
