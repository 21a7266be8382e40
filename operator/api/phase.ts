/** Where a RaftCluster is in its life. A restore in place leads from `Running` through `Retiring` back to `New`. */
import type { RaftClusterStatus } from './types.ts';

export type Phase =
  /** No initial members are chosen. */
  | 'New'
  /** The initial members are chosen, but none has accepted the bootstrap record. */
  | 'Bootstrapping'
  | 'Running'
  /** A restore stops the members, and then deletes their volumes. */
  | 'Retiring';

export function phaseOf({ hasFormed, founding, restore }: RaftClusterStatus): Phase {
  if (hasFormed !== true) return founding === undefined ? 'New' : 'Bootstrapping';
  return restore?.step === 'Stopping' || restore?.step === 'Deleting' ? 'Retiring' : 'Running';
}

/** Whether a restore is under way that has not deleted the cluster that it replaces yet. */
export function isReplacingCluster({ restore }: RaftClusterStatus): boolean {
  return restore !== undefined && !['Bootstrapping', 'Done', 'Failed'].includes(restore.step);
}

/** Whether an acknowledged quorum recovery has not ended yet. */
export function isRecoveringQuorum({ quorumRecovery }: RaftClusterStatus): boolean {
  return quorumRecovery !== undefined && quorumRecovery.step !== 'Offered' && quorumRecovery.step !== 'Done';
}

/** Whether a quorum recovery keeps the other members stopped. */
export function isStoppedForRecovery(status: RaftClusterStatus): boolean {
  return isRecoveringQuorum(status) && status.quorumRecovery?.step !== 'Withdrawing';
}
