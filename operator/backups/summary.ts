/** Sums up the runs of a RaftCluster in its `status.backup`: from when until when one can go back, or why there is no later backup. */
import type { BackupStatus } from '../api/types.ts';
import type { BackupRun } from '../observe/types.ts';
import { type EvaluatedRun, isOver, problemOf } from './run-status.ts';

/** How long a run may have trouble before its RaftCluster tells that: a new claim has no volume for a moment. */
const TIMEOUT_MS = 60_000;

/** @param before what was said so far: it stays true when somebody deletes all RaftBackups */
export function summaryOf(runs: readonly EvaluatedRun[], before: BackupStatus, nowMs: number): BackupStatus {
  if (runs.length === 0) return before;
  const oldestFirst = runs.toSorted((a, b) => a.createdMs - b.createdMs);
  const last = oldestFirst.findLast((run) => isOver(run.next) || isStuck(run, nowMs));
  const proved = oldestFirst.findLast(({ next }) => next.id !== undefined);
  const { failure: _, ...kept } = before;
  return {
    ...kept,
    ...(proved === undefined ? {} : provedIn(proved)),
    ...(last === undefined || last.next.id !== undefined
      ? {}
      : { failure: { name: last.name, message: last.next.conditions?.[0]?.message ?? '' } }),
  };
}

function isStuck({ job, refused }: BackupRun, nowMs: number): boolean {
  if (job === null) return refused !== null;
  return nowMs - job.createdMs > TIMEOUT_MS && problemOf(job, nowMs) !== null;
}

function provedIn({ name, next }: EvaluatedRun): BackupStatus {
  const { takenAt = '', revision = 0, proof = 'ReadBack', conditions = [] } = next;
  const provedAt = conditions[0]?.lastTransitionTime ?? takenAt;
  const { oldestTakenAt = takenAt, everyRevisionSince = takenAt } = next;
  return {
    restorableFrom: oldestTakenAt,
    restorableUntil: takenAt,
    everyRevisionSince,
    lastProved: { name, revision, takenAt, provedAt, proof },
  };
}
