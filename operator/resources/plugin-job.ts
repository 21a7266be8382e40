/** A Job that `kubectl quorate` creates and follows. The operator does not manage it. */
import { apiVersion, kind, type RaftCluster } from '../api/types.ts';
import type { Job, PodSpec } from '../kube/kinds.ts';
import { commandPodMeta } from './command-pod.ts';
import { withCommonMetadata } from './user-metadata.ts';

/** The time allowed for reading a backup, or for comparing all keys. */
const DAY_SECONDS = 86_400;
/** How long the Job's output stays available if the plugin was disconnected or killed. */
const KEPT_SECONDS = 600;

type PluginJob = {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly podLabels: Readonly<Record<string, string>>;
  readonly pod: PodSpec;
  /** Extends the deadline. */
  readonly extraSeconds?: number;
};

export function pluginJob(cluster: RaftCluster, { name, labels, podLabels, pod, extraSeconds = 0 }: PluginJob): Job {
  const { metadata } = cluster;
  return withCommonMetadata(cluster, {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name,
      namespace: metadata.namespace,
      labels,
      ownerReferences: [{ apiVersion, kind, name: metadata.name, uid: metadata.uid }],
    },
    spec: {
      // The plugin follows one pod, and a second drill would start in the middle of the fault that ended the first.
      backoffLimit: 0,
      activeDeadlineSeconds: DAY_SECONDS + extraSeconds,
      ttlSecondsAfterFinished: KEPT_SECONDS,
      template: { metadata: commandPodMeta(cluster, podLabels), spec: { ...pod, restartPolicy: 'Never' } },
    },
  });
}
