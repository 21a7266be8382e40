/** Decides how a trial ends. Its *subject* is the healthy member that restarts with the new template. */

import { type ClusterView, type Instance, instanceNamed } from '../../view/cluster-view.ts';
import { toleratesRestart } from '../../view/connectivity.ts';
import { diagnose } from '../../view/diagnosis.ts';
import { describeFailure } from '../../view/failed-template.ts';
import { isInRollout } from '../../view/held-template.ts';
import { isOnLostNode } from '../../view/lost-members.ts';
import { isMountOverdue } from '../../view/mount-failure.ts';
import { isServing, needsTrials, remainingReadyMs, runsNewTemplate } from '../../view/proven-template.ts';
import { PERSISTENT_FAILURES, type StateOf } from '../../view/rollout-state.ts';
import { diagnoseStart, isOverdue } from '../../view/start-delay.ts';
import { note, type Outcome, SOON_MS, skip } from '../rule.ts';
import { areMembersStopping, findOtherVoterDown } from './obstacles.ts';
import { mustRestartToJoin } from './offline-resize.ts';
import { excuseTrial, failTemplate, interruptAttempt, passTrial } from './transitions.ts';

type Trial = StateOf<'Trial'>;

export function checkTrial(view: ClusterView, trial: Trial): Outcome {
  const subject = instanceNamed(view, trial.member);
  if (subject === null) return interruptAttempt(view, trial, `${trial.member} was removed`);
  if (hasPassed(view, subject)) return passTrial(view, trial);
  const fault = checkNodeAndVolume(view, trial, subject);
  if (fault !== null) return fault;
  // A missing pod counts as a start, because the API server may be rejecting the new template.
  const isStarting = subject.pod === null || runsNewTemplate(view, subject);
  return isStarting ? checkStart(view, trial, subject) : checkStop(view, trial, subject);
}

function hasPassed(view: ClusterView, subject: Instance): boolean {
  // The last read replica has proven the template of its StatefulSet, while the voters still need their trials.
  if (!needsTrials(view, subject.set)) return true;
  return runsNewTemplate(view, subject) && isServing(subject) && remainingReadyMs(view, subject) === 0;
}

/** Null unless a fault of the subject's node, disk or data ends the trial. */
function checkNodeAndVolume(view: ClusterView, trial: Trial, subject: Instance): Outcome | null {
  if (!hasOwnFault(view, subject)) return null;
  const why = `the node or the volume of ${subject.name} has failed`;
  if (!runsNewTemplate(view, subject)) return interruptAttempt(view, trial, why);
  // The only voter cannot mount its disk. Telling a bad disk from a bad template would require a second outage.
  if (isOutageByMount(view, subject)) return failTemplate(view, trial, subject);
  // A template can break a mount or damage data too, so only the first such fault passes as a coincidence.
  return trial.history.failures === 0 ? excuseTrial(view, trial, why) : failTemplate(view, trial, subject);
}

function hasOwnFault(view: ClusterView, instance: Instance): boolean {
  const { member, differs } = instance;
  const hasLostData = diagnose(view, instance).recovery === 'AtOnce';
  const isRemoved = view.configuration !== null && member === null;
  return hasLostData || isRemoved || differs || isOnLostNode(instance) || isMountOverdue(view, instance);
}

function isOutageByMount(view: ClusterView, subject: Instance): boolean {
  if (subject.set !== 'Voters' || toleratesRestart(view)) return false;
  return isMountOverdue(view, subject) && !isOnLostNode(subject);
}

/** The subject's old pod still exists. `rollingUpdate` restarts it once the StatefulSet holds the new template. */
function checkStop(view: ClusterView, trial: Trial, subject: Instance): Outcome {
  const obstacle = findObstacle(view, subject);
  if (obstacle !== null) return interruptAttempt(view, trial, obstacle);
  if (!subject.isOutdated) return awaitReadiness(view, subject);
  const joiner = view.instances.find((one) => mustRestartToJoin(view, one));
  if (joiner !== undefined && subject.pod?.deletionDueMs === null)
    return interruptAttempt(view, trial, `${joiner.name} must restart first`);
  // The subject went down before its restart, so a failure would say nothing about the new template.
  return subject.isHealthy ? skip : interruptAttempt(view, trial, `${subject.name} is not healthy`);
}

function checkStart(view: ClusterView, trial: Trial, subject: Instance): Outcome {
  const kind = diagnoseStart(view, subject)?.kind;
  if (isOverdue(view, subject, trial.history.failures))
    return failTemplate(view, kind === 'Capacity' ? skipQuickRetries(trial) : trial, subject);
  const hasError = kind === 'Error' || kind === 'Capacity';
  const obstacle = findObstacle(view, subject);
  // Another voter fails while the subject crashes. The trial cannot wait for its timeout, but the error must count, or
  // the next trial would start without a delay.
  if (obstacle !== null) return hasError ? failTemplate(view, trial, subject) : interruptAttempt(view, trial, obstacle);
  return hasError ? note(describeFailure(view, subject).message, SOON_MS) : awaitReadiness(view, subject);
}

/** One wait for capacity takes longer than all quick retries, so its failure is already a persistent one. */
function skipQuickRetries(trial: Trial): Trial {
  return {
    ...trial,
    history: { ...trial.history, failures: Math.max(trial.history.failures, PERSISTENT_FAILURES - 1) },
  };
}

/** Why the trial must end now; null if it can continue. */
function findObstacle(view: ClusterView, subject: Instance): string | null {
  if (areMembersStopping(view) || !isInRollout(view, subject)) return `${subject.name} is stopping`;
  const down = findOtherVoterDown(view, subject);
  return down === undefined ? null : `${down.name} is unavailable`;
}

function awaitReadiness({ spec }: ClusterView, { name }: Instance): Outcome {
  const { minReadySeconds } = spec.updateStrategy;
  return note(`the rollout is waiting until ${name} has been ready for ${minReadySeconds} s`, SOON_MS);
}
