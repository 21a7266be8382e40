/** Where the scheduler may place the pods of a StatefulSet. */
import { labels, type SetName, setLabel } from '../api/names.ts';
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
