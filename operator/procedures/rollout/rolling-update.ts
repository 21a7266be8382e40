/**
 * Updates outdated pods one at a time. Each member must catch up and stay ready for `minReadySeconds` before the next
 * one restarts. Stuck pods go first, then non-voters, followers from the highest ordinal down, and finally the leader
 * after a leadership transfer. Ready voters are evicted through the Eviction API, so that the API server arbitrates
 * between rollouts and drains. Until the template is proven, each restart is a trial (trial.ts).
 */

import { listed } from '../../api/sentence.ts';
import { startTimeouts } from '../../view/causes.ts';
import {
  type ClusterView,
  type ConfiguredView,
  endOfMembers,
  type Instance,
  instanceNamed,
} from '../../view/cluster-view.ts';
import { isIsolated } from '../../view/connectivity.ts';
import { failedTemplateAdvice, failedTemplateOf } from '../../view/failed-template.ts';
import { canBeUpdated, isInRollout } from '../../view/held-template.ts';
import { findInvalidSettings, invalidSettingsAdvice } from '../../view/invalid-settings.ts';
import { deletedClaimAdvice, losesDataWithPod } from '../../view/last-copy.ts';
import { lacksCapacity, problemOf, whyUnresponsive } from '../../view/pod-diagnosis.ts';
import { findProvenTemplate, needsTrials, remainingReadyMs } from '../../view/proven-template.ts';
import { type BetweenAttempts, readRollout, type StateOf } from '../../view/rollout-state.ts';
import { isReceivingSnapshot, snapshotSeenMs } from '../../view/snapshot-transfer.ts';
import { isOverdue } from '../../view/start-delay.ts';
import { otherVersion } from '../../view/upgrade-path.ts';
import { usableSize } from '../identity/foreign-volumes.ts';
import { consequence, externalBlocker, firstOf, note, type Outcome, type Rule, SOON_MS, skip } from '../rule.ts';
import { isResizeStuck, mustRestartToJoin } from './offline-resize.ts';
import { isRetryDue, prepareTrial } from './prepare-trial.ts';
import { restart } from './restart.ts';

const OUTDATED = 'the pod template is outdated';
const RESIZED = 'the volume was expanded, and resizing its file system requires a restart';

export const rollingUpdate: Rule<ConfiguredView> = (view) => {
  const state = readRollout(view);
  switch (state.kind) {
    case 'Repair':
      return skip;
    case 'Trial':
      return restartSubject(view, state);
    case 'Backoff': {
      const failed = isRetryDue(view, state.history) ? undefined : failedTemplateOf(view);
      return failed === undefined ? advance(view, state) : withholdTrials(view, failedTemplateAdvice(view, failed));
    }
    case 'Invalid':
      return withholdTrials(view, invalidSettingsAdvice(state.error));
    case 'Idle': {
      // The StatefulSets hold the new template, so a restarted member would not return.
      const error = findInvalidSettings(view);
      return error === null ? advance(view, state) : note(invalidSettingsAdvice(error));
    }
    case 'Pending':
    case 'Testing':
      return advance(view, state);
  }
};

function restartSubject(view: ClusterView, { member }: StateOf<'Trial'>): Outcome {
  const subject = instanceNamed(view, member);
  if (subject?.isOutdated !== true) return skip;
  return canBeUpdated(view, subject)
    ? restart(view, subject, OUTDATED)
    : consequence('the rollout is waiting for the update of the StatefulSet');
}

function advance(view: ClusterView, state: StateOf<'Idle'> | BetweenAttempts): Outcome {
  const outdated = view.instances.filter(
    (instance) => isInRollout(view, instance) && (needsTrial(view, instance) || needsRestart(view, instance)),
  );
  if (outdated.length > 0) {
    return restartNext(view, outdated, (next) =>
      state.kind !== 'Idle' && needsTrial(view, next)
        ? restart(view, next, OUTDATED, prepareTrial(view, state, next))
        : restartWithoutTrial(view, next),
    );
  }
  const [mismatch] = view.instances.flatMap((instance) => otherVersion(view, instance) ?? []);
  if (mismatch !== undefined) return externalBlocker(mismatch);
  if (state.kind === 'Idle') return skip;
  return consequence('the rollout is waiting until all members are healthy with the new pod template');
}

