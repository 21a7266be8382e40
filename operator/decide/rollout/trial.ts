/**
 * Judges the trials of an unproven pod template, and returns the members that fail with it to the proven one.
 *
 * - A member's trial restarts one healthy member. `rollingUpdate` begins it. Its failure counts against the template.
 * - A repair gives the template to the members that are already down. Its failure says nothing about the template.
 */

import { isImagePullFailure } from '../../api/image-pull.ts';
import type { Rollout } from '../../api/status.ts';
import { consequence, firstOf, note, type Outcome, type Rule, record, SOON_MS, skip } from '../rule.ts';
import { type ClusterView, type Instance, instanceNamed, isoTime } from '../view/cluster-view.ts';
import { hasCertificateError, presumeVoters, toleratesRestart } from '../view/connectivity.ts';
import { describeFailure, failedTemplateAdvice } from '../view/failed-template.ts';
import {
  awaitsTrialPod,
  holdsChosenTemplate,
  isInRollout,
  isNeeded,
  isRepairAnOutage,
  needsRepair,
} from '../view/held-template.ts';
import { isOnLostNode, runnableSinceMs } from '../view/lost-members.ts';
import { findDiskFailure } from '../view/mount-failure.ts';
import { currentRollout, findFallback, isServing, remainingReadyMs, runsCandidate } from '../view/proven-template.ts';
import { diagnoseStart, isOverdue } from '../view/start-delay.ts';
import { restart } from './restart.ts';

const FIRST_RETRY_MS = 60_000;
/** How long a pod without an error may take to start while another voter is down. */
const URGENT_START_MS = 30_000;
/** A cluster that does not retry gives the kubelet this long to overcome a mount failure. */
const ONLY_MOUNT_ATTEMPT_MS = 30_000;
/** A repair is given up if it has created no pod for this long, and none is starting. */
const IDLE_REPAIR_MS = 180_000;

export const judgeTrial: Rule = (view) => {
  const rollout = currentRollout(view);
  if (rollout === null) return skip;
  const { trial } = rollout;
  const step = view.status.quorumRecovery?.step ?? 'Done';
  const isStopping = view.spec.replicas === 0 || (step !== 'Offered' && step !== 'Done');
  if (trial?.member !== undefined) return judgeMember(view, rollout, trial.member, isStopping);
  if (trial !== undefined)
    return isStopping
      ? interrupt(view, rollout, 'the members are stopping')
      : (extendRepair(view, rollout, trial.repairing ?? []) ?? judgeRepair(view, rollout, Date.parse(trial.since)));
  const witness = view.instances.find((one) => showsTemplateFailure(view, rollout, one));
  if (witness !== undefined && rollout.retryAt === undefined) return fail(view, rollout, witness);
  return isStopping ? skip : firstOf([restoreMembers(view), beginRepair(view, rollout)]);
};

function judgeMember(view: ClusterView, rollout: Rollout, name: string, isStopping: boolean): Outcome {
  const subject = instanceNamed(view, name);
  if (subject === null) return interrupt(view, rollout, `${name} was removed`);
  const hasPod = runsCandidate(view, subject);
  if (
    findFallback(view, subject.set) === null ||
    (hasPod && isServing(subject) && remainingReadyMs(view, subject) === 0)
  ) {
    const { trial: _, retryAt: __, failedRepair: ___, ...passed } = rollout;
    return record({ rollout: passed }, 'Normal', 'TrialPassed', `${name} is healthy with the new pod template`, name);
  }
  const isOutage = hasPod && subject.set === 'Voters' && !toleratesRestart(view);
  if (isOutage && findDiskFailure(subject) === 'Mount' && !isOnLostNode(subject)) {
    // Telling a bad disk from a bad template would require a second outage.
    if (view.nowMs - runnableSinceMs(subject.pod!) >= ONLY_MOUNT_ATTEMPT_MS) return fail(view, rollout, subject);
  } else if (hasOwnFault(view, subject)) {
    // A template can break a mount or damage data too, so only the first such fault passes as a coincidence.
    if (hasPod && rollout.failures !== undefined) return fail(view, rollout, subject);
    const counted = hasPod ? { ...rollout, failures: 1 } : rollout;
    return interrupt(view, counted, `the node or the volume of ${name} has failed`);
  }
  const isTried = hasPod || subject.pod === null;
  const delay = isTried ? diagnoseStart(view, subject) : null;
  const down = findOtherVoterDown(view, subject);
  const obstacle =
    isStopping || !isInRollout(view, subject) ? `${name} is stopping` : down && `${down.name} is unavailable`;
  if (isTried && (isOverdue(view, subject, rollout.failures) || (obstacle !== undefined && delay?.kind === 'Error')))
    return fail(view, rollout, subject);
  if (obstacle !== undefined) return interrupt(view, rollout, obstacle);
  if (subject.isOutdated) return subject.isHealthy ? skip : interrupt(view, rollout, `${name} is not healthy`);
  const progress = `the rollout is waiting until ${name} has been ready for ${view.spec.updateStrategy.minReadySeconds} s`;
  return note(delay?.kind === 'Error' ? describeFailure(view, subject).message : progress, SOON_MS);
}

