/** The part of a Quorate cluster's HTTP API that replication uses. */

import type { ApiFollowed, ApiReplication } from '../../client/api/replication.ts';
import type { Client } from '../../client/client.ts';

/** The calls that read a cluster's replication state and fence the cluster (stop its writes). */
export type ClusterAdmin = Pick<Client, 'cluster' | 'followed' | 'changeReplication' | 'limits'>;

export type Standby = ClusterAdmin &
  Pick<Client, 'replay' | 'leases' | 'pages' | 'get' | 'keysHash' | 'status' | 'compact'>;

/** Returns the replication state. If the cluster reports only its source, the state is inferred from that. */
export function replicationOf({ source, replication }: Pick<ApiFollowed, 'source' | 'replication'>): ApiReplication {
  return replication ?? { state: source === null ? 'Primary' : 'Unverified', complete: true, epoch: 0 };
}

/** The ID in the headers of the cluster's etcd API, by which a standby knows its source. */
export async function clusterIdOf(cluster: ClusterAdmin): Promise<string> {
  const { etcd_cluster_id, cluster_id } = await cluster.cluster();
  return etcd_cluster_id ?? cluster_id;
}
