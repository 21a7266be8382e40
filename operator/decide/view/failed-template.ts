/**
 * Recognizes a pod template that does not start. The status remembers it, because the pod that shows the failure may
 * disappear, for example in a scale-down.
 */
import type { RaftClusterStatus } from '../../api/types.ts';
import type { ClusterView, Instance } from './cluster-view.ts';
import { isOnLostNode, runnableSinceMs } from './lost-members.ts';
import { problemOf, whyUnresponsive } from './pod-diagnosis.ts';

type FailedTemplate = NonNullable<RaftClusterStatus['failedTemplate']>;

/** How long a pod may stay unready without a reported problem. */
const STARTS_WITHIN_MS = 60_000;

/** The failure of the template that a restarted pod would get; undefined if none is known. */
export function failedTemplateOf(view: ClusterView): FailedTemplate | undefined {
  const { instances, sets, status } = view;
  const { templateHashes } = view.observed;
  const hash = templateHashes.Voters;
  const known = status.failedTemplate;
  // The StatefulSet keeps the failed template until the operator has updated it.
  if (known !== undefined && known.hash !== hash && known.hash === sets.Voters?.templateHash) return known;
  if (instances.some(({ pod, set }) => pod?.isReady === true && pod.templateHash === templateHashes[set]))
    return undefined;
  const isRollingOut = instances.some(({ pod, set }) => pod !== null && pod.templateHash !== templateHashes[set]);
  const failing = isRollingOut ? instances.find((instance) => failsToStart(view, instance)) : undefined;
  if (failing === undefined) return known?.hash === hash ? known : undefined;
  return { hash, reason: reasonOf(failing), message: whyUnresponsive({ ...failing, error: null }) };
}

/**
 * Whether a pod runs a template that was reverted after it had cost the quorum, as the second of two voters can. The
 * other pod is older and runs the current template, so that template is known to work.
 */
export function isLeftByRevert({ configuration, instances, nowMs }: ClusterView, instance: Instance): boolean {
  const { pod, isOutdated } = instance;
  if (configuration !== null || pod === null || pod.isReady || !isOutdated) return false;
  const others = instances.filter((other) => other !== instance && other.set === 'Voters' && other.pod !== null);
  const isProven = (other: Instance): boolean =>
    !other.isOutdated && other.status !== null && other.pod!.createdMs < pod.createdMs;
  const unreadyMs = nowMs - (pod.readyChangedMs ?? pod.createdMs);
  return others.length === 1 && others.every(isProven) && unreadyMs >= STARTS_WITHIN_MS;
}

export function failedTemplateAdvice({ message }: FailedTemplate): string {
  return `the pod template has failed (${message}): revert or fix the spec, or change spec.restartedAt to try it again`;
}

function failsToStart(view: ClusterView, instance: Instance): boolean {
  const { pod, volume, set, status, warning } = instance;
  const hash = view.observed.templateHashes[set];
  if (pod === null) return warning !== null && volume !== null && view.sets[set]?.templateHash === hash;
  if (pod.templateHash !== hash || pod.deletionDueMs !== null || isOnLostNode(instance)) return false;
  if (status?.state === 'Parked') return status.reason === 'NewerFormat';
  if (problemOf(pod) !== null || warning !== null || pod.containerProblem !== undefined) return true;
  // A member that responds is unready for other reasons too: it is catching up, leaving, or has no quorum.
  const isStuck = status === null ? !instance.isOpening : view.configuration !== null && (status.leader ?? 0) === 0;
  return isStuck && view.nowMs - runnableSinceMs(pod) >= STARTS_WITHIN_MS;
}

function reasonOf({ pod, status }: Instance): string {
  if (pod === null) return 'PodRefused';
  if (pod.unschedulable !== null) return 'Unschedulable';
  return pod.waitingReason ?? status?.reason ?? (pod.phase === 'Running' ? 'NotReady' : `Pod${pod.phase}`);
}
