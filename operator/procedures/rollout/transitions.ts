/**
 * The transitions of the rollout (view/rollout-state.ts). Each one records the next state and an event. Its parameter's
 * type names the states that it can leave. When an attempt ends, the history determines the next state.
 */

import type { ClusterView, Instance } from '../../view/cluster-view.ts';
import { hasCertificateError } from '../../view/connectivity.ts';
import { describeFailure } from '../../view/failed-template.ts';
import { isRepairAnOutage } from '../../view/held-template.ts';
import {
  type BetweenAttempts,
  encodeRollout,
  type FailedRepair,
  type History,
  type StateOf,
} from '../../view/rollout-state.ts';
import { type Outcome, record } from '../rule.ts';
import { repairDelayMs, retryDelayMs, trialDelayMs } from './retry-delays.ts';

export function startTest(view: ClusterView, { history }: BetweenAttempts): Outcome {
  const rollout = encodeRollout(view, { ...history, testingSinceMs: view.nowMs }, null);
  const message = 'Testing the new pod template in a Job, because a restart interrupts the service';
  return record({ rollout }, 'Normal', 'TestingTemplate', message, view.cluster.metadata.name);
}

export function startTrial(view: ClusterView, { history }: BetweenAttempts, member: string): Outcome {
  const trial = { kind: 'Trial', member, sinceMs: view.nowMs } as const;
  const rollout = encodeRollout(view, { ...history, testingSinceMs: null }, trial);
  return record({ rollout }, 'Normal', 'TrialStarted', `Trying the new pod template on ${member}`, member);
}

/** Also forgets a failed repair, or the next member that goes down would lose its volume without a repair of its own. */
export function passTrial(view: ClusterView, { history, member }: StateOf<'Trial'>): Outcome {
  const rollout = encodeRollout(view, { ...history, backoff: null, failedRepair: null }, null);
  return record({ rollout }, 'Normal', 'TrialPassed', `${member} is healthy with the new pod template`, member);
}

/** Ends an attempt without a verdict, so the next one needs no delay. */
export function interruptAttempt(view: ClusterView, { history }: StateOf<'Trial' | 'Repair'>, why: string): Outcome {
  const rollout = encodeRollout(view, history, null);
  const message = `Interrupted the trial of the new pod template: ${why}`;
  return record({ rollout }, 'Normal', 'TrialInterrupted', message, view.cluster.metadata.name);
}

/** Counts a failure that may be a coincidence, and starts no backoff. */
export function excuseTrial(view: ClusterView, trial: StateOf<'Trial'>, why: string): Outcome {
  const history = { ...trial.history, failures: trial.history.failures + 1 };
  return interruptAttempt(view, { ...trial, history }, why);
}

/** @param witness the member that fails with the new template */
export function failTemplate(
  view: ClusterView,
  state: StateOf<'Pending' | 'Testing' | 'Trial'>,
  witness: Instance,
): Outcome {
  const failedTemplate = describeFailure(view, witness);
  const delayMs = state.kind === 'Trial' ? trialDelayMs(view, state, witness) : 0;
  const rollout = encodeRollout(view, countFailure(view, state.history, view.nowMs + delayMs), null);
  const message = `The new pod template has failed on ${witness.name}: ${failedTemplate.message}`;
  return record({ rollout, failedTemplate }, 'Warning', 'TrialFailed', message, witness.name);
}

export function startRepair(view: ClusterView, { history }: BetweenAttempts, members: readonly string[]): Outcome {
  return recordRepair(view, history, members, false);
}

export function extendRepair(view: ClusterView, repair: StateOf<'Repair'>, added: readonly string[]): Outcome {
  return recordRepair(view, repair.history, [...repair.members, ...added], repair.isOutage);
}

export function finishRepair(view: ClusterView, { history }: StateOf<'Repair'>): Outcome {
  const rollout = encodeRollout(view, { ...history, failedRepair: null }, null);
  const message = 'No member needs the new pod template as a repair anymore';
  return record({ rollout }, 'Normal', 'RepairFinished', message, view.cluster.metadata.name);
}

export function failRepair(
  view: ClusterView,
  { history, isOutage }: StateOf<'Repair'>,
  why: Pick<FailedRepair, 'reason' | 'message'>,
): Outcome {
  const earlierFailures = history.failedRepair?.failures ?? 0;
  const failedRepair = {
    failures: earlierFailures + 1,
    retryAtMs: view.nowMs + repairDelayMs(view, earlierFailures),
    reason: why.reason,
    message: why.message,
    wasOutage: isOutage || history.failedRepair?.wasOutage === true,
  };
  // A template fails its trials, and then the client certificate expires. The members look down to the operator, but
  // still serve. Each repair now costs as much as a trial, so the delay must keep growing instead of starting over.
  const countsAsTrial = history.backoff !== null && view.instances.some(hasCertificateError);
  const counted = countsAsTrial ? countFailure(view, history, history.backoff.nextTrialAtMs) : history;
  const rollout = encodeRollout(view, { ...counted, failedRepair }, null);
  const message = `The new pod template did not repair the members: ${why.message}`;
  return record({ rollout }, 'Warning', 'RepairFailed', message, view.cluster.metadata.name);
}

function recordRepair(view: ClusterView, history: History, members: readonly string[], wasOutage: boolean): Outcome {
  const isOutage = wasOutage || view.instances.some((instance) => isRepairAnOutage(view, instance));
  const rollout = encodeRollout(view, history, { kind: 'Repair', members, isOutage, sinceMs: view.nowMs });
  const names = members.join(', ');
  const message = `Trying the new pod template on the members that are down: ${names}`;
  return record({ rollout }, 'Normal', 'RepairStarted', message, names);
}

function countFailure({ nowMs }: ClusterView, history: History, noTrialBeforeMs: number): History {
  const retryAtMs = nowMs + retryDelayMs(history.failures);
  const backoff = { retryAtMs, nextTrialAtMs: Math.max(retryAtMs, noTrialBeforeMs) };
  return { ...history, failures: history.failures + 1, backoff };
}
