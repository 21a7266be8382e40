/** The steps that precede the restart of a healthy member with an unproven pod template. */
import type { Rollout } from '../../api/status.ts';
import { note, type Outcome, record, SOON_MS } from '../rule.ts';
import { type ClusterView, type Instance, isoTime } from '../view/cluster-view.ts';
import { toleratesRestart } from '../view/connectivity.ts';

/** How long the test may lack capacity, or a pod, before the rollout continues without it. */
const skipTestAfterMs = { NoCapacity: 30_000, NoPod: 120_000 } as const;

/** With one or two voters, every trial is an outage, so only an edit leads to another. */
export function isTrialDue(view: ClusterView, { retryAt }: Rollout): boolean {
  return retryAt === undefined || (toleratesRestart(view) && view.nowMs >= Date.parse(retryAt));
}

export function beginTrial(view: ClusterView, rollout: Rollout, { name, set }: Instance): Outcome {
  const isUntested = view.instances.every((one) => one.member?.role !== 'Voter' || one.isOutdated);
  const testing = set === 'Voters' && !toleratesRestart(view) && isUntested ? awaitTest(view, rollout) : null;
  const { testingSince: _, ...tested } = rollout;
  const trial = { member: name, since: isoTime(view.nowMs) };
  return (
    testing ??
    record({ rollout: { ...tested, trial } }, 'Normal', 'TrialStarted', `Trying the new pod template on ${name}`, name)
  );
}

/** Null once the test Job has passed, or if it cannot run for a reason that would not affect a member. */
function awaitTest({ observed, nowMs, cluster }: ClusterView, rollout: Rollout): Outcome | null {
  const { templateTest: test, refused } = observed;
  if (test === undefined) return null;
  if (rollout.testingSince === undefined) {
    const message = 'Testing the new pod template in a Job, because a restart interrupts the service';
    return record(
      { rollout: { ...rollout, testingSince: isoTime(nowMs) } },
      'Normal',
      'TestingTemplate',
      message,
      cluster.metadata.name,
    );
  }
  if (test.kind === 'Passed' || refused.some(({ kind }) => kind === 'Job')) return null;
  if (test.kind === 'Failing')
    return note(`the pod template has failed its test (${test.message}): fix the cause, or revert the spec`);
  const isSkipped = test.kind !== 'Running' && nowMs - Date.parse(rollout.testingSince) >= skipTestAfterMs[test.kind];
  const advice = 'if this persists, check its pod and spec.scheduling.schedulerName';
  return isSkipped
    ? null
    : note(`the rollout is waiting for the Job that tests the new pod template (${advice})`, SOON_MS);
}
