/** Reads RaftBackups and the progress of their Jobs. */

import { backupKindName, backupPlural, type RaftBackupStatus } from '../../api/backup.ts';
import { parseBackupResult } from '../../api/backup-result.ts';
import { annotations, commandContainer } from '../../api/names.ts';
import { apiVersion } from '../../api/types.ts';
import { controllerOf } from '../../kube/controller-of.ts';
import type { Job, Pod } from '../../kube/kinds.ts';
import type { Kind, KubeObject, Stored } from '../../kube/types.ts';
import type { BackupJob, BackupRun, RefusedJob } from '../types.ts';
import { type AuxiliaryPod, hasExited, readAuxiliaryPod, whyNotStarted } from './auxiliary-pod.ts';
import { backupReport } from './backup-report.ts';

export interface RaftBackupObject extends KubeObject {
  readonly spec?: { readonly clusterName: string };
  readonly status?: RaftBackupStatus;
}

export const raftBackupKind: Kind<RaftBackupObject> = {
  apiVersion,
  kind: backupKindName,
  plural: backupPlural,
  namespaced: true,
};

/** Velero labels every object that it restores, including RaftBackups that were saved without a result. */
const VELERO_LABEL = 'velero.io/restore-name';

/** @param pods the Job's pods */
export function backupRun(
  { metadata, status = {} }: Stored<RaftBackupObject>,
  job: Stored<Job> | null,
  pods: readonly Pod[],
  refused: RefusedJob | null = null,
): BackupRun {
  const { name, uid, resourceVersion, creationTimestamp = '', deletionTimestamp } = metadata;
  const due = metadata.annotations?.[annotations.backupDue];
  const result = parseBackupResult(metadata.annotations?.[annotations.backupResult], name);
  return {
    name,
    uid,
    resourceVersion,
    createdMs: result?.createdMs ?? Date.parse(creationTimestamp),
    dueMs: due === undefined ? null : Date.parse(due),
    stamp: metadata.annotations?.[annotations.backupStamp] ?? null,
    isLast: metadata.annotations?.[annotations.lastBackup] === 'true',
    isOwned: controllerOf(metadata) !== undefined,
    isTerminating: deletionTimestamp !== undefined,
    status,
    result: result?.status ?? null,
    // A scheduled run may have inherited the label from its RaftCluster.
    isRestored:
      (result !== null && result.uid !== uid) || (due === undefined && VELERO_LABEL in (metadata.labels ?? {})),
    job: job === null ? null : backupJob(job, pods),
    refused,
  };
}

export function isRunning({ metadata, status }: Stored<RaftBackupObject>): boolean {
  return metadata.deletionTimestamp === undefined && status?.conditions?.[0]?.reason === 'Running';
}

/** Whether Kubernetes considers a Job finished. A sidecar can keep it running after the backup is done. */
export function hasEnded(job: Job): boolean {
  return endOf(job, 'Complete') !== undefined || endOf(job, 'Failed') !== undefined;
}

function endOf({ status }: Job, type: 'Complete' | 'Failed') {
  return status?.conditions?.find((condition) => condition.type === type && condition.status === 'True');
}

function backupJob(job: Stored<Job>, pods: readonly Pod[]): BackupJob {
  const newestFirst = pods.toSorted((a, b) => createdMs(b) - createdMs(a));
  const [newest] = newestFirst;
  const messages = newestFirst.map(terminationMessage).filter((reported) => reported !== null);
  // The report may come from an older pod, because Kubernetes retries the Job if a sidecar fails after the backup was
  // taken.
  const report =
    newestFirst.map((pod) => commandIn(pod).report(backupReport)).find((reported) => reported !== null) ?? null;
  const failure = endOf(job, 'Failed');
  const isOutlived = newest !== undefined && isOutlivedByOthers(newest);
  const command = newest === undefined ? null : commandIn(newest);
  return {
    uid: job.metadata.uid,
    createdMs: createdMs(job),
    outcome:
      report !== null || endOf(job, 'Complete') !== undefined
        ? 'Complete'
        : failure !== undefined || isOutlived
          ? 'Failed'
          : null,
    isActive: !hasEnded(job) && (newest === undefined || pods.some(({ status }) => !isOver(status?.phase))),
    hasStarted: command !== null && command.kind !== 'Pending',
    startingSinceMs: createdMs(newest ?? job),
    newestUid: (newest ?? job).metadata!.uid!,
    terminationMessage: messages[0] ?? null,
    report,
    waitingFor: command && whyNotStarted(command),
    givenUpFor: failure === undefined ? null : whyGivenUp(failure),
  };
}

function isOver(phase: string | undefined): boolean {
  return phase === 'Succeeded' || phase === 'Failed';
}

/**
 * Whether the backup command has exited while a sidecar keeps its pod running. Kubernetes then neither retries nor
 * completes the Job.
 */
function isOutlivedByOthers(pod: Pod): boolean {
  const others = pod.status?.containerStatuses?.filter(({ name }) => name !== commandContainer) ?? [];
  return hasExited(commandIn(pod)) && others.some(({ state }) => state?.running);
}

function whyGivenUp({ reason, message }: { readonly reason?: string; readonly message?: string }): string {
  if (reason === 'DeadlineExceeded') return 'the Job did not finish within a day and was stopped';
  if (reason === 'BackoffLimitExceeded') return 'every attempt failed, and the pods with the error no longer exist';
  return message ?? reason ?? 'the Job failed, and its pod no longer exists';
}

function createdMs({ metadata }: KubeObject): number {
  return Date.parse(metadata?.creationTimestamp ?? '');
}

/** The command's report or error. If the command left neither, the reason why the pod terminated. */
function terminationMessage(pod: Pod): string | null {
  const { status } = pod;
  const command = commandIn(pod);
  const exit = hasExited(command) ? command.exit : null;
  if (exit?.message != null) return exit.message;
  if (status?.phase !== 'Failed' && command.kind !== 'Failed') return null;
  return status?.message ?? exit?.reason ?? status?.reason ?? null;
}

function commandIn(pod: Pod): AuxiliaryPod {
  return readAuxiliaryPod(pod, 'backup');
}
