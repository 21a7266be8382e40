/**
 * Marks (annotates) each volume with the identity of its data, as reported by its member. The identity consists of the
 * incarnation (data directory ID), the cluster ID and the member ID. A volume is marked before its member is added.
 * Otherwise the operator could not identify the data later, and could not delete the volume safely.
 */
import { type ClusterView, type Instance, ref } from './cluster-view.ts';
import { homeOf } from './moved-cluster.ts';
import { originIn } from './restore-conflict.ts';
import { action, firstOf, type Outcome, type Rule, skip } from './rule.ts';

export const markVolumes: Rule = (view) => firstOf(view.instances.map((instance) => mark(view, instance)));

function mark(view: ClusterView, instance: Instance): Outcome {
  const { volume, status } = instance;
  if (volume === null || volume.isTerminating || volume.isReleased) return skip;
  if (status === null || status.incarnation === '') return skip;
  const clusterId = status.cluster_id ?? (instance.isMember ? (view.configuration?.cluster_id ?? null) : null);
  const memberId = status.member_id ?? idOf(instance) ?? (clusterId === null ? null : volume.memberId);
  const restoredFrom = clusterId === null ? null : originIn(view, clusterId);
  const isMarked =
    volume.incarnation === status.incarnation &&
    volume.clusterId === clusterId &&
    volume.memberId === memberId &&
    volume.restoredFrom === restoredFrom &&
    volume.home === homeOf(view.cluster) &&
    volume.ownerUid === view.cluster.metadata.uid;
  if (isMarked) return skip;
  return action(
    { kind: 'MarkVolume', volume: ref(volume), incarnation: status.incarnation, clusterId, memberId, restoredFrom },
    volume.name,
    `it holds incarnation ${status.incarnation}${memberId === null ? '' : `, member ${memberId}`}`,
  );
}

function idOf({ member, isMember }: Instance): number | null {
  return isMember && member !== null ? member.id : null;
}
