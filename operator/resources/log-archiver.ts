/** What `spec.backup.continuous` asks for: one pod that archives the log as it is written. */
import { archivesLog } from '../api/archived-log.ts';
import { labels, logArchiver as nameOf } from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import type { DesiredState } from '../decide/types.ts';
import type { Deployment } from '../kube/kinds.ts';
import { backupPod, scratch } from './backup-pod.ts';
import { singlePodDeployment } from './single-pod-deployment.ts';

export const archiverPort = 8080;

/** The labels of its pod. It lacks the label `cluster`, by which Services find members: clients would be sent to it. */
export function logArchiverLabels({ metadata }: Pick<RaftCluster, 'metadata'>): Readonly<Record<string, string>> {
  return { [labels.name]: 'quorate-backup', [labels.instance]: metadata.name, [labels.task]: 'archive-log' };
}

/** Null for a cluster whose log is not to be archived, or not yet. */
export function logArchiver(cluster: RaftCluster, { image }: Pick<DesiredState, 'image'>): Deployment | null {
  const { backup } = cluster.spec;
  if (backup === undefined || !archivesLog(cluster)) return null;
  const httpGet = { path: '/readyz', port: archiverPort };
  // Two would do no harm, but a volume may let only one node have it.
  const deployment = singlePodDeployment(cluster, nameOf(cluster.metadata.name), {
    labels: logArchiverLabels(cluster),
    scratchVolumeName: scratch.name,
    spec: backupPod(cluster, backup, image, ['follow', `--health-port=${archiverPort}`]),
    probes: {
      readinessProbe: { httpGet, periodSeconds: 5 },
      // It reads its certificates when it starts, so once they have expired no member answers it until it starts again.
      livenessProbe: { httpGet, periodSeconds: 60, failureThreshold: 10 },
    },
  });
  // It changes with the members' image, and nobody goes back to an old one by itself.
  return { ...deployment, spec: { ...deployment.spec!, revisionHistoryLimit: 1 } };
}
