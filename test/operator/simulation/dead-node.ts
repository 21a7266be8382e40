/** What `healing.deadNodeAfterSeconds` permits, judged by the simulated world alone. */
import type { RaftClusterSpec } from '../../../operator/api/types.ts';
import { nodeOf } from './nodes.ts';
import type { Live } from './object-store.ts';
import { findClaim } from './pods.ts';
import { NAMESPACE, type StoredCluster } from './stored-cluster.ts';
import type { World } from './world.ts';

/** Whether the user has agreed to give up this member, although its disk may be intact. */
export function isForfeited(name: string, cluster: StoredCluster, { store, nodes, policies }: World): boolean {
  const pod = store.get('Pod', NAMESPACE, name);
  return (
    pod !== null &&
    exceedsDelay(cluster, nodes.unreadyForMs(nodeOf(pod))) &&
    exceedsDelay(cluster, nodes.noContactForMs(nodeOf(pod))) &&
    nodes.hasSpareFor(pod) &&
    !policies.denies('claim deletions')
  );
}

/** The invariants that the forced deletion of this pod violates. Its process may keep running. */
export function checkForcedDeletion(pod: Live, cluster: StoredCluster, { store, nodes, members }: World): string[] {
  const { name } = pod.metadata;
  const objections = [];
  if (!exceedsDelay(cluster, nodes.unreadyForMs(nodeOf(pod)))) objections.push('its node is not dead');
  if (members.rafts.get(members.clusterId())?.members.some((member) => member.name === name))
    objections.push('its member is not removed');
  if (findClaim(store, name)?.metadata.deletionTimestamp === undefined) objections.push('its claim is not terminating');
  return objections.map((objection) => `${name} is force-deleted although ${objection}`);
}

function exceedsDelay(cluster: StoredCluster, elapsedMs: number | null): boolean {
  if (elapsedMs === null || cluster.isDiscarded()) return false;
  const { deadNodeAfterSeconds } = (cluster.spec() as RaftClusterSpec).healing;
  return deadNodeAfterSeconds !== undefined && elapsedMs >= deadNodeAfterSeconds * 1000;
}
