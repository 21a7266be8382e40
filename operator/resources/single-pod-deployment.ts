/**
 * A Deployment of one pod, which is recreated if it or its node is lost. Two pods may overlap briefly while the old one
 * terminates.
 */
import type { RaftCluster } from '../api/types.ts';
import type { Container, Deployment, Pod } from '../kube/kinds.ts';
import { childMeta } from './child-meta.ts';
import { commandPodMeta } from './command-pod.ts';

export type SinglePod = {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  /** A volume whose contents are disposable. */
  readonly scratchVolumeName?: string;
  readonly spec: NonNullable<Pod['spec']>;
  readonly probes: Pick<Container, 'readinessProbe' | 'livenessProbe'>;
};

/** The Cluster Autoscaler does not remove a node with a pod that has local volumes, unless they are listed here. */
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
