/** What `healing.deadNodeAfterSeconds` permits, judged by the simulated world alone. */
import type { RaftClusterSpec } from '../../../operator/api/types.ts';
import { nodeOf } from './nodes.ts';
import type { Live } from './object-store.ts';
import { findClaim } from './pods.ts';
import { NAMESPACE, type StoredCluster } from './stored-cluster.ts';
import type { World } from './world.ts';

/** Whether the user has agreed to give up this member, although its disk may be intact, and a replacement can help. */
export function isForfeited(name: string, cluster: StoredCluster, world: World): boolean {
  const { store, nodes, policies } = world;
  const pod = store.get('Pod', NAMESPACE, name);
  if (pod === null) return false;
  const home = locate(name, world);
  if (nodeOf(pod) === '' && (!nodes.areDisksLocal || nodes.cordoned.has(home))) return false;
  return (
    exceedsDelay(cluster, nodes.unreadyForMs(home)) &&
    exceedsDelay(cluster, nodes.noContactForMs(home)) &&
    hasSettledQuorum(cluster, world) &&
    nodes.listSpares(pod, home).some((spare) => nodes.volumes.canProvide(spare) && isAsSafe(name, spare, world)) &&
    !policies.denies('claim deletions')
  );
}

/** With disks that cannot move, the quorum must have lasted for the whole delay. */
function hasSettledQuorum(cluster: StoredCluster, world: World): boolean {
  const hosts = listVoterNodes(world);
  const settled = hosts
    .map((node) => world.nodes.readyForMs(node))
    .filter((ms) => (world.nodes.areDisksMovable ? ms !== null : exceedsDelay(cluster, ms)));
  return 2 * settled.length > hosts.length;
}

/** Whether the cluster tolerates as much with this member on the spare node. A movable disk can leave it again. */
function isAsSafe(name: string, spare: string, world: World): boolean {
  const { nodes, members } = world;
  const index = members.votersOf(members.clusterId()).findIndex((voter) => voter.name === name);
  if (nodes.areDisksMovable || index < 0) return true;
  const hosts = listVoterNodes(world);
  const [before, after] = [hosts, hosts.with(index, spare)].map((all) =>
    findQuorumDomain(all.map((node) => nodes.zoneOf(node))),
  );
  return !hosts.includes(spare) && (after === undefined || after === before);
}

export function listVoterNodes(world: World): readonly string[] {
  return world.members.votersOf(world.members.clusterId()).map(({ name }) => locate(name, world));
}

/** The failure domain that holds a quorum. @param domains the node or the zone of each voter */
export function findQuorumDomain(domains: readonly string[]): string | undefined {
  return domains.find((domain) => 2 * domains.filter((other) => other === domain).length > domains.length);
}

/** The node of a member's pod, or else of its disk. */
function locate(name: string, { store, nodes }: World): string {
  const [pod, claim] = [store.get('Pod', NAMESPACE, name), findClaim(store, name)];
  return (pod && nodeOf(pod)) || (claim && nodes.volumes.findHome(claim)) || '';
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
