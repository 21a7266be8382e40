import type { RaftClusterSpec } from '../../../operator/api/types.ts';
import { type Nodes, nodeOf } from './nodes.ts';
import type { ObjectStore } from './object-store.ts';
import { NAMESPACE, type StoredCluster } from './stored-cluster.ts';

/** Whether the user has agreed to give up this member, although its disk may be intact. */
export function isForfeited(name: string, cluster: StoredCluster, store: ObjectStore, nodes: Nodes): boolean {
  const pod = store.get('Pod', NAMESPACE, name);
  const silentMs = pod === null ? null : nodes.silentForMs(nodeOf(pod));
  if (silentMs === null || cluster.isDiscarded()) return false;
  const { deadNodeAfterSeconds } = (cluster.spec() as RaftClusterSpec).healing;
  return deadNodeAfterSeconds !== undefined && silentMs >= deadNodeAfterSeconds * 1000;
}
