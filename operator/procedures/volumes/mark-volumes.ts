/**
 * Marks (annotates) each volume with the identity of its data, as reported by its member. The identity consists of the
 * incarnation (data directory ID), the cluster ID and the member ID. A volume is marked before its member is added.
 * Otherwise the operator could not identify the data later, and could not delete the volume safely.
 */

import type { ApiStatus } from '../../../client/api/status.ts';
import { restoredRevision } from '../../../node/formats/revision-clock.ts';
import { isImportPending } from '../../api/etcd-import.ts';
import { homeOf } from '../../api/names.ts';
import type { VolumeView } from '../../observe/types.ts';
import { type ClusterView, type Instance, isForeign, ref, reportOfLeader } from '../../view/cluster-view.ts';
import { originIn } from '../identity/restore-conflict.ts';
import { action, firstOf, type Outcome, type Rule, skip } from '../rule.ts';
import { assignsRevisions, holdsCopy } from './restored-volumes.ts';

export const markVolumes: Rule = (view) => firstOf(view.instances.map((instance) => mark(view, instance)));

function mark(view: ClusterView, instance: Instance): Outcome {
  const { volume, status } = instance;
  // A member that looks for etcd's data in the wrong directory reports an empty volume.
  if (isImportPending(view.cluster)) return skip;
  if (volume === null || volume.isTerminating || volume.isReleased) return skip;
  if (status === null || status.incarnation === '') return skip;
  if (isForeign(volume) && status.cluster_id === undefined) return skip;
  const isOwned = isOwnable(volume, status);
  const clusterId = status.cluster_id ?? (instance.isMember ? (view.configuration?.cluster_id ?? null) : null);
  const memberId = status.member_id ?? idOf(instance) ?? (clusterId === null ? null : volume.memberId);
  const restoredFrom = clusterId === null ? null : originIn(view, clusterId);
  const copyMarks = holdsCopy(view, instance) ? marksOfCopy(view) : {};
  const isMarked =
    volume.incarnation === status.incarnation &&
    volume.clusterId === clusterId &&
    volume.memberId === memberId &&
    volume.restoredFrom === restoredFrom &&
    (copyMarks.isCopy ? volume.isCopy === true : volume.isOriginal !== false) &&
    volume.home === homeOf(view.cluster) &&
    (!isOwned || volume.ownerUid === view.cluster.metadata.uid);
  if (isMarked) return skip;
  return action(
    {
      kind: 'MarkVolume',
      volume: ref(volume),
      incarnation: status.incarnation,
      clusterId,
      memberId,
      restoredFrom,
      ...(isOwned ? {} : { isBorrowed: true }),
      ...copyMarks,
    },
    volume.name,
    `it holds incarnation ${status.incarnation}${memberId === null ? '' : `, member ${memberId}`}`,
  );
}

/** A copy remains one until a quorum serves, because a member alone may not have applied its whole log. */
function marksOfCopy({ configuration, leader, nowMs }: ClusterView): { isCopy?: true; minRevision?: number } {
  const report = configuration === null ? null : reportOfLeader(leader);
  if (report?.revision === undefined) return { isCopy: true };
  return assignsRevisions(report) ? { minRevision: restoredRevision(report.revision, Math.floor(nowMs)) } : {};
}

/**
 * Whether the volume was created for a RaftCluster, was handed over with the cluster's label, or is the copy of a
 * member's volume. A matching name proves nothing, and neither does an empty member: it ignores files that are not its own.
 */
function isOwnable(volume: VolumeView, status: ApiStatus): boolean {
  if (volume.ownerUid !== null || volume.isLabelled) return true;
  return volume.otherApplication === undefined && volume.incarnation === null && status.cluster_id !== undefined;
}

function idOf({ member, isMember }: Instance): number | null {
  return isMember && member !== null ? member.id : null;
}
