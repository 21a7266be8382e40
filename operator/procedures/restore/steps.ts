/** The status writes that move a restore from one step to the next. */
import type { RestoreStatus } from '../../api/restore-status.ts';
import type { RaftClusterStatus } from '../../api/types.ts';
import { type ClusterView, isoTime } from '../../view/cluster-view.ts';
import { type Outcome, record } from '../rule.ts';

/** @param others status fields that must change in the same write */
export function enterStep(
  { cluster, nowMs }: ClusterView,
  step: RestoreStatus['step'],
  restore: Omit<RestoreStatus, 'step' | 'since'>,
  message: string,
  others: Partial<RaftClusterStatus> = {},
): Outcome {
  const status = { ...others, restore: { ...restore, step, since: isoTime(nowMs) } };
  const reason = step === 'Done' ? 'RestoreFinished' : step === 'Failed' ? 'RestoreFailed' : 'Restoring';
  return record(status, step === 'Failed' ? 'Warning' : 'Normal', reason, message, cluster.metadata.name);
}

/** Ends a restore that has deleted nothing. The usual rules then restart the members, and `liftFence` resumes writes. */
export function failRestore(view: ClusterView, restore: Omit<RestoreStatus, 'step' | 'since'>, why: string): Outcome {
  return enterStep(view, 'Failed', { ...restore, message: why }, `The cluster was not restored: ${why}`);
}
