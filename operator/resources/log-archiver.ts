/** Implements `spec.backup.continuous`: one pod that continuously archives the log. */
import { archivesLog } from '../api/archived-log.ts';
import { backupPodLabels, labels, logArchiver as nameOf } from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import type { Deployment } from '../kube/kinds.ts';
import type { DesiredState } from '../plan/decision.ts';
import { backupPod, scratch } from './backup-pod.ts';
import { singlePodDeployment } from './single-pod-deployment.ts';

export const archiverPort = 8080;

/** The archiver's pod labels. They omit `cluster`, because the Services would otherwise route clients to it. */
export function logArchiverLabels({ metadata }: Pick<RaftCluster, 'metadata'>): Readonly<Record<string, string>> {
  return { ...backupPodLabels(metadata.name), [labels.task]: 'archive-log' };
}

/** Null if log archiving is disabled or cannot start yet. */
export function logArchiver(cluster: RaftCluster, { image }: Pick<DesiredState, 'image'>): Deployment | null {
  const { backup } = cluster.spec;
  if (backup === undefined || !archivesLog(cluster)) return null;
  const httpGet = { path: '/readyz', port: archiverPort };
  // Run one pod. Two archivers would not harm the archive, but the destination volume may attach to only one node.
  const deployment = singlePodDeployment(cluster, nameOf(cluster.metadata.name), {
    labels: logArchiverLabels(cluster),
    scratchVolumeName: scratch.name,
    spec: backupPod(cluster, backup, image, ['follow', `--health-port=${archiverPort}`]),
    probes: {
      readinessProbe: { httpGet, periodSeconds: 5 },
      // The archiver reads its certificates only at startup, so this probe restarts it once they have expired.
      livenessProbe: { httpGet, periodSeconds: 60, failureThreshold: 10 },
    },
  });
  // Keep little history: the Deployment follows the members' image and is never rolled back separately.
  return { ...deployment, spec: { ...deployment.spec!, revisionHistoryLimit: 1 } };
}
