/**
 * Replaces outdated pods whose members are not participating, since restarting them cannot reduce availability. This
 * recovers from the rollout of a broken image once the spec is reverted.
 */

import { action, firstOf, note, type Outcome, type Rule, skip } from '../rule.ts';
import { type ClusterView, canBeUpdated, type Instance, isEmpty, ref } from '../view/cluster-view.ts';
import { isLeftByRevert } from '../view/failed-template.ts';
import { fileRestoreBlocker } from '../view/pod-diagnosis.ts';

export const replaceBrokenPods: Rule = (view) => {
  if (view.spec.updateStrategy.type === 'Manual') return skip;
  return firstOf(view.instances.map((instance) => replaceIfBroken(view, instance)));
};

function replaceIfBroken(view: ClusterView, instance: Instance): Outcome {
  const { pod, status } = instance;
  if (pod === null || pod.deletionDueMs !== null || pod.isReady || !canBeUpdated(view, instance)) return skip;
  if (status !== null && status.state !== 'Parked' && !isLeftByRevert(view, instance)) return skip;
  if (isLateInitialMember(view, instance)) return skip;
  const blocker = fileRestoreBlocker(view, instance);
  if (blocker !== null) return note(blocker);
  return action(
    { kind: 'DeletePod', pod: ref(pod) },
    pod.name,
    'the pod is outdated and its member is not participating',
  );
}

/**
 * Whether an initial member has not been bootstrapped yet, and its pod still has the snapshot to restore. Such a pod
 * must not be replaced: the snapshot is removed from the pod template once the first member is bootstrapped.
 */
function isLateInitialMember({ status: { founding } }: ClusterView, instance: Instance): boolean {
  return (
    founding?.snapshot_path !== undefined &&
    instance.pod?.snapshot != null &&
    isEmpty(instance) &&
    founding.founders.some(({ name, incarnation }) => name === instance.name && incarnation === instance.incarnation)
  );
}
