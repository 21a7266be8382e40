/**
 * Decides whether a member on a dead node is replaced, and its pod force-deleted. The old process may still run. That is
 * safe, because its peers refuse a removed member, and its successor has another volume and incarnation.
 */
import { type ClusterView, healthyVotersExcept, type Instance, quorumOf } from '../view/cluster-view.ts';
import { isLossConfirmed, isOnDeadNode } from '../view/dead-node.ts';
import { findDirectFailure } from '../view/failed-template.ts';

/** What `healing.deadNodeAfterSeconds` still lacks; null if the member may be replaced. */
export function deadNodeBlocker(view: ClusterView, instance: Instance): string | null {
  const { spec, voters, observed } = view;
  const { name, pod } = instance;
  // Kubernetes removes this pod, and the member may then return with its volume.
  if (pod?.node?.exists !== true || pod.node.isOutOfService) return 'the member keeps its volume';
  const field = 'spec.healing.deadNodeAfterSeconds';
  if (spec.healing.deadNodeAfterSeconds === undefined) return `to replace such members automatically, set ${field}`;
  if (!ownsVolume(view, instance)) return `${field} needs a claim that the operator may delete`;
  if (!observed.relocatable?.includes(name)) return `${field} needs another ready node that spec.scheduling allows`;
  if (healthyVotersExcept(view, name) < quorumOf(voters.length))
    return `${field} needs a healthy quorum of other voters`;
  if (findDirectFailure(view) !== undefined) return `${field} needs a pod template that works`;
  if (!isOnDeadNode(view, instance)) return `${field} has not elapsed yet`;
  return isLossConfirmed(view, instance) ? null : `${field} needs the leader to confirm the loss`;
}

function ownsVolume({ cluster }: ClusterView, { volume, member }: Instance): boolean {
  return volume?.ownerUid === cluster.metadata.uid && !volume.isReleased && volume.incarnation === member?.incarnation;
}

/** Whether the pod's member is removed, and no other pod can ever mount its volume. */
export function mayForceDelete(view: ClusterView, instance: Instance): boolean {
  const { configuration } = view;
  const { member, volume } = instance;
  if (configuration === null || member !== null || volume?.isTerminating !== true) return false;
  return isOnDeadNode(view, instance);
}
