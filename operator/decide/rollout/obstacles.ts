/** Events in the rest of the cluster that take precedence over a rollout. */
import type { ClusterView, Instance } from '../view/cluster-view.ts';
import { presumeVoters } from '../view/connectivity.ts';

/** Whether a hibernation or a quorum recovery is stopping the members. */
export function areMembersStopping({ spec, status }: ClusterView): boolean {
  const step = status.quorumRecovery?.step ?? 'Done';
  return spec.replicas === 0 || (step !== 'Offered' && step !== 'Done');
}

export function findOtherVoterDown(view: ClusterView, subject: Instance): Instance | undefined {
  return presumeVoters(view).find((voter) => voter !== subject && voter.status?.state !== 'Member');
}
