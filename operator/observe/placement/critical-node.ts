/**
 * Finds a critical node: a node whose failure would lose quorum, for example after a drain left two of three voters on
 * it. Also finds the nodes that those voters could move to. This module checks every placement constraint except
 * capacity, which only the scheduler knows.
 */

import type { ApiMember } from '../../../client/api/membership.ts';
import { spreadsMembers } from '../../api/spec/pod.ts';
import type { RaftClusterSpec } from '../../api/types.ts';
import type { Node, PersistentVolume } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import type { CriticalNode, ObservedInstance } from '../types.ts';
import { isSuitable, selects } from './node-constraints.ts';

/**
 * The critical node and its voters. Null if the cluster survives the loss of any one node, or if it has too few voters
 * to tolerate a failure.
 */
export function crowdedNode(
  members: readonly ApiMember[],
  instances: readonly ObservedInstance[],
): Pick<CriticalNode, 'name' | 'voters'> | null {
  const names = members.filter(({ role }) => role === 'Voter').map(({ name }) => name);
  if (names.length <= 2) return null;
  const placed = instances.filter(({ name, pod }) => names.includes(name) && pod?.node != null);
  for (const [name, there] of Map.groupBy(placed, ({ pod }) => pod!.node!.name)) {
    if (there.length > 1 && names.length - there.length < Math.floor(names.length / 2) + 1) {
      return { name, voters: there.map((instance) => instance.name) };
    }
  }
  return null;
}

/**
 * The names of the nodes that could run a voter: healthy nodes that have no other voter and satisfy the constraints of
 * the spec and the disk.
 * @param taken the nodes that run the cluster's voters
 * @param disk the location of the voter's disk; null if unknown, in which case the disk may be local to the voter's
 * current node
 */
export function nodesFor(
  { scheduling }: Pick<RaftClusterSpec, 'scheduling'>,
  nodes: readonly Stored<Node>[],
  taken: ReadonlySet<string>,
  disk: PersistentVolume | null,
): readonly string[] {
  if (disk === null || !spreadsMembers(scheduling)) return [];
  return nodes
    .filter((node) => !taken.has(node.metadata.name) && isSuitable(node, scheduling))
    .filter(({ metadata }) => selects(disk.spec?.nodeAffinity?.required, metadata.labels ?? {}))
    .map(({ metadata }) => metadata.name);
}

/**
 * Whether no placement of the voters could survive the loss of a node. False if the nodes are not known.
 * @param taken the nodes that run the cluster's voters, which count even if they accept no new pod
 */
export function lacksNodes(
  { scheduling }: Pick<RaftClusterSpec, 'scheduling'>,
  nodes: readonly Stored<Node>[],
  taken: ReadonlySet<string>,
  voterCount: number,
): boolean {
  const usable = nodes.filter((node) => taken.has(node.metadata.name) || isSuitable(node, scheduling));
  const votersPerNode = Math.floor((voterCount - 1) / 2);
  return nodes.length > 0 && usable.length * votersPerNode < voterCount;
}
