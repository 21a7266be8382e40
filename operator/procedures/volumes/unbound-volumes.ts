/**
 * Deletes the claims that an earlier RaftCluster left without ever getting a disk. They hold no data, but would keep
 * that RaftCluster's StorageClass and size, although users recreate a RaftCluster precisely to correct those.
 */
import { phaseOf } from '../../api/phase.ts';
import { ref } from '../../view/cluster-view.ts';
import { action, firstOf, type Rule, skip } from '../rule.ts';

export const deleteUnboundVolumes: Rule = ({ cluster, status, sets, instances }) => {
  if (phaseOf(status) !== 'New') return skip;
  return firstOf(
    instances.map(({ set, volume }) => {
      if (volume?.isBlank !== true || volume.isTerminating || volume.ownerUid === null) return skip;
      const { name, ownerUid } = volume;
      // An adopted StatefulSet would create the same claim again.
      if (ownerUid === cluster.metadata.uid || ownerUid === sets[set]?.claimOwnerUid) return skip;
      const reason = 'it was created for an earlier RaftCluster, and was never bound';
      return action({ kind: 'DisposeVolume', volume: ref(volume), ownerUid }, name, reason);
    }),
  );
};
