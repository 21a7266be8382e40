/**
 * Waits until the backup archive in `spec.bootstrap` is restored. The initial members do not start before then, because
 * they would have no snapshot to fetch. A restore that misses its target fails in the restore pod.
 */
import { needsArchive } from '../../api/restore.ts';
import { type Rule, skip, wait } from '../rule.ts';

export const restoreArchive: Rule = (view) => {
  if (!needsArchive(view.cluster)) return skip;
  const { restorer } = view.observed;
  switch (restorer?.kind) {
    case 'Serving':
      return skip;
    case 'Failed':
      return waitFor([restorer.problem], false);
    case 'Restoring':
      // No progress deadline applies, because the duration depends on the size of the archive.
      return waitFor([], true);
    default:
      return waitFor(['the restore pod has not started yet (if this persists, check its events)'], false);
  }
};

/** Waits without polling, because every change to the restore pod triggers a reconciliation. */
const waitFor = (blockers: readonly string[], mayTakeAnyTime: boolean) =>
  wait('the archive must be restored before the initial members start', blockers, {
    requeueAfterMs: null,
    mayTakeAnyTime,
  });
