/**
 * Summarizes the backup runs (RaftBackups) of a RaftCluster for `status.backup`: the restorable time range, or why the
 * latest backup failed.
 */
import { wholeSentence } from '../api/sentence.ts';
import type { BackupStatus } from '../api/types.ts';
import type { BackupRun } from '../observe/types.ts';
import type { ActionEvent } from '../plan/actions.ts';
import { type EvaluatedRun, isOver, isVerified, oldestFirst, problemOf } from './run-status.ts';

/**
 * How long a run may have a problem before the RaftCluster reports it. Brief problems, such as a new claim that is not
 * bound yet, are normal.
 */
const TIMEOUT_MS = 60_000;

/** @param before the previous summary. It is returned unchanged without runs. */
export function summaryOf(runs: readonly EvaluatedRun[], before: BackupStatus, nowMs: number): BackupStatus {
  if (runs.length === 0) return before;
  const sorted = runs.toSorted(oldestFirst);
  const last = sorted.findLast((run) => isOver(run.next) || isStuck(run, nowMs));
  const verified = sorted.findLast(({ next }) => isVerified(next));
  const { failure: _, pruneProblem: __, ...kept } = before;
  return {
    ...kept,
    ...(verified === undefined ? {} : verifiedIn(verified)),
    // Take the timeline from each backup only once, because the log archiver may report a later fork.
    ...(verified?.next.timeline === undefined || verified.next.takenAt === before.lastProved?.takenAt
      ? {}
      : { timeline: verified.next.timeline }),
    ...(last === undefined || last.next.id !== undefined
      ? {}
      : { failure: { name: last.name, message: last.next.conditions?.[0]?.message ?? '' } }),
  };
}

/** Warns once for each backup after which pruning has failed. */
export function pruneEvent(before: BackupStatus | undefined, after: BackupStatus | undefined): ActionEvent | null {
  if (after?.pruneProblem === undefined || after.lastProved?.takenAt === before?.lastProved?.takenAt) return null;
  const message = wholeSentence(`Old backups cannot be removed: ${after.pruneProblem}`);
  return { type: 'Warning', reason: 'BackupPruneFailed', message };
}

function isStuck({ job, refused }: BackupRun, nowMs: number): boolean {
  if (job === null) return refused !== null;
  return nowMs - job.createdMs > TIMEOUT_MS && problemOf(job, nowMs) !== null;
}

function verifiedIn({ name, next }: EvaluatedRun): BackupStatus {
  const { takenAt = '', revision = 0, proof = 'ReadBack', conditions = [] } = next;
  const provedAt = conditions[0]?.lastTransitionTime ?? takenAt;
  const { oldestTakenAt = takenAt, everyRevisionSince = takenAt, pruneProblem } = next;
  return {
    restorableFrom: oldestTakenAt,
    restorableUntil: takenAt,
    everyRevisionSince,
    lastProved: { name, revision, takenAt, provedAt, proof },
    ...(pruneProblem === undefined ? {} : { pruneProblem }),
  };
}