/** No trial starts, but a member may still need a restart with the proven template, as for a volume expansion. */
function withholdTrials(view: ClusterView, why: string): Outcome {
  const outdated = view.instances
    .filter((instance) => isInRollout(view, instance) && needsRestart(view, instance))
    // The template has failed on a read replica, and the voters' StatefulSet holds it for lack of a proven one.
    .filter(({ set }) => findProvenTemplate(view, set) !== null);
  if (outdated.length === 0) return note(why);
  return restartNext(view, outdated, (next) => restartWithoutTrial(view, next));
}

/** Selects the next of the outdated pods, and restarts it once all members have settled. */
function restartNext(
  view: ClusterView,
  outdated: readonly Instance[],
  restartMember: (next: Instance) => Outcome,
): Outcome {
  if (view.spec.updateStrategy.type === 'Manual') return externalBlocker(manualUpdateAdvice(view, outdated));
  // During a scale-down, only pods that the scale-down may be waiting for restart.
  const isScalingDown = view.instances.some((one) => one.member !== null && !isInRollout(view, one));
  const eligible = outdated.filter(
    (one) => !isScalingDown || one.member === null || (!one.isHealthy && isStuck(view, one)),
  );
  const next = chooseNext(view, eligible);
  if (next === undefined) return consequence('the rollout is waiting for the scale-down to finish');
  // A stuck pod never settles, so waiting for it would keep a corrected spec from repairing it.
  const awaited = view.instances.filter((one) => isInRollout(view, one) && !isStuck(view, one));
  const unsettled = firstOf(awaited.map((instance) => awaitSettled(view, instance)));
  return unsettled.kind === 'Skip' ? restartMember(next) : unsettled;
}

/** Names one pod, because deleting a pod bypasses the disruption budget, and several users may follow the advice. */
function manualUpdateAdvice(view: ClusterView, outdated: readonly Instance[]): string {
  const task = `spec.updateStrategy.type is Manual, so update ${listed(outdated.map(({ name }) => name))} yourself`;
  // The other steps wait for these members, which may need the new template to become healthy.
  const down = outdated.filter(
    (one) => !one.isHealthy && !one.pod?.isReady && !isReceivingSnapshot(view, one) && !losesDataWithPod(one),
  );
  const move = deletedClaimAdvice(view);
  if (move !== null && down.length === 0) return `${task}, but first, ${move}`;
  const { name, isHealthy, volume } = chooseNext(view, down.length > 0 ? down : outdated)!;
  const { metadata } = view.cluster;
  // An unhealthy member may still vote, for example if only the operator cannot reach it.
  const condition = isHealthy ? 'all members are healthy' : 'the other voters are a healthy quorum';
  const deletion = `once ${condition}, delete pod ${name}`;
  const advice = `${task}, one pod at a time: ${deletion}, and wait until the new pod is Ready before you delete another`;
  if (volume?.disk.kind === 'OnNetwork') return advice;
  const command = `kubectl quorate replace ${metadata.name} ${name} -n ${metadata.namespace}`;
  return `${advice}; if the pod must leave the node of a local disk, instead run: ${command}`;
}

/** The pod among these that a rollout restarts first. */
export function chooseNext(view: ClusterView, outdated: readonly Instance[]): Instance | undefined {
  return outdated.toSorted((a, b) => rank(view, a) - rank(view, b) || b.ordinal - a.ordinal)[0];
}

function restartWithoutTrial(view: ClusterView, instance: Instance): Outcome {
  return restart(view, instance, canBeUpdated(view, instance) ? OUTDATED : RESIZED);
}

function needsTrial(view: ClusterView, { isOutdated, isHealthy, set }: Instance): boolean {
  return isOutdated && isHealthy && needsTrials(view, set);
}

/** Whether the pod needs a restart with the template that its StatefulSet holds outside of trials. */
function needsRestart(view: ClusterView, instance: Instance): boolean {
  const { pod, set } = instance;
  if (pod === null || pod.deletionDueMs !== null) return false;
  if (canBeUpdated(view, instance) && (!needsTrials(view, set) || isStuck(view, instance))) return true;
  return isResizeStuck(view, instance);
}