function hasOwnFault(view: ClusterView, instance: Instance): boolean {
  const { status, member, differs } = instance;
  const hasLostData = status?.state === 'Parked' && status.reason !== 'NewerFormat';
  const isRemoved = view.configuration !== null && member === null;
  return hasLostData || isRemoved || differs || isOnLostNode(instance) || findDiskFailure(instance) === 'Mount';
}

function findOtherVoterDown(view: ClusterView, subject: Instance): Instance | undefined {
  return presumeVoters(view).find((voter) => voter !== subject && voter.status?.state !== 'Member');
}

function interrupt({ cluster }: ClusterView, { trial: _, ...rollout }: Rollout, why: string): Outcome {
  const message = `Interrupted the trial of the new pod template: ${why}`;
  return record({ rollout }, 'Normal', 'TrialInterrupted', message, cluster.metadata.name);
}

function fail(view: ClusterView, { trial: _, ...rest }: Rollout, instance: Instance): Outcome {
  const failedTemplate = describeFailure(view, instance);
  const rollout = countFailure(view, rest);
  const message = `The new pod template has failed on ${instance.name}: ${failedTemplate.message}`;
  return record({ rollout, failedTemplate }, 'Warning', 'TrialFailed', message, instance.name);
}

function countFailure({ nowMs }: ClusterView, { failures = 0, ...rest }: Rollout): Rollout {
  return { ...rest, failures: failures + 1, retryAt: isoTime(nowMs + retryDelayMs(failures)) };
}

function retryDelayMs(earlierFailures: number): number {
  return FIRST_RETRY_MS * 2 ** Math.min(earlierFailures, 6);
}

/** Also covers members that fail after their trial, and pods that Kubernetes created during the trial of another. */
function restoreMembers(view: ClusterView): Outcome {
  return firstOf(
    view.instances.map((instance) => {
      const delay = runsCandidate(view, instance) ? diagnoseStart(view, instance) : null;
      if (delay === null) return skip;
      const isUrgent =
        findOtherVoterDown(view, instance) !== undefined &&
        !instance.isOpening &&
        (delay.kind === 'Error' || delay.elapsedMs >= URGENT_START_MS);
      const hasBadDisk = findDiskFailure(instance) === 'Mount';
      if (!(isUrgent || hasBadDisk || isOverdue(view, instance)) || !holdsChosenTemplate(view, instance.set))
        return skip;
      return restart(view, instance, 'the member returns to the proven pod template');
    }),
  );
}

/** A missing image fails everywhere. Other errors count only for a member that was not down before. */
function showsTemplateFailure(view: ClusterView, { failedRepair }: Rollout, instance: Instance): boolean {
  const { pod, volume, isOutdated } = instance;
  if (pod === null || pod.deletionDueMs !== null || isOutdated) return false;
  if (isImagePullFailure(pod.waitingReason ?? '')) return true;
  if (failedRepair !== undefined || volume?.clusterId == null || findDiskFailure(instance) !== null) return false;
  return (
    runsCandidate(view, instance) && (diagnoseStart(view, instance)?.kind === 'Error' || isOverdue(view, instance))
  );
}

