/**
 * Determines which actions must wait while the API server refuses to write an object, and how that is reported. All
 * other actions proceed.
 */
import { isOfBudget, type RefusedWrite, refusalText } from '../api/refused-write.ts';
import type { BlockedAction } from '../observe/types.ts';
import { type ClusterView, quorumOf } from './cluster-view.ts';

/** The entries for `status.plan.blockers`, one per refused object. */
export function refusedWrites({ observed }: ClusterView): readonly string[] {
  return observed.refused.map(refusalText);
}

/**
 * The reason to delay the restart of a healthy voter; null if the PodDisruptionBudget protects the current voters. Both
 * the budget and the pod labels that it selects must be up to date. Otherwise a restart could coincide with a drain
 * that evicts another voter. The operator cannot delay the drain, so it delays the rollout.
 */
export function unprotectedRestartBlocker(view: ClusterView): string | null {
  const { observed, voters, spec } = view;
  // No budget is expected with one or two voters, which tolerate no failure, or if the user has disabled it.
  if (voters.length <= 2 || spec.disruption.mode === 'Disabled') return null;
  const refused = observed.refused.find((write) => isOfBudget(write) || isLabelOfVoter(view, write));
  if (refused !== undefined) return refusalText(refused);
  // If the budget was deleted, this reconciliation recreates it.
  return observed.pdb === null ? 'the PodDisruptionBudget does not exist yet' : null;
}

/** Whether a refused label write targets a voter. The budget does not count learners. */
function isLabelOfVoter({ instances }: ClusterView, { task, name }: RefusedWrite): boolean {
  const instance = task === 'label' ? instances.find((one) => one.name === name) : undefined;
  return instance?.member?.role === 'Voter' || instance?.pod?.roleLabel === 'voter';
}

/**
 * Why the cluster must not grow to this many voters; null if drains would preserve quorum. If the operator could not
 * raise the budget's `minAvailable`, each added voter lets a drain evict one more pod, which can break the quorum.
 * Without a budget, drains are already unprotected, so adding a voter is allowed. This lets a replacement finish.
 */
export function votersBlocker({ observed }: ClusterView, voters: number): string | null {
  const { pdb } = observed;
  if (!observed.refused.some(isOfBudget) || pdb === null || pdb.minAvailable >= quorumOf(voters)) return null;
  return `the PodDisruptionBudget would allow a drain to break the quorum of ${voters} voters`;
}

/**
 * Why the cluster must not be bootstrapped; null if nothing prevents it. Without the peer Service, the members cannot
 * reach each other and would never elect a leader.
 */
export function bootstrapBlocker({ observed }: ClusterView, peerService: string): string | null {
  const isMissing = observed.refused.some(
    ({ kind, name, task }) => kind === 'Service' && name === peerService && task === 'create',
  );
  return isMissing ? `the members cannot reach each other without Service ${peerService}` : null;
}

export function blockerText({ task, problem }: BlockedAction): string {
  return `could not ${task}: ${problem}`;
}