/** Waits until this member has been healthy long enough for the rollout to proceed. */
function awaitSettled(view: ClusterView, instance: Instance): Outcome {
  const { pod, name, isHealthy, member, status } = instance;
  const { minReadySeconds } = view.spec.updateStrategy;
  if (member === null && cannotJoinYet(view, instance)) return skip;
  if (isIsolatedLearner(view, instance)) return skip;
  if (pod === null && instance.warning !== null)
    return isRefusedNewVolume(view, instance) ? skip : note(whyUnresponsive(instance));
  if (pod === null || pod.deletionDueMs !== null) return note(`the rollout is waiting for pod ${name}`, SOON_MS);
  const problem = problemOf(pod);
  if (problem !== null) return note(problem);
  // Do not wait for a pod that is outside the Raft configuration and parked (not participating). It has no vote, and
  // another rule adds or wipes it.
  if (member === null && status?.state === 'Parked') return skip;
  if (instance.differs) return note(`the rollout is waiting until the data of ${name} matches the majority's`, null);
  if (!isHealthy) return note(`the rollout is waiting until ${name} is healthy and has caught up`, SOON_MS);
  if (!pod.isReady) return note(`the rollout is waiting until pod ${name} is ready`, SOON_MS);
  const remainingMs = remainingReadyMs(view, instance);
  if (remainingMs > 0)
    return note(`the rollout is waiting until ${name} has been ready for ${minReadySeconds} s`, remainingMs);
  const mismatch = otherVersion(view, instance);
  return mismatch === null ? skip : externalBlocker(`the rollout is stopped: ${mismatch}`);
}

/** Whether the pod of a future member is held up by something that a restart of the members does not make worse. */
function cannotJoinYet(view: ClusterView, instance: Instance): boolean {
  const { pod, set, ordinal, isOutdated } = instance;
  if (ordinal >= usableSize(view, set)) return true;
  if (pod === null && followsRefusedPod(view, instance)) return true;
  // Without trials, a restarted member that fails like this pod could not return.
  if (readRollout(view).kind === 'Idle') return false;
  // One edit adds members and lowers their requests. The additional pod fits only after the rollout.
  const isUnrelated = pod === null || isOutdated || lacksCapacity(pod);
  return isUnrelated && isOverdue(view, instance);
}

/** A learner has no vote, and may be waiting for the voters to get a valid peer certificate. */
function isIsolatedLearner(view: ClusterView, instance: Instance): boolean {
  return instance.member?.role === 'Learner' && readRollout(view).kind !== 'Idle' && isIsolated(view, instance);
}

/**
 * Whether a pod is missing because the API server rejects the claim of a new member. This does not block the rollout:
 * existing members already have claims, and the StatefulSet controller recreates their pods first because they have
 * lower ordinals. A rejection of the pod itself does block the rollout, because a restarted pod may be rejected too.
 */
function isRefusedNewVolume(view: ClusterView, { set, ordinal, volume }: Instance): boolean {
  return volume === null && ordinal >= endOfMembers(view, set);
}

/** After a rejection, the StatefulSet controller may not try the higher ordinals, so they get no warning of their own. */
function followsRefusedPod({ instances }: ClusterView, { set, ordinal }: Instance): boolean {
  return instances.some((one) => one.set === set && one.ordinal < ordinal && one.pod === null && one.warning !== null);
}

/**
 * Whether an outdated pod stays unready although its member runs: a sidecar fails, or the member cannot keep up with
 * the leader. `replaceBrokenPods` handles members that do not run.
 */
function isStuck(view: ClusterView, instance: Instance): boolean {
  const { pod, status, isHealthy, differs } = instance;
  if (pod === null || pod.isReady || !instance.isOutdated || isReceivingSnapshot(view, instance)) return false;
  if ((status?.state !== 'Member' && !isIsolated(view, instance)) || differs) return false;
  const unreadyMs = view.nowMs - Math.max(pod.readyChangedMs ?? pod.createdMs, snapshotSeenMs(view, instance));
  return pod.containerProblem !== undefined || (!isHealthy && unreadyMs >= startTimeouts.Busy.repairMs);
}

function rank(view: ClusterView, instance: Instance): number {
  const isLeader = view.leader?.name === instance.name;
  if (mustRestartToJoin(view, instance)) return -4;
  if (isStuck(view, instance)) return !instance.isHealthy ? -3 : isLeader ? -1 : -2;
  if (instance.member?.role !== 'Voter') return 0;
  return isLeader ? 2 : 1;
}
