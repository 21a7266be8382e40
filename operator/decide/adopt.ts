/**
 * Writes down which cluster this is, as soon as any pod or volume shows it: after the first founder has accepted the
 * record, after a status was lost, and for volumes that a deleted RaftCluster of this name has left. From then on nobody
 * forms, whatever is lost.
 */
import type { RaftClusterStatus } from '../api/types.ts';
import { clusterIdClaims } from './cluster-id.ts';
import { type ClusterView, endOfData } from './cluster-view.ts';
import { type Rule, record, skip } from './rule.ts';

export const adopt: Rule = (view) => {
  const { status, cluster, instances } = view;
  if (status.hasFormed === true && status.clusterID !== undefined) return skip;
  const [claim] = clusterIdClaims(view);
  const clusterID = claim?.clusterId ?? (status.hasFormed === true ? status.founding?.cluster_id : undefined);
  if (clusterID === undefined) return skip;
  const hasFounded = status.founding?.cluster_id === clusterID;
  const founding = instances.find(({ status: said }) => said?.founding?.cluster_id === clusterID)?.status?.founding;
  const found: Partial<RaftClusterStatus> = {
    clusterID,
    hasFormed: true,
    ...(status.founding === undefined && founding !== undefined ? { founding } : {}),
    ...(status.hibernation === undefined ? sleeping(view) : {}),
  };
  const message = hasFounded
    ? `Bootstrapped cluster ${clusterID} with ${status.founding?.founders.map(({ name }) => name).join(', ')}`
    : `Adopted cluster ${clusterID}, found in ${claim?.holder ?? 'its bootstrap record'}`;
  return record(found, 'Normal', hasFounded ? 'Formed' : 'Adopted', message, cluster.metadata.name);
};

/**
 * Notes the members that sleep. Where there are volumes with data and no pods, these wake first, whatever size is asked
 * for.
 */
function sleeping(view: ClusterView): Pick<RaftClusterStatus, 'hibernation'> {
  if ((view.sets.Voters?.replicas ?? 0) > 0) return {};
  const replicas = endOfData(view, 'Voters');
  return replicas === 0 ? {} : { hibernation: { replicas, readReplicas: endOfData(view, 'Readers') } };
}
