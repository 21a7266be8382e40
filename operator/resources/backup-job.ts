/** The objects of one backup run: the scheduled RaftBackup and its Job. */
import type { BackupSpec, KnownBackups } from '../api/backup.ts';
import { backupKindName } from '../api/backup.ts';
import { annotations, labels } from '../api/names.ts';
import { apiVersion, type RaftCluster } from '../api/types.ts';
import type { Job, Pod } from '../kube/kinds.ts';
import type { KubeObject } from '../kube/types.ts';
import { backupPod } from './backup-pod.ts';
import { type ChildMeta, childMeta, clusterLabels } from './child-meta.ts';
import { commandPodMeta } from './command-pod.ts';
import { logArchiverLabels } from './log-archiver.ts';
import { withCommonMetadata } from './user-metadata.ts';

const DAY_SECONDS = 86_400;
/** With backoff, the retries span five minutes, which covers a rollout or a brief bucket outage. */
const RETRIES = 5;
/** Linux limits a variable to 128 KiB, and an item has up to 52 bytes. */
const MAX_LISTED_BACKUPS = 2000;

export function scheduledBackup(
  cluster: RaftCluster,
  name: string,
  dueMs: number,
): KubeObject & { readonly metadata: ChildMeta; readonly spec: { readonly clusterName: string } } {
  const due = { [annotations.backupDue]: new Date(dueMs).toISOString() };
  return withCommonMetadata(cluster, {
    apiVersion,
    kind: backupKindName,
    metadata: { ...childMeta(cluster, name), annotations: due },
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
  // A Job that cannot be told all pinned backups must not prune.
  const mayPrune = pinned.length <= MAX_LISTED_BACKUPS;
  const args = [
    'run',
    ...(mayPrune ? [`--keep=${backup.keep}`] : []),
    '--report-file=/dev/termination-log',
    // Longer than a leader election or a member restart.
    '--timeout=60s',
  ];
  // Older images ignore these variables, and would reject unknown flags.
  const env = [
    { name: 'QUORATE_PINNED_BACKUPS', value: mayPrune ? pinned.join(',') : '' },
    { name: 'QUORATE_EXPECTED_BACKUPS', value: expected.slice(0, MAX_LISTED_BACKUPS).join(',') },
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
          [labels.name]: 'quorate-backup',
          [labels.instance]: metadata.name,
          [labels.backup]: run.name,
        }),
        spec: {
          restartPolicy: 'Never',
          ...backupPod(cluster, backup, image, args, { leader: cluster.status.leader, env }),
          ...besideArchiver(cluster, backup),
        },
      },
    },
  });
}

/**
 * Colocates a pod with the log archiver. The destination volume may be attachable to only one node, and the archiver
 * already has it mounted. This replaces the pod's preference for the members' nodes: the archiver has that preference
 * too, and if it runs elsewhere anyway, the two would cancel out.
 */
export function besideArchiver(cluster: RaftCluster, backup: BackupSpec): Pick<NonNullable<Pod['spec']>, 'affinity'> {
  if (!backup.continuous || backup.destination.volume === undefined) return {};
  const labelSelector = { matchLabels: logArchiverLabels(cluster) };
  const podAffinityTerm = { labelSelector, topologyKey: 'kubernetes.io/hostname' };
  const preferred = [{ weight: 100, podAffinityTerm }];
  return { affinity: { podAffinity: { preferredDuringSchedulingIgnoredDuringExecution: preferred } } };
}
