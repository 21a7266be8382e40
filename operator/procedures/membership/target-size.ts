/**
 * Copies a new size from the spec to `status.target`, the size that the other rules scale to. The copy waits while a
 * member is being replaced, and while the pod or volume of a removed member still exists.
 */

import {
  type ClusterView,
  type ConfiguredView,
  endOfMembers,
  type Instance,
  instancesOf,
  setNames,
} from '../../view/cluster-view.ts';
import { note, type Outcome, type Rule, record, skip } from '../rule.ts';

export const updateTargetSize: Rule<ConfiguredView> = (view) => {
  const { spec, target, status, sets } = view;
  if (spec.replicas === target.Voters && spec.readReplicas === target.Readers) return skip;
  const subject = `scaling to ${spec.replicas}+${spec.readReplicas}`;
  // A target of 0 means that the status was lost while the pods were stopped. Scaling to 0 voters would lose all data,
  // so replace this target immediately.
  if (target.Voters === 0) return recordTarget(view);
  if (status.replacing !== undefined)
    return note(`${subject} is waiting for the replacement of ${status.replacing.name}`);
  for (const set of setNames) {
    const wanted = set === 'Voters' ? spec.replicas : spec.readReplicas;
    if (wanted <= target[set]) continue;
    const live = sets[set];
    const isLeaving =
      live !== null && live.start === 0 && live.replicas > Math.max(target[set], endOfMembers(view, set));
    const stale = instancesOf(view, set).filter(
      ({ ordinal, volume, member }) =>
        ordinal >= target[set] && member === null && volume !== null && !volume.isReleased && volume.clusterId !== null,
    );
    const isOurs = ({ volume }: Instance): boolean => volume!.ownerUid === view.cluster.metadata.uid;
    if (isLeaving || stale.some(isOurs)) return note(`${subject} is waiting for the previous scale-down to finish`);
    // The operator never deletes a volume that belongs to an earlier RaftCluster of the same name. The user must.
    const inTheWay = stale.find(({ ordinal }) => ordinal < wanted)?.volume?.name;
    if (inTheWay !== undefined)
      return note(`${subject} is waiting for you to delete volume ${inTheWay}, left by an earlier RaftCluster`);
  }
  return recordTarget(view);
};

function recordTarget({ spec, target, cluster }: ClusterView): Outcome {
  const latched = { replicas: spec.replicas, readReplicas: spec.readReplicas, generation: cluster.metadata.generation };
  const changes = [
    ...(spec.replicas === target.Voters ? [] : [`from ${target.Voters} to ${spec.replicas} voters`]),
    ...(spec.readReplicas === target.Readers ? [] : [`from ${target.Readers} to ${spec.readReplicas} read replicas`]),
  ];
  const message = `Scaling ${changes.join(', and ')}`;
  return record({ target: latched }, 'Normal', 'Scaling', message, cluster.metadata.name);
}
