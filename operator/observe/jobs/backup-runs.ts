/** Reads RaftBackups and the progress of their Jobs. */

import { backupKindName, backupPlural, type RaftBackupStatus } from '../../api/backup.ts';
import { parseBackupResult } from '../../api/backup-result.ts';
import { annotations, commandContainer } from '../../api/names.ts';
import { apiVersion } from '../../api/types.ts';
import { controllerOf } from '../../kube/controller-of.ts';
import type { Job, Pod } from '../../kube/kinds.ts';
import type { Kind, KubeObject, Stored } from '../../kube/types.ts';
import type { BackupJob, BackupRun, RefusedJob } from '../types.ts';
import { reportIn } from './backup-report.ts';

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
  const report = messages.map(reportIn).find((reported) => reported !== null) ?? null;
  const failure = endOf(job, 'Failed');
  const isOutlived = newest !== undefined && isOutlivedByOthers(newest);
  const { state } = commandIn(newest) ?? {};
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
    hasStarted: state?.running !== undefined || state?.terminated !== undefined,
    startingSinceMs: createdMs(newest ?? job),
    newestUid: (newest ?? job).metadata!.uid!,
    terminationMessage: messages[0] ?? null,
    report,
    waitingFor: newest === undefined ? null : waitingFor(newest),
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
  return commandIn(pod)?.state?.terminated !== undefined && others.some(({ state }) => state?.running);
}

function whyGivenUp({ reason, message }: { readonly reason?: string; readonly message?: string }): string {
  if (reason === 'DeadlineExceeded') return 'the Job did not finish within a day and was stopped';
  if (reason === 'BackoffLimitExceeded') return 'every attempt failed, and the pods with the error no longer exist';
  return message ?? reason ?? 'the Job failed, and its pod no longer exists';
}

/** The container that runs `quorate backup`. */
function commandIn(pod: Pod | undefined) {
  return pod?.status?.containerStatuses?.find(({ name }) => name === commandContainer);
}

function createdMs({ metadata }: KubeObject): number {
  return Date.parse(metadata?.creationTimestamp ?? '');
}

/** The command's report or the end of its log. If the command left neither, the reason why the pod terminated. */
function terminationMessage(pod: Pod): string | null {
  const { status } = pod;
  const ended = commandIn(pod)?.state?.terminated;
  if (ended?.message) return errorMessageIn(ended.message);
  if (status?.phase !== 'Failed' && !ended?.exitCode) return null;
  return status?.message ?? ended?.reason ?? status?.reason ?? null;
}

/** The last `quorate` error message in a log, or the whole log if there is none. */
export function errorMessageIn(log: string): string {
  const complaint = log.split('\n').findLast((line) => line.startsWith('quorate: '));
  return complaint?.slice('quorate: '.length) ?? log.trim();
}

/** Why a long-running pod is not ready, according to its command or Kubernetes; null if unknown. */
export function whyNotReady(pod: Pod): string | null {
  const container = commandIn(pod);
  const ended = container?.state?.terminated ?? container?.lastState?.terminated;
  return ended?.message ? errorMessageIn(ended.message) : waitingFor(pod);
}

function waitingFor(pod: Pod): string | null {
  const waiting = commandIn(pod)?.state?.waiting;
  if (waiting?.message) return `${waiting.reason}: ${waiting.message}`;
  const unscheduled = pod.status?.conditions?.find(({ type, status: is }) => type === 'PodScheduled' && is === 'False');
  return unscheduled?.message ?? null;
}
