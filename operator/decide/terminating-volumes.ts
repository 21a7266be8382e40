/**
 * Ends pods that hold a deleted volume: Kubernetes keeps it for as long as a pod uses it, and until then nobody can join
 * in that place. The user may have deleted it, or the operator for a replacement that a lost status told of.
 */
import { type ConfiguredView, type Instance, ref } from './cluster-view.ts';
import { action, firstOf, type Outcome, type Rule, skip } from './rule.ts';

/** A member of the configuration keeps its pod: it serves from the deleted volume until it restarts. */
export const unblockTerminatingVolumes: Rule<ConfiguredView> = ({ instances }) =>
  deletePodOfTerminatingVolume(instances.filter(({ isWanted, member }) => isWanted && member === null));

/** Deletes the first of these places' pods that holds a deleted volume. */
export function deletePodOfTerminatingVolume(instances: readonly Instance[]): Outcome {
  return firstOf(
    instances.map(({ pod, volume }) => {
      if (volume?.isTerminating !== true || pod === null || pod.deletionDueMs !== null) return skip;
      return action({ kind: 'DeletePod', pod: ref(pod) }, pod.name, 'the pod blocks the deletion of its volume');
    }),
  );
}
