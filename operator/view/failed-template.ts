/** Computes `status.failedTemplate`, which outlasts the pod that showed the failure. */

import type { RaftClusterStatus } from '../api/types.ts';
import { findHomeNode } from '../observe/types.ts';
import { type ClusterView, type Instance, instanceNamed, isoTime } from './cluster-view.ts';
import { hasCertificateError, isolationAdvice, toleratesRestart } from './connectivity.ts';
import { diagnose } from './diagnosis.ts';
import { invalidSettingsAdvice } from './invalid-settings.ts';
import { awaitsScheduler, whyUnresponsive } from './pod-diagnosis.ts';
import { findProvenTemplate, runsProvenTemplate } from './proven-template.ts';
import { readRollout } from './rollout-state.ts';
import { diagnoseStart, isOverdue } from './start-delay.ts';
import { templateFailureReason } from './status-reasons.ts';
import { readTestResult } from './template-test-result.ts';
import { dataFormatOf } from './upgrade-path.ts';

type FailedTemplate = NonNullable<RaftClusterStatus['failedTemplate']>;

/** The failure of the new template; undefined if none is known. */
export function failedTemplateOf(view: ClusterView): FailedTemplate | undefined {
  const state = readRollout(view);
  if (state.kind === 'Idle') return findDirectFailure(view);
  const { templateHashes } = view.observed;
  if (state.kind === 'Invalid') return { hash: templateHashes.Voters, reason: 'InvalidSettings', message: state.error };
  const test = readTestResult(view, state.history.testingSinceMs);
  if (state.history.testingSinceMs !== null && test?.kind === 'Failing')
    return { hash: templateHashes.Voters, reason: test.reason, message: test.message };
  // The user sees a trial's error at once, although the trial continues until its timeout.
  const subject = state.kind === 'Trial' ? instanceNamed(view, state.member) : null;
  if (subject !== null && failsToStart(view, subject)) return describeFailure(view, subject);
  return state.history.backoff === null ? undefined : view.status.failedTemplate;
}

/** Whether the pod has the proven template, and there is no new one that might still help. */
export function isTemplateRuledOut(view: ClusterView, instance: Instance): boolean {
  if (!runsProvenTemplate(view, instance)) return false;
  const hasNewTemplate = instance.pod?.templateHash !== view.observed.templateHashes[instance.set];
  const { kind, history } = readRollout(view);
  return !hasNewTemplate || kind === 'Invalid' || history.failedRepair !== null;
}

/** The failure of a new template that the StatefulSets got directly, so that every restarted pod would fail too. */
export function findDirectFailure(view: ClusterView): FailedTemplate | undefined {
  if (readRollout(view).kind !== 'Idle') return undefined;
  const { instances, sets, status } = view;
  const { templateHashes } = view.observed;
  const hash = templateHashes.Voters;
  const known = status.failedTemplate;
  // The StatefulSet keeps the failed template until the operator has updated it.
  if (known !== undefined && known.hash !== hash && known.hash === sets.Voters?.templateHash) return known;
  const runs = instances.some(({ pod, set }) => pod?.isReady === true && pod.templateHash === templateHashes[set]);
  if (runs || findProvenTemplate(view, 'Voters')?.hash === hash) return undefined;
  const isRollingOut = instances.some(({ pod, set }) => pod !== null && pod.templateHash !== templateHashes[set]);
  // No template would start on a node that is down.
  const testable = instances.filter((instance) => findHomeNode(instance)?.isReady !== false);
  const failing = isRollingOut ? testable.find((instance) => failsToStart(view, instance)) : undefined;
  if (failing !== undefined) return describeFailure(view, failing);
  return known?.hash === hash ? known : undefined;
}

export function describeFailure(view: ClusterView, instance: Instance): FailedTemplate {
  return {
    hash: view.observed.templateHashes.Voters,
    reason: templateFailureReason(instance),
    message: explainFailure(view, instance),
  };
}

/** Whether the image cannot read the data. A cluster never returns to an older format, so no retry can pass. */
export function lacksDataFormat(failure: Pick<FailedTemplate, 'reason'> | undefined): boolean {
  return failure?.reason === 'NewerFormat';
}

export function failedTemplateAdvice(view: ClusterView, failure: Pick<FailedTemplate, 'reason' | 'message'>): string {
  const state = readRollout(view);
  if (state.kind === 'Invalid') return invalidSettingsAdvice(state.error);
  const subject = `the pod template has failed (${failure.message})`;
  if (lacksDataFormat(failure)) return `${subject}: revert spec.image, or set it to a newer image`;
  const { backoff } = state.history;
  const retry =
    backoff !== null && toleratesRestart(view)
      ? `wait for the retry at ${isoTime(backoff.nextTrialAtMs)}`
      : 'change spec.restartedAt to try it again';
  return `${subject}: revert or fix the spec, or ${retry}`;
}

function failsToStart(view: ClusterView, instance: Instance): boolean {
  const { pod, set } = instance;
  if ((pod ?? view.sets[set])?.templateHash !== view.observed.templateHashes[set]) return false;
  return diagnoseStart(view, instance)?.kind === 'Error' || isOverdue(view, instance);
}

function explainFailure(view: ClusterView, instance: Instance): string {
  const { name, pod, status } = instance;
  if (awaitsScheduler(instance)) return `no scheduler handles pod ${name}; check spec.scheduling.schedulerName`;
  if (status === null || pod?.containerProblem !== undefined)
    return whyUnresponsive({ ...instance, error: hasCertificateError(instance) ? instance.error : null });
  if (diagnose(view, instance).cause === 'ImageTooOld') return explainOldImage(view, name, status.format);
  if (status.state === 'Parked') return `${name} is parked as ${status.reason}`;
  return (status.leader ?? 0) === 0 ? isolationAdvice(instance) : `${name} does not become ready`;
}

function explainOldImage(view: ClusterView, name: string, supported: number): string {
  const format = dataFormatOf(view) ?? 0;
  // A parked member does not report the cluster's format, and the status may have lost it.
  const needed = format > supported ? `format ${format}` : 'a newer one';
  return `the image of ${name} supports data formats up to ${supported}, but the data has ${needed}`;
}
