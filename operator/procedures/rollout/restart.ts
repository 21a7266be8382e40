import { type ClusterView, type Instance, ref } from '../../view/cluster-view.ts';
import { presumeVoters } from '../../view/connectivity.ts';
import { transferLeadership } from '../membership/transfer-leadership.ts';
import { action, note, type Outcome, SOON_MS } from '../rule.ts';

/**
 * Restarts a member. A ready voter is evicted if there is a budget. An unready pod already counts as disrupted, and the
 * API server would reject its eviction while too few others are ready.
 *
 * @param preparation a step to take once nothing else delays the restart
 */
export function restart(
  view: ClusterView,
  instance: Instance,
  reason: string,
  preparation: Outcome | null = null,
): Outcome {
  const { name, pod, status } = instance;
  const { pdb } = view.observed;
  const voters = presumeVoters(view);
  // The budget of a scale-out would never let the only voter go.
  const isEvicted = voters.length > 1 && voters.includes(instance) && pdb !== null && pod!.isReady;
  let first = preparation;
  if (view.leader?.name === name && status !== null && view.voters.length > 1)
    first = transferLeadership(view, instance, reason);
  else if (isEvicted && pdb.disruptionsAllowed === 0)
    first = note(`the PodDisruptionBudget does not currently allow evicting ${name}`, SOON_MS);
  return action({ kind: isEvicted ? 'EvictPod' : 'DeletePod', pod: ref(pod!) }, name, reason, first);
}
