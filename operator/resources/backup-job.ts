/** The objects of one backup run: the RaftBackup that the operator creates, and its Job. */
import type { BackupSpec, KnownBackups } from '../api/backup.ts';
import { backupKindName } from '../api/backup.ts';
import { annotations, backupPodLabels, labels } from '../api/names.ts';
import { isReplacingCluster } from '../api/phase.ts';
import { apiVersion, type RaftCluster } from '../api/types.ts';
import type { Job } from '../kube/kinds.ts';
import type { KubeObject } from '../kube/types.ts';
import { backupPod, besideBackupPods } from './backup-pod.ts';
import { type ChildMeta, childMeta, clusterLabels } from './child-meta.ts';
import { commandPodMeta } from './command-pod.ts';
import { withCommonMetadata } from './user-metadata.ts';

const DAY_SECONDS = 86_400;
/** With backoff, the retries span five minutes, which covers a rollout or a brief bucket outage. */
const RETRIES = 5;
/** Linux limits a variable to 128 KiB, and an item has up to 52 bytes. */
const MAX_LISTED_BACKUPS = 2000;

/** @param dueMs null for the last backup of a restore, which `keep` never prunes */
export function raftBackup(
  cluster: RaftCluster,
  name: string,
  dueMs: number | null,
): KubeObject & { readonly metadata: ChildMeta; readonly spec: { readonly clusterName: string } } {
  const purpose =
    dueMs === null ? { [annotations.lastBackup]: 'true' } : { [annotations.backupDue]: new Date(dueMs).toISOString() };
  return withCommonMetadata(cluster, {
    apiVersion,
    kind: backupKindName,
    metadata: { ...childMeta(cluster, name), annotations: purpose },
    spec: { clusterName: cluster.metadata.name },
  });
}

/** @param run the RaftBackup that owns the Job */
export function backupJob(
  cluster: RaftCluster,
  backup: BackupSpec,
  image: string,
  run: { readonly name: string; readonly uid: string },
  { pinned, expected }: KnownBackups = { pinned: [], expected: [] },
): Job {
  const { metadata } = cluster;
  // A Job that cannot be told all pinned backups must not prune, and a restore may need any backup.
  const mayPrune = pinned.length <= MAX_LISTED_BACKUPS && !isReplacingCluster(cluster.status);
  const args = [
    'run',
    ...(mayPrune ? [`--keep=${backup.keep}`] : []),
    '--report-file=/dev/termination-log',
    // Longer than a leader election or a member restart.
    '--timeout=60s',
  ];
  const awaitsFence = isReplacingCluster(cluster.status) && run.name === cluster.status.restore?.former?.lastBackup;
  // Older images ignore these variables, and would reject unknown flags.
  const env = [
    { name: 'QUORATE_PINNED_BACKUPS', value: mayPrune ? pinned.join(',') : '' },
    { name: 'QUORATE_EXPECTED_BACKUPS', value: expected.slice(0, MAX_LISTED_BACKUPS).join(',') },
    { name: 'QUORATE_AWAIT_FENCE_SECONDS', value: awaitsFence ? String(cluster.spec.progressDeadlineSeconds) : '' },
  ].filter(({ value }) => value !== '');
  return withCommonMetadata(cluster, {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name: run.name,
      namespace: metadata.namespace,
      labels: clusterLabels(cluster),
      ownerReferences: [{ apiVersion, kind: backupKindName, ...run, controller: true }],
    },
    spec: {
      backoffLimit: RETRIES,
      activeDeadlineSeconds: DAY_SECONDS,
      // The Job and its log are kept for a day. By then, the RaftBackup has recorded the result.
      ttlSecondsAfterFinished: DAY_SECONDS,
      template: {
        metadata: commandPodMeta(cluster, {
          ...backupPodLabels(metadata.name),
          [labels.backup]: run.name,
        }),
        spec: {
          restartPolicy: 'Never',
          ...backupPod(cluster, backup, image, args, { leader: cluster.status.leader, env }),
          ...besideBackupPods(cluster, backup),
        },
      },
    },
  });
}
