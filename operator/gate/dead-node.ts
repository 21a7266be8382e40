/**
 * Decides whether a member on a dead node is replaced, and its pod force-deleted. The old process may still run. That is
 * safe, because its peers refuse a removed member, and its successor has another volume and incarnation.
 */
import { findHomeNode, type SuccessorNeed } from '../observe/types.ts';
import { type ClusterView, healthyVotersExcept, type Instance, quorumOf } from '../view/cluster-view.ts';
import { hadQuorumDuringDelay, isDrained, isLossConfirmed, isOnDeadNode } from '../view/dead-node.ts';
import { findDirectFailure } from '../view/failed-template.ts';

const FIELD = 'spec.healing.deadNodeAfterSeconds';

const successorNeeds: Readonly<Record<SuccessorNeed, string>> = {
  AllowedNode: 'another ready node that spec.scheduling is known to allow',
  StorageInformation: "to read the member's PersistentVolume and the StorageClasses (rbac.nodes)",
  NodeWithoutVoter: 'another node without a voter',
  ZoneWithoutQuorum: 'a spare node that is known not to put a quorum into one zone',
  ZoneSpread: 'a required zone spread, because some spare nodes would put a quorum into one zone',
  LargerNode: 'a spare node that is large enough for spec.resources',
  Volume: 'a provisioner or an Available PersistentVolume for a spare node, with the class and size of spec.storage',
  DelayedBinding:
    'every volume that the new claim could bind immediately to be on a spare node (check volumeBindingMode and claimRef)',
  UncontestedVolume:
    'another Available PersistentVolume, or one reserved by claimRef: members of this or another RaftCluster may take the spare ones',
};

/**
 * What `healing.deadNodeAfterSeconds` still lacks; null if the pod may lose its volume, and its member if it has one.
 * The conditions that time does not fulfill precede the timers, so that the plan promises no replacement in vain.
 */
export function deadNodeBlocker(view: ClusterView, instance: Instance): string | null {
  return (
    scopeBlocker(view, instance) ??
    prerequisiteBlocker(view, instance) ??
    timerBlocker(view, instance) ??
    deletionBlocker(view, instance)
  );
}

function scopeBlocker({ spec: { healing } }: ClusterView, instance: Instance): string | null {
  const node = findHomeNode(instance);
  // Kubernetes removes the pod from such a node, and the member may then return with its volume.
  if (node === null || !node.exists || node.isOutOfService) return 'the member keeps its volume';
  if (healing.deadNodeAfterSeconds === undefined) return `to replace such members automatically, set ${FIELD}`;
  if (healing.mode === 'Disabled') return 'spec.healing.mode is Disabled';
  if (isDrained(instance)) return `${FIELD} skips a drained node: if it will not return, uncordon node ${node.name}`;
  return null;
}

function prerequisiteBlocker(view: ClusterView, instance: Instance): string | null {
  const { name, isWanted } = instance;
  if (!ownsVolume(view, instance)) return `${FIELD} needs a claim that the operator may delete`;
  const { lacks = 'AllowedNode' } = view.observed.successors?.find((successor) => successor.name === name) ?? {};
  if (isWanted && lacks !== null) return `${FIELD} needs ${successorNeeds[lacks]}`;
  if (healthyVotersExcept(view, name) < quorumOf(view.voters.length))
    return `${FIELD} needs a healthy quorum of other voters`;
  return findDirectFailure(view) === undefined ? null : `${FIELD} needs a pod template that works`;
}

function timerBlocker(view: ClusterView, instance: Instance): string | null {
  if (!isOnDeadNode(view, instance)) return `${FIELD} has not elapsed yet`;
  const isMovable = view.observed.successors?.find(({ name }) => name === instance.name)?.isMovable === true;
  if (!isMovable && !hadQuorumDuringDelay(view, instance))
    return `${FIELD} has not elapsed since the other voters started`;
  if (instance.member === null || isLossConfirmed(view, instance)) return null;
  return `${FIELD} needs the leader to confirm the loss`;
}

/** A removed member whose claim stays can neither return nor be replaced. */
function deletionBlocker({ observed }: ClusterView, { volume }: Instance): string | null {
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
  return instance.pod?.node != null && isOnDeadNode(view, instance);
}
