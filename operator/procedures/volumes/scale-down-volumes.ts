/**
 * Deletes or retains volumes whose ordinals the StatefulSet no longer has, according to `spec.storage.scaleDownPolicy`.
 * A volume that holds the data of a current member is never touched.
 *
 * The operator marks (annotates) each volume before its member is added, so an unmarked volume created for this
 * RaftCluster never held member data. However, the mark may have been removed. An unmarked volume is therefore kept if
 * the Raft configuration still has a member with the name of the volume's pod.
 */

import { type ConfiguredView, holds, type Instance, ref } from '../../view/cluster-view.ts';
import { action, firstOf, type Outcome, type Rule, skip } from '../rule.ts';

export const disposeVolumes: Rule<ConfiguredView> = (view) =>
  firstOf(view.instances.map((instance) => (instance.pod === null ? planDisposal(view, instance) : skip)));

/** What the scale-down does with the volume once its pod is gone. */
export function planDisposal(view: ConfiguredView, { set, ordinal, volume, member }: Instance): Outcome {
  const { configuration, status, spec, cluster, sets } = view;
  const live = sets[set];
  if (status.clusterID === undefined || volume === null) return skip;
  if (live !== null && ordinal < live.start + live.replicas) return skip;
  if (volume.isTerminating || volume.isReleased || volume.ownerUid !== cluster.metadata.uid) return skip;
  const { incarnation } = volume;
  if (incarnation === null) {
    if (member !== null || spec.storage.scaleDownPolicy !== 'Delete') return skip;
    const { uid } = cluster.metadata;
    return action(
      { kind: 'DisposeVolume', volume: ref(volume), ownerUid: uid },
      volume.name,
      "the volume never held a member's data",
    );
  }
  if (holds(configuration, incarnation)) return skip;
  if (spec.storage.scaleDownPolicy === 'Delete') {
    return action(
      { kind: 'DeleteVolume', volume: ref(volume), incarnation, clusterId: status.clusterID },
      volume.name,
      'its member was removed by a scale-down',
    );
  }
  // A volume that never held member data can be reused by the next member.
  if (volume.clusterId === null) return skip;
  return action(
    { kind: 'ReleaseVolume', volume: ref(volume) },
    volume.name,
    'its member was removed by a scale-down, and spec.storage.scaleDownPolicy is Retain',
  );
}
