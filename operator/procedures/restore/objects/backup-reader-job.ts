/**
 * The Jobs of `kubectl quorate restore --dry-run` and `--list`, which only read the backup destination. They lack the
 * cluster's label, so the operator ignores them, and they have no credentials for the members.
 */
import { backupAccountOf } from '../../../api/backup.ts';
import { backupPodLabels } from '../../../api/names.ts';
import { ownArchive } from '../../../api/restore.ts';
import type { RestoreSource } from '../../../api/restore-status.ts';
import type { RaftCluster } from '../../../api/types.ts';
import type { Job } from '../../../kube/kinds.ts';
import { destinationParts } from '../../../resources/backup-destination.ts';
import { besideBackupPods, raftClusterVariable } from '../../../resources/backup-pod.ts';
import { commandPod, type QuorateCommand, reportVariable } from '../../../resources/command-pod.ts';
import { pluginJob } from '../../../resources/plugin-job.ts';
import { restoreArguments, scratchParts } from './restorer.ts';

/** Restores a state as the restore pod would, with the same limits, and discards it. */
export function dryRunJob(cluster: RaftCluster, image: string, name: string, source: RestoreSource): Job {
  const { env, volume, mount } = scratchParts(cluster);
  const args = restoreArguments(ownArchive(cluster, source)!);
  return readerJob(cluster, image, name, { task: 'restore', args, env, volumes: [volume], mounts: [mount] });
}

/** An image of 0.13.0 ignores the variables that it does not know, and reports only the times of the backups. */
export function listJob(cluster: RaftCluster, image: string, name: string): Job {
  const { address, storeArguments, keyFile } = destinationParts(cluster.spec.backup!);
  const env = [
    raftClusterVariable(cluster),
    { name: 'QUORATE_REPORT_LOG', value: 'true' },
    ...(keyFile === undefined ? [] : [{ name: 'QUORATE_LOG_KEY_FILE', value: keyFile }]),
  ];
  const args = ['backup', 'list', `--from=${address}`, ...storeArguments];
  return readerJob(cluster, image, name, { task: 'backup', args, env, volumes: [], mounts: [] });
}

function readerJob(cluster: RaftCluster, image: string, name: string, command: Omit<QuorateCommand, 'envFrom'>): Job {
  const { metadata } = cluster;
  const backup = cluster.spec.backup!;
  const location = destinationParts(backup);
  const pod = commandPod(cluster, image, {
    ...command,
    env: [...command.env, reportVariable, ...location.env],
    envFrom: location.envFrom,
    volumes: [...command.volumes, ...location.volumes],
    mounts: [...command.mounts, ...location.mounts],
  });
  const labels = backupPodLabels(metadata.name);
  return pluginJob(cluster, {
    name,
    labels,
    podLabels: labels,
    pod: { ...pod, ...besideBackupPods(cluster, backup), serviceAccountName: backupAccountOf(metadata.name, backup) },
  });
}