function beginRepair(view: ClusterView, rollout: Rollout): Outcome {
  const { failedRepair, retryAt, testingSince } = rollout;
  // Resuming with the proven template would only cost another restart, unless the spec's template is in doubt.
  const isResuming =
    view.status.hibernation !== undefined &&
    (failedRepair ?? retryAt ?? testingSince) === undefined &&
    view.sets.Voters?.replicas === 0;
  const names = view.instances.flatMap((one) =>
    (isResuming && one.isWanted) || needsRepair(view, one) ? [one.name] : [],
  );
  if (names.length === 0) {
    const awaitsEdit = failedRepair?.wasOutage === true && view.instances.some((one) => isRepairAnOutage(view, one));
    return awaitsEdit ? note(failedTemplateAdvice(view, failedRepair)) : skip;
  }
  const isAhead = (time: string | undefined): boolean => time !== undefined && Date.parse(time) > view.nowMs;
  // Another attempt would withdraw an offered recovery while the user considers it.
  if (failedRepair !== undefined && (isAhead(failedRepair.retryAt) || view.status.quorumRecovery?.step === 'Offered'))
    return consequence(`the new pod template did not repair ${names.join(', ')}: ${failedRepair.message}`);
  return isAhead(retryAt) ? skip : recordRepair(view, rollout, names);
}

/** Null unless further members have come to need the repair. */
function extendRepair(view: ClusterView, rollout: Rollout, repairing: readonly string[]): Outcome | null {
  const added = view.instances.filter((one) => !repairing.includes(one.name) && needsRepair(view, one));
  return added.length === 0 ? null : recordRepair(view, rollout, [...repairing, ...added.map(({ name }) => name)]);
}

/** The status lists the members, because a missing pod does not show whether its member was healthy. */
function recordRepair(view: ClusterView, rollout: Rollout, repairing: string[]): Outcome {
  const isOutage = rollout.trial?.isOutage ?? view.instances.some((one) => isRepairAnOutage(view, one));
  const trial = { repairing, since: isoTime(view.nowMs), ...(isOutage && { isOutage }) };
  const names = repairing.join(', ');
  return record(
    { rollout: { ...rollout, trial } },
    'Normal',
    'RepairStarted',
    `Trying the new pod template on the members that are down: ${names}`,
    names,
  );
}

function judgeRepair(view: ClusterView, { trial, failedRepair, ...rollout }: Rollout, sinceMs: number): Outcome {
  const { instances, configuration, nowMs, spec } = view;
  const { name } = view.cluster.metadata;
  const failures = failedRepair?.failures ?? 0;
  const tried = instances.filter((one) => isNeeded(view, one) && (one.pod === null || runsCandidate(view, one)));
  const delayed = tried.filter((one) => diagnoseStart(view, one) !== null);
  const untried = instances.filter((one) => awaitsTrialPod(view, one) && !delayed.includes(one));
  if (configuration !== null && delayed.length + untried.length === 0)
    return record(
      { rollout },
      'Normal',
      'RepairFinished',
      'No member needs the new pod template as a repair anymore',
      name,
    );
  const isIdle = nowMs - Math.max(sinceMs, ...tried.map(({ pod }) => pod?.createdMs ?? 0)) >= IDLE_REPAIR_MS;
  const isStarting = delayed.some((one) => !isOverdue(view, one, failures));
  if (isStarting || (!isIdle && (untried.length > 0 || delayed.length === 0)))
    return { ...consequence('the unavailable members are trying the new pod template'), requeueAfterMs: SOON_MS };
  const message = delayed[0] === undefined ? 'too few voters are healthy' : describeFailure(view, delayed[0]).message;
  // Every new pod restarts the healing timer, which must be able to expire between two repairs.
  const healingMs = configuration === null && failures < 2 ? 0 : 2000 * spec.healing.notReadyAfterSeconds;
  const wasOutage = trial?.isOutage ?? failedRepair?.wasOutage;
  const failure = {
    failures: failures + 1,
    retryAt: isoTime(nowMs + retryDelayMs(failures) + healingMs),
    message,
    ...(wasOutage && { wasOutage }),
  };
  // Behind a certificate error, a repair stops serving members, so it continues the delays of the failed trials.
  const isRetry = rollout.retryAt !== undefined && instances.some(hasCertificateError);
  return record(
    { rollout: { ...(isRetry ? countFailure(view, rollout) : rollout), failedRepair: failure } },
    'Warning',
    'RepairFailed',
    `The new pod template did not repair the members: ${message}`,
    name,
  );
}
