/** Events in the rest of the cluster that take precedence over a rollout. */
import { isRecoveringQuorum } from '../../api/phase.ts';
import type { ClusterView, Instance } from '../view/cluster-view.ts';
import { presumeVoters } from '../view/connectivity.ts';

/** Whether a hibernation or a quorum recovery is stopping the members. */
export function areMembersStopping({ spec, status }: ClusterView): boolean {
  return spec.replicas === 0 || isRecoveringQuorum(status);
}

export function findOtherVoterDown(view: ClusterView, subject: Instance): Instance | undefined {
  return presumeVoters(view).find((voter) => voter !== subject && voter.status?.state !== 'Member');
}
