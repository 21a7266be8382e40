/** Events in the rest of the cluster that take precedence over a rollout. */
import { findStateRefusal } from '../../api/state.ts';
import type { ClusterView, Instance } from '../../view/cluster-view.ts';
import { presumeVoters } from '../../view/connectivity.ts';

/** Whether the cluster's state excludes a rollout, because another procedure stops the members. */
export function areMembersStopping({ cluster }: ClusterView): boolean {
  return findStateRefusal('Rollout', cluster) !== null;
}

export function findOtherVoterDown(view: ClusterView, subject: Instance): Instance | undefined {
  return presumeVoters(view).find((voter) => voter !== subject && voter.status?.state !== 'Member');
}
