/** The steps that precede the restart of a healthy member with the new template. */

import type { ClusterView, Instance } from '../../view/cluster-view.ts';
import { toleratesRestart } from '../../view/connectivity.ts';
import { lacksDataFormat } from '../../view/failed-template.ts';
import type { BetweenAttempts, History } from '../../view/rollout-state.ts';
import { readTestResult } from '../../view/template-test-result.ts';
import { externalBlocker, note, type Outcome, SOON_MS } from '../rule.ts';
import { startTest, startTrial } from './transitions.ts';

/** How long the test may take in each of these states before the rollout continues without it. */
const skipTestAfterMs = { NoCapacity: 30_000, NoPod: 120_000, StandInRunning: 120_000 } as const;

/** Only an edit leads to another trial if none can pass, or if each is an outage, as with one or two voters. */
export function isRetryDue(view: ClusterView, { backoff }: History): boolean {
  if (lacksDataFormat(view.status.failedTemplate)) return false;
  return toleratesRestart(view) && view.nowMs >= (backoff?.nextTrialAtMs ?? 0);
}

export function prepareTrial(view: ClusterView, state: BetweenAttempts, subject: Instance): Outcome {
  const testing = needsTest(view, subject) ? awaitTest(view, state) : null;
  return testing ?? startTrial(view, state, subject.name);
}

function needsTest(view: ClusterView, { set }: Instance): boolean {
  if (set !== 'Voters' || toleratesRestart(view)) return false;
  // Each voter may need a node of its own, which the Job's pod requests from an autoscaler.
  if (view.sets.Voters?.hasRaisedRequest) return true;
  // Once the first of two voters runs the new template, a Job would show nothing more.
  return view.instances.every(({ member, isOutdated }) => member?.role !== 'Voter' || isOutdated);
}

/** Null once the test Job has passed, or if it cannot run for a reason that would not affect a member. */
function awaitTest(view: ClusterView, state: BetweenAttempts): Outcome | null {
  const { testingSinceMs } = state.history;
  const test = readTestResult(view, testingSinceMs);
  if (test === undefined) return null;
  if (testingSinceMs === null) return startTest(view, state);
  if (view.observed.refused.some(({ kind }) => kind === 'Job')) return null;
  const advice = 'if this persists, check its pod and spec.scheduling.schedulerName';
  const waiting = note(`the rollout is waiting for the Job that tests the new pod template (${advice})`, SOON_MS);
  switch (test.kind) {
    case 'Passed':
      return null;
    case 'Failing':
      return note(`the pod template has failed its test (${test.message}): fix the cause, or revert the spec`);
    case 'Running':
      return waiting;
    case 'AwaitsNode':
      return externalBlocker('the rollout is waiting for a node that fits the new pod template (check spec.resources)');
    case 'NoCapacity':
    case 'NoPod':
    case 'StandInRunning':
      return view.nowMs - testingSinceMs >= skipTestAfterMs[test.kind] ? null : waiting;
  }
}
