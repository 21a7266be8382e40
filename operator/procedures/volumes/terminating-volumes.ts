/**
 * Deletes pods that use a terminating volume. Kubernetes keeps the volume while a pod uses it, and no member can join
 * at that ordinal until the volume is gone. Either the user deleted the volume, or the operator deleted it for a
 * replacement and then lost the status.
 */

import { type ConfiguredView, type Instance, ref } from '../../view/cluster-view.ts';
import { action, firstOf, type Outcome, type Rule, skip } from '../rule.ts';

/**
 * Applies only to pods without a member. A current member keeps its pod, and serves from the terminating volume until
 * it restarts.
 */
export const unblockTerminatingVolumes: Rule<ConfiguredView> = ({ instances }) =>
  deletePodOfTerminatingVolume(instances.filter(({ isWanted, member }) => isWanted && member === null));

/** Deletes the first pod among these instances that uses a terminating volume. */
export function deletePodOfTerminatingVolume(instances: readonly Instance[]): Outcome {
  return firstOf(
    instances.map(({ pod, volume }) => {
      if (volume?.isTerminating !== true || pod === null || pod.deletionDueMs !== null) return skip;
      return action({ kind: 'DeletePod', pod: ref(pod) }, pod.name, 'the pod blocks the deletion of its volume');
    }),
  );
}
