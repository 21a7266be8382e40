/** Selects the members to contact for a request that needs the leader. */
import type { Observed } from '../observe/types.ts';

/**
 * The names of this cluster's responding members. The leader comes first, because the others would have to forward the
 * request.
 */
export function reachableMembers({ instances, cluster, configuration }: Observed): readonly string[] {
  const clusterId = configuration?.cluster_id ?? cluster.status.clusterID;
  const responder = instances.flatMap(({ name, report }) =>
    report?.kind === 'Responded' && report.status.state === 'Member' && report.status.cluster_id === clusterId
      ? [{ name, isLeader: report.status.role === 'Leader', term: report.status.term ?? 0 }]
      : [],
  );
  responder.sort((a, b) => Number(b.isLeader) - Number(a.isLeader) || b.term - a.term);
  return responder.map(({ name }) => name);
}
