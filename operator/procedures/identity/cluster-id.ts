/**
 * Checks that the RaftCluster's pods and volumes have at most one cluster ID. With two IDs, any request could go to the
 * wrong cluster, so the operator stops until the user resolves the conflict.
 */

import type { ClusterView } from '../../view/cluster-view.ts';
import { type Rule, skip, wait } from '../rule.ts';

export const checkClusterId: Rule = (view) => {
  const conflicts = listClusterIdConflicts(view);
  if (conflicts.length === 0) return skip;
  return wait('pods and volumes hold data of different clusters', conflicts, { mayApply: false });
};

/** Each entry names a pod or a volume, and says what to do. */
export function listClusterIdConflicts(view: ClusterView): readonly string[] {
  const claims = clusterIdClaims(view);
  const expected = expectedIds(view);
  const foreign = claims.filter(({ clusterId }) => expected.length > 0 && !expected.includes(clusterId));
  const ids = new Set(claims.map(({ clusterId }) => clusterId));
  if (foreign.length === 0 && (ids.size <= 1 || expected.length > 0)) return [];
  return (expected.length > 0 ? foreign : claims).map(
    ({ holder, clusterId }) =>
      `${holder} holds data of cluster ${clusterId}${expected.length > 0 ? `, not of ${expected[0]}` : ''}: ` +
      'remove the pods and volumes that belong to another cluster',
  );
}

export type Claim = { readonly holder: string; readonly clusterId: string };

/** The cluster IDs found in pods and volumes, except those that are terminating or were retained after a scale-down. */
export function clusterIdClaims({ instances }: ClusterView): readonly Claim[] {
  return instances.flatMap(({ name, status, volume }) => {
    if (volume?.isReleased === true) return [];
    const claims: Claim[] = [];
    if (status?.cluster_id !== undefined) claims.push({ holder: `member ${name}`, clusterId: status.cluster_id });
    if (volume !== null && !volume.isTerminating && volume.clusterId !== null) {
      claims.push({ holder: `volume ${volume.name}`, clusterId: volume.clusterId });
    }
    return claims;
  });
}

/**
 * The expected cluster IDs. The list is empty until an ID is known, and also includes the previous ID during a quorum
 * recovery.
 */
function expectedIds({ status }: ClusterView): readonly string[] {
  const ids = [status.clusterID ?? status.founding?.cluster_id];
  const recovery = status.quorumRecovery;
  if (recovery !== undefined && recovery.step !== 'Offered' && recovery.step !== 'Done') {
    ids.push(recovery.clusterID, recovery.formerClusterID);
  }
  return ids.filter((id) => id !== undefined);
}
