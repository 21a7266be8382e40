/**
 * Checks whether the placement rules leave a node for a member's replacement. Only the scheduler knows the capacity. The
 * operator sees no other pods than the members, so a required affinity that involves them leaves no node.
 */
import * as z from 'zod';
import { labels, operatorName } from '../../api/names.ts';
import type { RaftCluster, RaftClusterSpec } from '../../api/types.ts';
import type { Node, PodSpec } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import { findHomeNode, type ObservedInstance } from '../types.ts';
import { expressionSchema, isSuitable } from './node-constraints.ts';

export const ZONE = 'topology.kubernetes.io/zone';
const HOSTNAME = 'kubernetes.io/hostname';

type Requirements = {
  /** The members with which a replacement may not share a node. */
  readonly avoids: 'None' | 'OwnSet' | 'All';
  /** The labels, such as the zone, in which the new node must equal the old one. */
  readonly topologyKeys: readonly string[];
};

type Spread = { readonly topologyKey: string; readonly maxSkew: number };

/** A member, and the node that it occupies, if any. */
export type Placement = Pick<ObservedInstance, 'name' | 'set'> & { readonly node: string | undefined };

export function placementOf(instance: ObservedInstance): Placement {
  return { name: instance.name, set: instance.set, node: findHomeNode(instance)?.name };
}

/** The nodes on which `spec.scheduling` allows the instance's pod, once it has left its node. */
export function listSpareNodes(
  cluster: RaftCluster,
  instance: ObservedInstance,
  instances: readonly ObservedInstance[],
  nodes: readonly Stored<Node>[],
): readonly Stored<Node>[] {
  const member = placementOf(instance);
  return (listNodesBesideMembers(cluster, member, instances.map(placementOf), nodes) ?? []).filter(
    (node) => node.metadata.name !== member.node && isSuitable(node, cluster.spec.scheduling),
  );
}

/**
 * The nodes that the required anti-affinity and spread leave for the member's successor, including the member's own.
 * Null if these rules cannot be evaluated.
 */
export function listNodesBesideMembers(
  cluster: RaftCluster,
  member: Placement,
  members: readonly Placement[],
  nodes: readonly Stored<Node>[],
): readonly Stored<Node>[] | null {
  const requirements = readRequirements(cluster);
  if (requirements === null) return null;
  const { avoids, topologyKeys } = requirements;
  const home = nodes.find(({ metadata }) => metadata.name === member.node)?.metadata.labels ?? {};
  if (topologyKeys.some((key) => home[key] === undefined)) return null;
  const avoided = members.filter(
    ({ name, set }) => name !== member.name && (avoids === 'All' || (avoids === 'OwnSet' && set === member.set)),
  );
  return nodes.filter(
    ({ metadata }) =>
      topologyKeys.every((key) => metadata.labels?.[key] === home[key]) &&
      !avoided.some(({ node }) => node === metadata.name),
  );
}

export function listRequiredSpreads(scheduling: RaftClusterSpec['scheduling']): readonly Spread[] {
  const given = scheduling.topologySpreadConstraints as PodSpec['topologySpreadConstraints'];
  if (given !== undefined) return given.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule');
  return scheduling.defaults === 'Required' ? [{ topologyKey: ZONE, maxSkew: 1 }] : [];
}

/** Strict, because the other fields of a term can extend it to other namespaces. The CRD validates none of this. */
const termSchema = z.strictObject({
  topologyKey: z.string(),
  labelSelector: z.object({
    matchLabels: z.record(z.string(), z.string()).nullish(),
    matchExpressions: z.array(expressionSchema).nullish(),
  }),
});
const affinitySchema = z.object({
  podAffinity: z.object({ requiredDuringSchedulingIgnoredDuringExecution: z.tuple([]).nullish() }).nullish(),
  podAntiAffinity: z
    .object({ requiredDuringSchedulingIgnoredDuringExecution: z.array(termSchema).nullish() })
    .nullish(),
});

type Term = z.output<typeof termSchema>;

/** The user's own rules replace the defaults. Null if the operator cannot evaluate them. */
function readRequirements({ metadata, spec: { scheduling } }: RaftCluster): Requirements | null {
  const affinity = affinitySchema.safeParse(scheduling.affinity ?? {}).data;
  const terms = affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  if (affinity === undefined || !terms.every((term) => selectsOnlyMembers(term, metadata.name))) return null;
  const isRequired = scheduling.defaults === 'Required';
  const strict = listRequiredSpreads(scheduling);
  const topologyKeys = [...terms, ...strict].map(({ topologyKey }) => topologyKey).filter((key) => key !== HOSTNAME);
  if (terms.length > 0) return { avoids: 'All', topologyKeys };
  const needsOwnNode =
    (isRequired && affinity.podAntiAffinity === undefined) ||
    strict.some(({ topologyKey, maxSkew }) => topologyKey === HOSTNAME && maxSkew === 1);
  return { avoids: needsOwnNode ? 'OwnSet' : 'None', topologyKeys };
}

function selectsOnlyMembers({ labelSelector: { matchLabels, matchExpressions } }: Term, cluster: string): boolean {
  const requires = (label: string, value: string): boolean =>
    matchLabels?.[label] === value ||
    (matchExpressions ?? []).some(
      ({ key, operator, values }) => key === label && operator === 'In' && values?.every((one) => one === value),
    );
  return (
    requires(labels.cluster, cluster) || (requires(labels.instance, cluster) && requires(labels.name, operatorName))
  );
}
