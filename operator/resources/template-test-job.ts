/**
 * The Job that tests a pod template before it interrupts a cluster of one or two voters. It covers admission, node
 * selection, the image, and the Secrets and ConfigMaps. It omits whatever would interfere with the running members or
 * never finish: their labels, claims, affinity and other containers.
 */
import { labels, templateTest, templateTestLabels } from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import type { DesiredState } from '../decide/types.ts';
import type { Job } from '../kube/kinds.ts';
import { childMeta } from './child-meta.ts';
import { commandPodMeta } from './command-pod.ts';
import { podTemplate } from './pod-template.ts';

/** The test repeats until the operator deletes it, so that it passes once the user has fixed the cause. */
const UNLIMITED_RETRIES = 2 ** 31 - 1;

export function templateTestJob(cluster: RaftCluster, desired: DesiredState, revision: string): Job {
  const { name } = cluster.metadata;
  const {
    affinity: _affinity,
    topologySpreadConstraints: _spread,
    initContainers: _init,
    ...pod
  } = podTemplate(cluster, desired, 'Voters').spec!;
  const {
    ports: _ports,
    lifecycle: _hooks,
    startupProbe: _startup,
    livenessProbe: _liveness,
    ...member
  } = pod.containers[0]!;
  const volumes = pod.volumes!.filter((one) => one.persistentVolumeClaim === undefined && one.ephemeral === undefined);
  const volumeMounts = member.volumeMounts!.filter((mount) => volumes.some((volume) => volume.name === mount.name));
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: childMeta(cluster, templateTest(name, revision)),
    spec: {
      backoffLimit: UNLIMITED_RETRIES,
      template: {
        metadata: commandPodMeta(cluster, { [labels.name]: 'quorate-template-test', ...templateTestLabels(name) }),
        spec: {
          ...pod,
          restartPolicy: 'OnFailure',
          terminationGracePeriodSeconds: 1,
          // The readiness probe never passes, which keeps the pod out of the user's own Services.
          containers: [{ ...member, args: ['--version'], volumeMounts }],
          volumes,
        },
      },
    },
  };
}
