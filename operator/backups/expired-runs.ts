/** Tells which RaftBackups are deleted. The backups themselves are removed where they lie, by `quorate backup run`. */
import type { RaftCluster } from '../api/types.ts';
import type { BackupRun } from '../observe/types.ts';
import { type EvaluatedRun, isOver } from './run-status.ts';

/** How many runs that failed are kept for who wants to know why. */
const FAILED_KEPT = 5;

/** Runs by schedule that are over, and whose backups are gone by now; those of users are theirs to delete. */
export function expiredRuns(runs: readonly EvaluatedRun[], { spec }: RaftCluster): readonly BackupRun[] {
  if (spec.paused || spec.backup === undefined) return [];
  const over = runs.filter(({ next }) => isOver(next)).sort((a, b) => b.createdMs - a.createdMs);
  const proved = over.filter(({ next }) => next.id !== undefined);
  const failed = over.filter(({ next }) => next.id === undefined);
  return [...proved.slice(spec.backup.keep), ...failed.slice(FAILED_KEPT)].filter(({ dueMs }) => dueMs !== null);
}
