/**
 * A Deployment of one pod, which is made anew when it is lost, with its node or otherwise. There are two for a moment when the one
 * before still ends.
 */
import type { RaftCluster } from '../api/types.ts';
import type { Deployment, Pod } from '../kube/kinds.ts';
import { childMeta } from './child-meta.ts';
import { commandPodMeta } from './command-pod.ts';
import type { Container } from './quorate-container.ts';

export type SinglePod = {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  /** A folder of the pod that nobody misses. */
  readonly scratchVolumeName?: string;
  readonly spec: NonNullable<Pod['spec']>;
  readonly probes: Pick<Container, 'readinessProbe' | 'livenessProbe'>;
};

/** The Cluster Autoscaler takes no node away on which a pod has a folder of its own, but for those that are named here. */
const worthlessVolumes = 'cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes';

export function singlePodDeployment(
  cluster: RaftCluster,
  name: string,
  { labels, annotations, scratchVolumeName, spec, probes }: SinglePod,
): Deployment {
  const metadata = commandPodMeta(cluster, labels);
  const worthless =
    scratchVolumeName === undefined
      ? {}
      : { [worthlessVolumes]: [metadata.annotations?.[worthlessVolumes] ?? [], scratchVolumeName].flat().join(',') };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: childMeta(cluster, name),
    spec: {
      replicas: 1,
      strategy: { type: 'Recreate' },
      selector: { matchLabels: labels },
      template: {
        metadata: { ...metadata, annotations: { ...metadata.annotations, ...worthless, ...annotations } },
        spec: { ...spec, containers: spec.containers.map((container) => ({ ...container, ...probes })) },
      },
    },
  };
}
