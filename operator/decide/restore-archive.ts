/**
 * Waits until the archive with which a cluster begins is restored. Before that its founders would have nothing to fetch,
 * so there are none.
 */
import { needsArchive } from '../api/restore.ts';
import { type Rule, skip, wait } from './rule.ts';

export const restoreArchive: Rule = ({ cluster, observed: { restorer } }) => {
  if (!needsArchive(cluster)) return skip;
  switch (restorer?.kind) {
    case 'Serving':
      return skip;
    case 'Failed':
      return waitFor([restorer.problem], false);
    case 'Restoring':
      // It takes as long as the archive is large.
      return waitFor([], true);
    default:
      return waitFor(['the restore pod has not started yet (if this persists, check its events)'], false);
  }
};

/** Each step of the pod wakes the next pass. */
const waitFor = (blockers: readonly string[], mayTakeAnyTime: boolean) =>
  wait('the archive must be restored before the initial members start', blockers, {
    requeueAfterMs: null,
    mayTakeAnyTime,
  });
