/** Checks whether the placement rules leave a node for a member's replacement. Only the scheduler knows the capacity. */
import type { RaftClusterSpec } from '../api/types.ts';
import type { Node, PodSpec } from '../kube/kinds.ts';
import type { Stored } from '../kube/types.ts';
import { isSuitable } from './node-constraints.ts';
import type { Slot } from './types.ts';

const ZONE = 'topology.kubernetes.io/zone';
const HOSTNAME = 'kubernetes.io/hostname';

/** The names of the pods on unready nodes that another node could run with a new volume. */
export function findRelocatable(
  { scheduling }: Pick<RaftClusterSpec, 'scheduling'>,
  slots: readonly Slot[],
  nodes: readonly Stored<Node>[],
): readonly string[] {
  const { needsOwnNode, needsOwnZone } = readRequirements(scheduling);
  const canHost = (node: Stored<Node>, { set, pod }: Slot): boolean => {
    if (needsOwnZone && node.metadata.labels?.[ZONE] !== pod?.node?.zone) return false;
    const isTaken = slots.some((other) => other.set === set && other.pod?.node?.name === node.metadata.name);
    return isSuitable(node, scheduling) && !(needsOwnNode && isTaken);
  };
  return slots
    .filter((slot) => slot.pod?.node?.isReady === false && nodes.some((node) => canHost(node, slot)))
    .map(({ name }) => name);
}

/** The user's own rules replace the defaults, and are assumed to select the members. */
function readRequirements(scheduling: RaftClusterSpec['scheduling']): {
  readonly needsOwnNode: boolean;
  readonly needsOwnZone: boolean;
} {
  const affinity = scheduling.affinity as PodSpec['affinity'];
  const spread = scheduling.topologySpreadConstraints as PodSpec['topologySpreadConstraints'];
  const isRequired = scheduling.defaults === 'Required';
  // The CRD does not validate the affinity, so this may be no list.
  const terms = [affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []].flat();
  const strict = (spread ?? []).filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule');
  const spreadsOverNodes = strict.some(({ topologyKey, maxSkew }) => topologyKey === HOSTNAME && maxSkew === 1);
  return {
    needsOwnNode: spreadsOverNodes || (affinity?.podAntiAffinity === undefined ? isRequired : terms.length > 0),
    needsOwnZone:
      (isRequired && spread === undefined) || [...terms, ...strict].some((rule) => rule?.topologyKey === ZONE),
  };
}
