/** Determines which pod template each StatefulSet should hold now, and which pods a restart would therefore change. */

import type { SetName } from '../api/names.ts';
import { startTimeouts } from './causes.ts';
import { type ClusterView, type Instance, instancesOf } from './cluster-view.ts';
import { hasCertificateError, isElectionStuck, isReadyButUnreachable, toleratesRestart } from './connectivity.ts';
import { isOnLostNode } from './lost-members.ts';
import { awaitsDisk } from './mount-failure.ts';
import { fileRestoreBlocker, lacksCapacity } from './pod-diagnosis.ts';
import { findProvenTemplate, needsTrials, runsNewTemplate } from './proven-template.ts';
import { readRollout } from './rollout-state.ts';
import { diagnoseStart, isOverdue } from './start-delay.ts';

/** Returns the template's hash. A StatefulSet holds the new template only until the pods of an attempt exist. */
export function chooseTemplate(view: ClusterView, set: SetName): string {
  const holdsNew =
    !needsTrials(view, set) || instancesOf(view, set).some((instance) => awaitsNewTemplate(view, instance));
  return holdsNew ? view.observed.templateHashes[set] : findProvenTemplate(view, set)!.hash;
}

/** Whether the current trial or repair still has to give this member a pod with the new template. */
export function awaitsNewTemplate(view: ClusterView, instance: Instance): boolean {
  if (runsNewTemplate(view, instance)) return false;
  const state = readRollout(view);
  switch (state.kind) {
    case 'Trial':
      return state.member === instance.name;
    case 'Repair':
      return state.members.includes(instance.name) && awaitsRepair(view, instance);
    default:
      return false;
  }
}

function awaitsRepair(view: ClusterView, instance: Instance): boolean {
  const { pod, status } = instance;
  // A pod on a lost node stays terminating, and must not keep the new template in the StatefulSet.
  const isBetweenPods = pod?.deletionDueMs !== null && !isOnLostNode(instance);
  if (isBetweenPods) return isNeeded(view, instance);
  // One edit replaces an expired certificate and mistypes the image. The first pod fails, so the others must stay.
  const mayServe = pod?.isReady === true || (status?.leader ?? 0) !== 0 || hasCertificateError(instance);
  if (mayServe && isNewTemplateInDoubt(view)) return false;
  return needsRepair(view, instance);
}

/** Whether a pod is starting or failing with the new template, and no other shows that the template works. */
function isNewTemplateInDoubt(view: ClusterView): boolean {
  const tried = view.instances.filter((one) => runsNewTemplate(view, one) && isNeeded(view, one));
  const works = tried.some(({ pod, status }) => pod!.isReady && status !== null);
  return !works && tried.some((one) => diagnoseStart(view, one) !== null);
}

/** Whether a member is down for a reason that the new template may remove. */
export function needsRepair(view: ClusterView, instance: Instance): boolean {
  const delay = isRepairable(view, instance) ? diagnoseStart(view, instance) : null;
  if (delay === null) return false;
  const { backoff, failedRepair } = readRollout(view).history;
  // The only voter still serves, and the new template has already failed or cost one outage.
  if (isRepairAnOutage(view, instance) && (backoff !== null || failedRepair?.wasOutage === true)) return false;
  // A restart cancels an image pull, which a template that has already failed does not justify.
  if (delay.kind === 'Loading' && backoff !== null) return isOverdue(view, instance);
  return isElectionStuck(view, instance) || delay.elapsedMs >= startTimeouts[delay.kind].repairMs;
}

function isRepairable(view: ClusterView, instance: Instance): boolean {
  const { name, pod, set, isOutdated, isHealthy, isOpening } = instance;
  if (isHealthy || isOpening || !needsTrials(view, set)) return false;
  if (pod !== null && !isOutdated) return false;
  // The member serves, and the operator may be unable to tell whether the others can spare it.
  if (isReadyButUnreachable(instance)) return false;
  // A scale-down or a replacement is about to delete the pod.
  if (!isNeeded(view, instance) || view.status.replacing?.name === name) return false;
  // No template fixes a disk, and a restart would abort a restore of its files.
  return !awaitsDisk(instance) && fileRestoreBlocker(view, instance) === null;
}

/** Whether one of at most two voters serves behind a certificate error. Only an edit repeats its repair. */
export function isRepairAnOutage(view: ClusterView, instance: Instance): boolean {
  const { pod, set } = instance;
  return set === 'Voters' && pod?.isReady === true && hasCertificateError(instance) && !toleratesRestart(view);
}

/** False for a pod that is about to be removed, and for an additional one that lacks capacity. */
export function isNeeded(view: ClusterView, { pod, volume, member, isWanted, warning }: Instance): boolean {
  if (view.configuration === null) return isWanted || (pod !== null && volume?.clusterId != null);
  const hasNoCapacity = pod === null ? warning?.cause === 'QuotaExceeded' : lacksCapacity(pod);
  return isWanted && !(member === null && hasNoCapacity && toleratesRestart(view));
}

/**
 * Whether a rollout updates the member. A surplus voter cannot leave before a missing one has joined. If that one lacks
 * capacity, only the rollout may make room for it.
 */
export function isInRollout(view: ClusterView, { isWanted, member }: Instance): boolean {
  if (isWanted) return true;
  const awaitsCapacity = (one: Instance): boolean =>
    one.isWanted && one.member === null && one.pod !== null && lacksCapacity(one.pod);
  return (
    member?.role === 'Voter' &&
    view.voters.length <= view.target.Voters &&
    instancesOf(view, 'Voters').some(awaitsCapacity)
  );
}

/** Whether the StatefulSet controller would create the next pod from the template that `chooseTemplate` returns. */
export function isSetInSync(view: ClusterView, set: SetName): boolean {
  const live = view.sets[set];
  return live?.isObserved === true && live.templateHash === chooseTemplate(view, set);
}

/** Whether a pod is outdated, and a restart would give it the new template, or at least the proven one. */
export function canBeUpdated(view: ClusterView, { isOutdated, set, pod }: Instance): boolean {
  if (!isOutdated || !isSetInSync(view, set)) return false;
  const hash = chooseTemplate(view, set);
  return hash === view.observed.templateHashes[set] || hash !== pod?.templateHash;
}
