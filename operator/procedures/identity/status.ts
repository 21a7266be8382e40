/** ClusterIDConsistent: whether all members and volumes hold the data of this cluster. */

import { capitalized, listed, verb } from '../../api/sentence.ts';
import type { ObservedInstance } from '../../observe/types.ts';
import { type Finder, no, unknown, yes } from '../finding.ts';
import { foreignVolumeProblems } from './foreign-volumes.ts';
import { movedClusterAdvice, movedClusterReason, originalLocation } from './moved-cluster.ts';
import { conflictingVolumes, restoreConflictAdvice } from './restore-conflict.ts';

export const clusterIdConsistent: Finder = ({ view, observed, previous }) => {
  const conflicting = conflictingVolumes(view);
  if (conflicting.length > 0) {
    return no(
      'RestoreHindered',
      `${listed(conflicting)} ${verb(conflicting, 'holds', 'hold')} data of a deleted RaftCluster, so no pods ` +
        `are started: ${restoreConflictAdvice(conflicting)}.`,
    );
  }
  const [foreignVolume] = foreignVolumeProblems(view);
  if (foreignVolume !== undefined) return no('ForeignData', `${capitalized(foreignVolume)}.`);
  const home = originalLocation(view);
  if (home !== null) return no('MembersMoved', `${capitalized(movedClusterReason)}: ${movedClusterAdvice(home)}.`);
  const held = observed.instances.flatMap((instance) => {
    const id = clusterIdIn(instance);
    return id === null ? [] : [{ name: instance.name, id }];
  });
  const { clusterID, quorumRecovery } = previous;
  if (clusterID === undefined) {
    const ids = [...new Set(held.map(({ id }) => id))];
    if (ids.length > 1) {
      return no(
        'SeveralClusters',
        `${held.map(({ name, id }) => `${name} holds cluster ${id}`).join(', ')}: no pods are started.`,
      );
    }
    return unknown('NotFormed', 'The cluster is not bootstrapped yet.');
  }
  // During a quorum recovery, volumes may still hold the data of the former cluster, until it is wiped.
  const isExpected = (id: string): boolean =>
    id === clusterID ||
    (quorumRecovery !== undefined && [quorumRecovery.clusterID, quorumRecovery.formerClusterID].includes(id));
  const foreign = held.filter(({ id }) => !isExpected(id));
  if (foreign.length === 0) return yes('Consistent', `All members hold the data of cluster ${clusterID}.`);
  return no(
    'ForeignData',
    `${listed(foreign.map(({ name, id }) => `${name} (cluster ${id})`))} ${verb(foreign, 'does', 'do')} not belong to cluster ${clusterID}.`,
  );
};

function clusterIdIn({ report, volume }: ObservedInstance): string | null {
  if (report?.kind === 'Responded' && report.status.cluster_id !== undefined) return report.status.cluster_id;
  return volume === null || volume.isReleased ? null : volume.clusterId;
}
