/** Where the scheduler may place the pods of a StatefulSet. */
import { isDeepStrictEqual } from 'node:util';
import { labels, type SetName, setLabel } from '../api/names.ts';
import { spreadsInitialVoters } from '../api/spec/pod.ts';
import type { RaftCluster } from '../api/types.ts';
import type { PodSpec } from '../kube/kinds.ts';

type Affinity = NonNullable<PodSpec['affinity']>;
type Spread = NonNullable<PodSpec['topologySpreadConstraints']>;

export function scheduling(cluster: RaftCluster, set: SetName): Partial<PodSpec> {
  const given = cluster.spec.scheduling;
  const affinity = { ...defaultAffinity(cluster, set), ...(given.affinity as Affinity | undefined) };
  const spread = (given.topologySpreadConstraints as Spread | undefined) ?? defaultSpread(cluster, set);
  return {
    ...(Object.keys(affinity).length > 0 ? { affinity } : {}),
    ...(spread.length > 0 ? { topologySpreadConstraints: spread } : {}),
    ...(given.nodeSelector === undefined ? {} : { nodeSelector: given.nodeSelector }),
    ...(given.tolerations === undefined
      ? {}
      : { tolerations: given.tolerations as NonNullable<PodSpec['tolerations']> }),
    ...podClasses(cluster),
  };
}

/**
 * Requires the initial voters to spread over the nodes, because a local disk keeps a voter where it first ran. The
 * requirement must not last: after a node is added, it could keep a restarted pod off the node of its disk.
 */
export function withInitialSpread(cluster: RaftCluster, pod: PodSpec): PodSpec {
  if (!spreadsInitialVoters(cluster.spec.scheduling)) return pod;
  const overNodes = {
    maxSkew: 1,
    topologyKey: 'kubernetes.io/hostname',
    whenUnsatisfiable: 'DoNotSchedule',
    // Otherwise a tainted node, such as the control plane's, would count as an empty one that must be used first.
    nodeTaintsPolicy: 'Honor',
    labelSelector: { matchLabels: podsOf(cluster, 'Voters') },
  };
  return { ...pod, topologySpreadConstraints: [...defaultSpread(cluster, 'Voters'), overNodes] };
}

/** Makes a voter's pod avoid the read replicas instead of the voters. */
export function rescheduleAsReader(cluster: RaftCluster, pod: PodSpec): PodSpec {
  return JSON.parse(JSON.stringify(pod), (key, value) =>
    key === 'matchLabels' && isDeepStrictEqual(value, podsOf(cluster, 'Voters')) ? podsOf(cluster, 'Readers') : value,
  );
}

/** The priority class, runtime class and scheduler, which all pods of a cluster share. */
export function podClasses({ spec }: RaftCluster): Partial<PodSpec> {
  const { priorityClassName, schedulerName } = spec.scheduling;
  const { runtimeClassName } = spec.podTemplate;
  return {
    ...(priorityClassName === undefined ? {} : { priorityClassName }),
    ...(runtimeClassName === undefined ? {} : { runtimeClassName }),
    ...(schedulerName === undefined ? {} : { schedulerName }),
  };
}

/**
 * The members' node affinity as a preference, for command pods. Their claims may be bound to a node or a zone that the
 * members avoid, so a requirement could leave them unschedulable.
 */
export function preferMemberNodes({ spec }: RaftCluster): Pick<PodSpec, 'affinity'> {
  const { nodeAffinity } = (spec.scheduling.affinity ?? {}) as Affinity;
  const required = nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  const preferred = [
    ...listOrNone(required).map((preference) => ({ weight: 100, preference })),
    ...listOrNone(nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution),
  ];
  if (preferred.length === 0) return {};
  return { affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: preferred } } };
}

/** The CRD does not validate the affinity. A missing `-` in the user's YAML must not fail the reconciliation. */
function listOrNone<T>(list: readonly T[] | undefined): readonly T[] {
  return Array.isArray(list) ? list : [];
}

/** Keeps members on different nodes, so that one node failure cannot take down two voters. */
function defaultAffinity(cluster: RaftCluster, set: SetName): Affinity {
  const term = { labelSelector: { matchLabels: podsOf(cluster, set) }, topologyKey: 'kubernetes.io/hostname' };
  switch (cluster.spec.scheduling.defaults) {
    case 'None':
      return {};
    case 'Preferred':
      return {
        podAntiAffinity: {
          preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: term }],
        },
      };
    case 'Required':
      return { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  }
}

function defaultSpread(cluster: RaftCluster, set: SetName): Spread {
  const { defaults } = cluster.spec.scheduling;
  if (defaults === 'None') return [];
  return [
    {
      maxSkew: 1,
      topologyKey: 'topology.kubernetes.io/zone',
      whenUnsatisfiable: defaults === 'Required' ? 'DoNotSchedule' : 'ScheduleAnyway',
      labelSelector: { matchLabels: podsOf(cluster, set) },
    },
  ];
}

function podsOf({ metadata }: RaftCluster, set: SetName): Readonly<Record<string, string>> {
  return { [labels.cluster]: metadata.name, [labels.set]: setLabel(set) };
}
