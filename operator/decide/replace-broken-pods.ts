/**
 * Replaces outdated pods that take no part: whatever else is wrong, a pod of the present template can only be better.
 * This heals a rollout of an image that does not start, once the spec is put back.
 */
import { type ClusterView, type Instance, isEmpty, ref } from './cluster-view.ts';
import { action, firstOf, type Outcome, type Rule, skip } from './rule.ts';

export const replaceBrokenPods: Rule = (view) => {
  if (view.spec.updateStrategy.type === 'Manual') return skip;
  return firstOf(view.instances.map((instance) => replaceIfBroken(view, instance)));
};

function replaceIfBroken(view: ClusterView, instance: Instance): Outcome {
  const { pod, status } = instance;
  if (pod === null || pod.deletionDueMs !== null || pod.isReady || !canBeUpdated(view, instance)) return skip;
  if (status !== null && status.state !== 'Parked') return skip;
  if (isLateFounder(view, instance)) return skip;
  return action(
    { kind: 'DeletePod', pod: ref(pod) },
    pod.name,
    'the pod is outdated and its member is not participating',
  );
}

/**
 * Whether a pod is outdated and a new one would not be, because the StatefulSet's controller has seen the present
 * template.
 */
export function canBeUpdated({ observed, sets }: ClusterView, { isOutdated, set }: Instance): boolean {
  const live = sets[set];
  return isOutdated && live?.templateHash === observed.templateHashes[set] && live.isObserved;
}

/**
 * Whether a founder has not accepted the record yet and its pod still has the snapshot to begin with. The template no
 * longer holds that once the first founder has accepted.
 */
function isLateFounder({ status: { founding } }: ClusterView, instance: Instance): boolean {
  return (
    founding?.snapshot_path !== undefined &&
    instance.pod?.snapshot != null &&
    isEmpty(instance) &&
    founding.founders.some(({ name, incarnation }) => name === instance.name && incarnation === instance.incarnation)
  );
}
