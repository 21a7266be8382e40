/**
 * Replaces outdated pods whose members are not participating, since restarting them cannot reduce availability. This
 * recovers from the rollout of a broken image once the spec is reverted.
 */

import { type ClusterView, type Instance, isEmpty, ref } from '../../view/cluster-view.ts';
import { hasCertificateError, isElectionStuck } from '../../view/connectivity.ts';
import { canBeUpdated, needsRepair } from '../../view/held-template.ts';
import { fileRestoreBlocker } from '../../view/pod-diagnosis.ts';
import { findProvenTemplate } from '../../view/proven-template.ts';
import { readRollout } from '../../view/rollout-state.ts';
import { isOverdue } from '../../view/start-delay.ts';
import { action, firstOf, note, type Outcome, type Rule, skip } from '../rule.ts';
import { restart } from './restart.ts';

export const replaceBrokenPods: Rule = (view) => {
  if (view.spec.updateStrategy.type === 'Manual' || readRollout(view).kind === 'Trial') return skip;
  return firstOf(orderRestarts(view).map((instance) => replaceIfBroken(view, instance)));
};

/**
 * A failing pod keeps a repair from the members that serve. A retry therefore begins with one of those, or a member
 * that fails with every template would end each repair.
 */
function orderRestarts(view: ClusterView): readonly Instance[] {
  if (readRollout(view).history.failedRepair === null) return view.instances;
  const rank = (one: Instance): number => (one.pod?.isReady === true || hasCertificateError(one) ? 0 : 1);
  return view.instances.toSorted((a, b) => rank(a) - rank(b));
}

function replaceIfBroken(view: ClusterView, instance: Instance): Outcome {
  const { pod } = instance;
  if (pod === null || !canBeUpdated(view, instance) || !isBroken(view, instance)) return skip;
  if (isLateInitialMember(view, instance)) return skip;
  const blocker = fileRestoreBlocker(view, instance);
  if (blocker !== null) return note(blocker);
  if (pod.isReady) return restart(view, instance, 'the pod is outdated and the operator cannot reach its member');
  return action(
    { kind: 'DeletePod', pod: ref(pod) },
    pod.name,
    'the pod is outdated and its member is not participating',
  );
}

function isBroken(view: ClusterView, instance: Instance): boolean {
  const { pod, status, set } = instance;
  if (readRollout(view).kind === 'Repair') return needsRepair(view, instance);
  if (!pod!.isReady) return status === null || status.state === 'Parked' || isElectionStuck(view, instance);
  // The user has reverted an edit whose pod is ready, but does not respond to the operator.
  const hasAbandonedTemplate = pod!.templateHash !== (findProvenTemplate(view, set)?.hash ?? pod!.templateHash);
  return (hasAbandonedTemplate || hasCertificateError(instance)) && isOverdue(view, instance);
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
