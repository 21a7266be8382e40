/** Which backups a Job must keep, and which RaftBackups have lost their backup. Pure. */
import type { KnownBackups, RaftBackupStatus } from '../api/backup.ts';
import type { BackupRun } from '../observe/types.ts';
import { type EvaluatedRun, isVerified, oldestFirst } from './run-status.ts';

/** @param starting the run whose Job is about to be created */
export function knownBackups(runs: readonly EvaluatedRun[], starting: BackupRun): KnownBackups {
  const sorted = runs.toSorted(oldestFirst);
  // A backup that seems to be gone stays pinned, because the destination may only have been changed for a while.
  const pinned = sorted.filter(isOnDemand).flatMap(({ next }) => next.id ?? []);
  return {
    pinned: isOnDemand(starting) ? [...pinned, 'new'] : pinned,
    expected: sorted.filter(({ next }) => isVerified(next)).map(({ next }) => pathOf(next)),
  };
}

/** Whether a user created the RaftBackup. */
export function isOnDemand({ dueMs }: BackupRun): boolean {
  return dueMs === null;
}

/** Changes the reason to Pruned for each run whose backup is gone. */
export function notingRemovals(runs: readonly EvaluatedRun[], nowMs: number): readonly EvaluatedRun[] {
  const missing = new Set(runs.flatMap(({ job }) => job?.report?.missing ?? []));
  const latest = runs.toSorted(oldestFirst).findLast(({ next }) => next.oldestTakenAt !== undefined)?.next;
  // A report lists only a limited number of IDs.
  const isBeforeOldest = ({ clusterID, takenAt }: RaftBackupStatus): boolean =>
    clusterID === latest?.clusterID && takenAt !== undefined && takenAt < (latest?.oldestTakenAt ?? '');
  return runs.map((run) => {
    const { status, result, next } = run;
    // A report is available only until its own run has ended.
    if (status.conditions?.[0]?.reason === 'Pruned') return { ...run, next: status };
    // The recorded result keeps a reason that operators of every version take for a finished run.
    if (result === null || !isVerified(next) || !(missing.has(pathOf(next)) || isBeforeOldest(next))) return run;
    const message = 'The backup was verified, but is no longer at the destination.';
    const lastTransitionTime = new Date(nowMs).toISOString();
    const condition = { type: 'Complete', status: 'False', reason: 'Pruned', message, lastTransitionTime } as const;
    return { ...run, next: { ...next, conditions: [condition] } };
  });
}

function pathOf({ clusterID, id }: RaftBackupStatus): string {
  return `${clusterID}/${id}`;
}
