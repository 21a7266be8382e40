/** Determines which pod template each StatefulSet should hold now, and which pods a restart would therefore change. */
import type { SetName } from '../../api/names.ts';
import { type ClusterView, type Instance, instancesOf } from './cluster-view.ts';
import { hasCertificateError, isCutOff, toleratesRestart } from './connectivity.ts';
import { isOnLostNode } from './lost-members.ts';
import { findDiskFailure } from './mount-failure.ts';
import { fileRestoreBlocker, lacksCapacity } from './pod-diagnosis.ts';
import { currentRollout, findFallback, runsCandidate } from './proven-template.ts';
import { diagnoseStart, isOverdue } from './start-delay.ts';

/** The shortest healing timeout, so that the spec's template is tried before a volume is given up. */
const REPAIR_ERROR_AFTER_MS = 10_000;
/** How long an outdated member may take to become healthy without a restart. */
export const RECOVERY_TIMEOUT_MS = 60_000;

/** Returns the template's hash. An unproven template is held only until the pods of its trial exist. */
export function chooseTemplate(view: ClusterView, set: SetName): string {
  const fallback = findFallback(view, set);
  const isProvenHeld = fallback !== null && !instancesOf(view, set).some((one) => awaitsTrialPod(view, one));
  return isProvenHeld ? fallback : view.observed.templateHashes[set];
}

export function awaitsTrialPod(view: ClusterView, instance: Instance): boolean {
  const trial = currentRollout(view)?.trial;
  if (trial === undefined || runsCandidate(view, instance)) return false;
  if (trial.member !== undefined) return trial.member === instance.name;
  if (trial.repairing?.includes(instance.name) !== true) return false;
  const isBetweenPods = instance.pod?.deletionDueMs !== null && !isOnLostNode(instance);
  if (isBetweenPods) return isNeeded(view, instance);
  const mayServe =
    instance.pod?.isReady === true || (instance.status?.leader ?? 0) !== 0 || hasCertificateError(instance);
  return needsRepair(view, instance) && !(mayServe && isCandidateInDoubt(view));
}

/** Whether a pod is starting or failing with the unproven template, and no other shows that the template works. */
function isCandidateInDoubt(view: ClusterView): boolean {
  const tried = view.instances.filter((one) => runsCandidate(view, one) && isNeeded(view, one));
  const works = tried.some(({ pod, status }) => pod!.isReady && status !== null);
  return !works && tried.some((one) => diagnoseStart(view, one) !== null);
}

/** Whether a member is down for a reason that the spec's template may remove. */
export function needsRepair(view: ClusterView, instance: Instance): boolean {
  const { name, pod, set, isOutdated, isHealthy, isOpening } = instance;
  if (isHealthy || isOpening || (pod !== null && !isOutdated) || findFallback(view, set) === null) return false;
  if (!isNeeded(view, instance) || view.status.replacing?.name === name) return false;
  if (findDiskFailure(instance) !== null || fileRestoreBlocker(view, instance) !== null) return false;
  const delay = diagnoseStart(view, instance);
  if (delay === null || (pod?.isReady === true && !hasCertificateError(instance))) return false;
  const { retryAt, failedRepair } = currentRollout(view) ?? {};
  if ((retryAt !== undefined || failedRepair?.wasOutage === true) && isRepairAnOutage(view, instance)) return false;
  // A restart cancels an image pull, which a template that has already failed does not justify.
  if (delay.kind === 'Loading' && retryAt !== undefined) return isOverdue(view, instance);
  const timeoutMs = delay.kind === 'Error' ? REPAIR_ERROR_AFTER_MS : RECOVERY_TIMEOUT_MS;
  return isCutOff(view, instance) || delay.elapsedMs >= timeoutMs;
}

/** Whether one of at most two voters serves behind a certificate error. Only an edit repeats its repair. */
export function isRepairAnOutage(view: ClusterView, instance: Instance): boolean {
  const { pod, set } = instance;
  return set === 'Voters' && pod?.isReady === true && hasCertificateError(instance) && !toleratesRestart(view);
}

/** False for a pod that is about to be removed, and for an additional one that lacks capacity. */
export function isNeeded(view: ClusterView, { pod, volume, member, isWanted, warning }: Instance): boolean {
  if (view.configuration === null) return isWanted || (pod !== null && volume?.clusterId != null);
  const hasNoCapacity = pod === null ? /exceeded quota/.test(warning ?? '') : lacksCapacity(pod);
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

/** Whether the StatefulSet controller would create the next pod from the chosen template. */
export function holdsChosenTemplate(view: ClusterView, set: SetName): boolean {
  const live = view.sets[set];
  return live?.isObserved === true && live.templateHash === chooseTemplate(view, set);
}

/** Whether a pod is outdated, and a restart would give it the spec's template, or at least the proven one. */
export function canBeUpdated(view: ClusterView, { isOutdated, set, pod }: Instance): boolean {
  if (!isOutdated || !holdsChosenTemplate(view, set)) return false;
  const hash = chooseTemplate(view, set);
  return hash === view.observed.templateHashes[set] || hash !== pod?.templateHash;
}
