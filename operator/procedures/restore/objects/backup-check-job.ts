/** The Job that looks for backups of a RaftCluster's namespace and name before its bootstrap. */
import { backupAccountOf, locationDigest } from '../../../api/backup.ts';
import { annotations, backupCheck, backupPodLabels, labels } from '../../../api/names.ts';
import type { RaftCluster } from '../../../api/types.ts';
import type { Job } from '../../../kube/kinds.ts';
import type { DesiredState } from '../../../plan/decision.ts';
import { destinationParts } from '../../../resources/backup-destination.ts';
import { raftClusterVariable } from '../../../resources/backup-pod.ts';
import { childMeta, clusterLabels } from '../../../resources/child-meta.ts';
import { commandPod, commandPodMeta, reportVariable } from '../../../resources/command-pod.ts';

/** The operator creates the Job again once it has expired, to retry a failure or to notice the removal of backups. */
const REPEAT_AFTER_SECONDS = 300;
/** Each retry is a new pod, because EKS and Azure inject a workload identity only when a pod is created. */
const RETRIES = 4;
/** Ends a Job whose failed pod is kept running by a sidecar. */
const DEADLINE_SECONDS = 1800;

/** Null unless the check is due. */
export function backupCheckJob(
  cluster: RaftCluster,
  { image, checksBackups }: Pick<DesiredState, 'image' | 'checksBackups'>,
): Job | null {
  const { metadata, spec } = cluster;
  if (!checksBackups || spec.backup === undefined) return null;
  // Records are not encrypted, so the check need not wait for the keys.
  const { address, storeArguments, env, envFrom, volumes, mounts } = destinationParts({
    destination: spec.backup.destination,
  });
  const pod = commandPod(cluster, image, {
    task: 'backup',
    args: ['backup', 'list', `--from=${address}`, ...storeArguments],
    env: [raftClusterVariable(cluster), reportVariable, ...env],
    envFrom,
    volumes,
    mounts,
  });
  const podMeta = commandPodMeta(cluster, {
    ...clusterLabels(cluster),
    ...backupPodLabels(metadata.name),
    [labels.task]: 'check-backups',
  });
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: childMeta(cluster, backupCheck(metadata.name)),
    spec: {
      backoffLimit: RETRIES,
      activeDeadlineSeconds: DEADLINE_SECONDS,
      ttlSecondsAfterFinished: REPEAT_AFTER_SECONDS,
      template: {
        metadata: {
          ...podMeta,
          annotations: {
            ...podMeta.annotations,
            [annotations.ownerUid]: metadata.uid,
            [annotations.snapshot]: locationDigest(spec.backup),
          },
        },
        spec: { ...pod, serviceAccountName: backupAccountOf(metadata.name, spec.backup), restartPolicy: 'Never' },
      },
    },
  };
}
