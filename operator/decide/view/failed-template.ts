/** Computes `status.failedTemplate`, which outlasts the pod that showed the failure. */
import type { RaftClusterStatus } from '../../api/types.ts';
import { type ClusterView, type Instance, instanceNamed } from './cluster-view.ts';
import { hasCertificateError, isolationAdvice, toleratesRestart } from './connectivity.ts';
import { awaitsScheduler, whyUnresponsive } from './pod-diagnosis.ts';
import { currentRollout, findProvenTemplate } from './proven-template.ts';
import { diagnoseStart, isOverdue } from './start-delay.ts';

type FailedTemplate = NonNullable<RaftClusterStatus['failedTemplate']>;

/** The failure of the spec's template; undefined if none is known. */
export function failedTemplateOf(view: ClusterView): FailedTemplate | undefined {
  const rollout = currentRollout(view);
  if (rollout === null) return findHeldFailure(view);
  const { templateTest: test, templateHashes } = view.observed;
  if (rollout.testingSince !== undefined && test?.kind === 'Failing')
    return { hash: templateHashes.Voters, reason: test.reason, message: test.message };
  const subject = instanceNamed(view, rollout.trial?.member ?? '');
  if (subject !== null && failsToStart(view, subject)) return describeFailure(view, subject);
  return rollout.retryAt === undefined ? undefined : view.status.failedTemplate;
}

/** The failure of a template that every new pod gets, because there is none to fall back to. */
export function findHeldFailure(view: ClusterView): FailedTemplate | undefined {
  if (currentRollout(view) !== null) return undefined;
  const { instances, sets, status } = view;
  const { templateHashes } = view.observed;
  const hash = templateHashes.Voters;
  const known = status.failedTemplate;
  // The StatefulSet keeps the failed template until the operator has updated it.
  if (known !== undefined && known.hash !== hash && known.hash === sets.Voters?.templateHash) return known;
  const runs = instances.some(({ pod, set }) => pod?.isReady === true && pod.templateHash === templateHashes[set]);
  if (runs || findProvenTemplate(view, 'Voters')?.hash === hash) return undefined;
  const isRollingOut = instances.some(({ pod, set }) => pod !== null && pod.templateHash !== templateHashes[set]);
  const failing = isRollingOut ? instances.find((instance) => failsToStart(view, instance)) : undefined;
  if (failing !== undefined) return describeFailure(view, failing);
  return known?.hash === hash ? known : undefined;
}

export function describeFailure({ observed }: ClusterView, instance: Instance): FailedTemplate {
  return { hash: observed.templateHashes.Voters, reason: reasonOf(instance), message: explainFailure(instance) };
}

export function failedTemplateAdvice(view: ClusterView, { message }: Pick<FailedTemplate, 'message'>): string {
  const retryAt = toleratesRestart(view) ? currentRollout(view)?.retryAt : undefined;
  const retry = retryAt === undefined ? 'change spec.restartedAt to try it again' : `wait for the retry at ${retryAt}`;
  return `the pod template has failed (${message}): revert or fix the spec, or ${retry}`;
}

function failsToStart(view: ClusterView, instance: Instance): boolean {
  const { pod, set } = instance;
  if ((pod ?? view.sets[set])?.templateHash !== view.observed.templateHashes[set]) return false;
  return diagnoseStart(view, instance)?.kind === 'Error' || isOverdue(view, instance);
}

function explainFailure(instance: Instance): string {
  const { name, pod, status } = instance;
  if (awaitsScheduler(instance)) return `no scheduler handles pod ${name}; check spec.scheduling.schedulerName`;
  if (status === null || pod?.containerProblem !== undefined)
    return whyUnresponsive({ ...instance, error: hasCertificateError(instance) ? instance.error : null });
  if (status.reason === 'NewerFormat') return `the image of ${name} is too old for its data`;
  if (status.state === 'Parked') return `${name} is parked as ${status.reason}`;
  return (status.leader ?? 0) === 0 ? isolationAdvice(instance) : `${name} does not become ready`;
}

function reasonOf({ pod, status }: Instance): string {
  if (pod === null) return 'PodRefused';
  if (pod.unschedulable !== null) return 'Unschedulable';
  return pod.waitingReason ?? status?.reason ?? (pod.phase === 'Running' ? 'NotReady' : `Pod${pod.phase}`);
}
