/**
 * Tells what has to wait while the API server refuses to write an object, and how users learn of it. Everything else
 * goes on.
 */
import { isOfBudget, type RefusedWrite, refusalText } from '../api/refused-write.ts';
import { type ClusterView, quorumOf } from './cluster-view.ts';

/** The blockers that the plan shows, one for each object that is refused. */
export function refusedWrites({ observed }: ClusterView): readonly string[] {
  return observed.refused.map(refusalText);
}

/**
 * Why no healthy voter may restart; null when the disruption budget protects the present voters. The budget counts pods
 * by their labels, so both belong to it. A voter that restarts without its protection may do so in the same moment as a
 * drain that takes another one, and only a rollout has the time to wait.
 */
export function objectionToRestartUnprotected(view: ClusterView): string | null {
  const { observed, voters, spec } = view;
  // One or two voters cannot be protected, and some users want no budget.
  if (voters.length <= 2 || spec.disruption.mode === 'Disabled') return null;
  const refused = observed.refused.find((write) => isOfBudget(write) || isLabelOfVoter(view, write));
  if (refused !== undefined) return refusalText(refused);
  // If somebody has deleted the budget, this pass makes it anew.
  return observed.pdb === null ? 'the PodDisruptionBudget does not exist yet' : null;
}

/** Whether a refused label is that of a voter, which the budget counts. Labels of learners do not matter here. */
function isLabelOfVoter({ instances }: ClusterView, { kind, name }: RefusedWrite): boolean {
  const instance = kind === 'Pod' ? instances.find((one) => one.name === name) : undefined;
  return instance?.member?.role === 'Voter' || instance?.pod?.roleLabel === 'voter';
}

/**
 * Why there may not be this many voters; null when drains leave them a quorum. A budget that could not be raised lets
 * more of the voters go the more there are. Without any budget a further voter makes nothing worse, and a member that
 * was replaced gets its vote back.
 */
export function objectionToVoters({ observed }: ClusterView, voters: number): string | null {
  const { pdb } = observed;
  if (!observed.refused.some(isOfBudget) || pdb === null || pdb.minAvailable >= quorumOf(voters)) return null;
  return `the PodDisruptionBudget would allow a drain to break the quorum of ${voters} voters`;
}

/**
 * Why the cluster must not be formed; null when members can find each other. Founders that cannot would form a cluster
 * that never has a leader.
 */
export function objectionToBootstrap({ observed }: ClusterView, peerService: string): string | null {
  const isMissing = observed.refused.some(
    ({ kind, name, task }) => kind === 'Service' && name === peerService && task === 'create',
  );
  return isMissing ? `the members cannot reach each other without Service ${peerService}` : null;
}
