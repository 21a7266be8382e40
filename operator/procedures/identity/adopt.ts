/**
 * Records the cluster ID as soon as a pod or volume reveals it. This happens in three cases:
 * - The first initial member has accepted the bootstrap record (the initial configuration).
 * - The status was lost.
 * - A deleted RaftCluster of the same name left volumes.
 *
 * Once the ID is recorded, the cluster is never bootstrapped again, even if its data is lost.
 */
import type { RaftClusterStatus } from '../../api/types.ts';
import { type ClusterView, endOfData } from '../../view/cluster-view.ts';
import { type Rule, record, skip } from '../rule.ts';
import { clusterIdClaims } from './cluster-id.ts';

export const adopt: Rule = (view) => {
  const { status, cluster, instances } = view;
  if (status.hasFormed === true && status.clusterID !== undefined) return skip;
  const [claim] = clusterIdClaims(view);
  const clusterID = claim?.clusterId ?? (status.hasFormed === true ? status.founding?.cluster_id : undefined);
  if (clusterID === undefined) return skip;
  const hasBootstrapped = status.founding?.cluster_id === clusterID;
  const founding = instances.find(({ status: reported }) => reported?.founding?.cluster_id === clusterID)?.status
    ?.founding;
  const found: Partial<RaftClusterStatus> = {
    clusterID,
    hasFormed: true,
    ...(status.founding === undefined && founding !== undefined ? { founding } : {}),
    ...(status.hibernation === undefined ? hibernationOfVolumes(view) : {}),
  };
  const message = hasBootstrapped
    ? `Bootstrapped cluster ${clusterID} with ${status.founding?.founders.map(({ name }) => name).join(', ')}`
    : `Adopted cluster ${clusterID}, found in ${claim?.holder ?? 'its bootstrap record'}`;
  return record(found, 'Normal', hasBootstrapped ? 'Formed' : 'Adopted', message, cluster.metadata.name);
};

/**
 * If volumes have data but no pods run, records the cluster as hibernated. The members on those volumes then start
 * before the cluster scales to the requested size.
 */
function hibernationOfVolumes(view: ClusterView): Pick<RaftClusterStatus, 'hibernation'> {
  if ((view.sets.Voters?.replicas ?? 0) > 0) return {};
  const replicas = endOfData(view, 'Voters');
  return replicas === 0 ? {} : { hibernation: { replicas, readReplicas: endOfData(view, 'Readers') } };
}
