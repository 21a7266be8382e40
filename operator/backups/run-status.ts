/** Derives the status of a backup run (a RaftBackup) from its Job: waiting, running, verified or failed, and why. */
import type { RaftBackupStatus } from '../api/backup.ts';
import { wholeSentence } from '../api/sentence.ts';
import type { BackupJob, BackupRun } from '../observe/types.ts';

/** A run and its next status. */
export type EvaluatedRun = BackupRun & { readonly next: RaftBackupStatus };

/** How long a run may wait for the API server to accept its Job, or for its pod to get a node, an image or a Secret. */
const START_LIMIT_MS = 15 * 60_000;
/** The time after which a pod that has not started is reported as a problem, even if the cause is unknown. */
const QUIET_START_MS = 60_000;

type Reason = 'Waiting' | 'Running' | 'Proved' | 'Failed';

/**
 * Computes the next status of a run.
 * @param blocker the reason why no backup of the run's RaftCluster can start; null if one can
 * @param obsolescence why the run must end unless it has succeeded
 */
export function nextStatus(
  { status, result, isRestored, job, refused }: BackupRun,
  blocker: string | null,
  nowMs: number,
  obsolescence: string | null = null,
): RaftBackupStatus {
  if (result !== null) return result;
  if (isOver(status)) return status;
  const report = (reason: Reason, message: string, more: Partial<RaftBackupStatus> = {}): RaftBackupStatus => {
    const is = reason === 'Proved' ? 'True' : 'False';
    const [before] = status.conditions ?? [];
    const lastTransitionTime = before?.status === is ? before.lastTransitionTime : new Date(nowMs).toISOString();
    return {
      ...more,
      conditions: [{ type: 'Complete', status: is, reason, message: wholeSentence(message), lastTransitionTime }],
    };
  };
  if (obsolescence !== null && !isRestored && job?.outcome == null) return report('Failed', obsolescence);
  if (job === null) {
    if (isRestored) return report('Failed', 'this RaftBackup was restored without its result, and does not run again');
    if (refused === null || blocker !== null) return report('Waiting', blocker ?? 'queued: backups run one at a time');
    const cannotStart = refused.isNameTaken || nowMs - refused.sinceMs > START_LIMIT_MS;
    return report(cannotStart ? 'Failed' : 'Waiting', `the Job cannot be created: ${refused.errorMessage}`);
  }
  if (job.outcome === 'Failed')
    return report('Failed', job.terminationMessage ?? job.givenUpFor ?? 'the backup pod no longer exists');
  if (job.outcome === 'Complete') {
    if (job.report === null)
      return report(
        'Failed',
        `the Job ended without a report: ${job.terminationMessage ?? 'the backup pod no longer exists'}`,
      );
    const {
      backup,
      oldest_taken_at: oldestTakenAt,
      every_revision_since: everyRevisionSince,
      prune_problem: problem,
    } = job.report;
    const { proof } = backup;
    const remarks = [
      proof.kind === 'compared'
        ? 'read back, and matches the data of a quorum'
        : `read back, but not compared with the cluster: ${proof.reason}`,
      ...(problem === undefined ? [] : [`old backups could not be removed: ${problem}`]),
    ];
    return report('Proved', remarks.join('; '), {
      id: backup.id,
      clusterID: backup.cluster_id,
      ...(backup.timeline === undefined ? {} : { timeline: backup.timeline }),
      revision: backup.revision,
      takenAt: backup.taken_at,
      storedBytes: backup.stored_bytes,
      proof: proof.kind === 'compared' ? 'Compared' : 'ReadBack',
      ...(job.report.listing_failed === true ? {} : { oldestTakenAt }),
      ...(everyRevisionSince === undefined ? {} : { everyRevisionSince }),
      ...(problem === undefined ? {} : { pruneProblem: problem }),
    });
  }
  const problem = problemOf(job, nowMs);
  if (problem !== null && !job.hasStarted && nowMs - job.startingSinceMs > START_LIMIT_MS)
    return report('Failed', problem);
  return report('Running', problem ?? (job.hasStarted ? 'the backup is in progress' : 'the backup pod is starting'));
}

/** What keeps an unfinished Job from completing; null if it is making progress. */
export function problemOf(
  { hasStarted, terminationMessage, waitingFor, startingSinceMs }: BackupJob,
  nowMs: number,
): string | null {
  if (!hasStarted && waitingFor !== null) return `the backup pod cannot start: ${waitingFor}`;
  // If a volume cannot be mounted, for example because a Secret is missing, only the pod's events show it.
  if (!hasStarted && nowMs - startingSinceMs > QUIET_START_MS)
    return 'the backup pod has not started yet: check its events';
  return terminationMessage === null ? null : `retrying after: ${terminationMessage}`;
}

/** Whether a run has succeeded or failed. */
export function isOver(status: RaftBackupStatus): boolean {
  return ['Proved', 'Pruned', 'Failed'].includes(status.conditions?.[0]?.reason ?? '');
}

/** Whether a run's backup is verified, and is not known to be gone. */
export function isVerified(status: RaftBackupStatus): boolean {
  return status.conditions?.[0]?.reason === 'Proved';
}

/** Orders runs by creation time. Objects that were restored together can have the same one. */
export function oldestFirst(a: BackupRun, b: BackupRun): number {
  return a.createdMs - b.createdMs || (a.dueMs === null || b.dueMs === null ? 0 : a.dueMs - b.dueMs);
}
