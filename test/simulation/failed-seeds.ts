/**
 * The seeds that have found a fault in the product. CI runs them all.
 *
 * Any change to a simulation or to the simulated code can make a seed miss its fault. Each fault therefore also
 * needs a scripted test.
 */
import type { Subject } from './batch.ts';

type Failure = {
  readonly seeds: readonly number[];
  readonly fault: string;
  /** The test file that scripts the fault, or null if its cause is unknown. */
  readonly scenario: string | null;
};

export const failedSeeds: Readonly<Record<Subject, readonly Failure[]>> = {
  Members: [
    {
      seeds: [34],
      fault: 'A progress response overtook the cancellation of a watch.',
      scenario: 'node/etcd/services/watch/replies.test.ts',
    },
    {
      seeds: [179],
      fault: 'A leader kept offering a snapshot that the follower already had.',
      scenario: 'test/simulation/slow-snapshot.test.ts',
    },
    {
      seeds: [266],
      fault: 'Two large deletes in one transaction left keys counted.',
      scenario: 'node/store/apply/operations/large-delete.test.ts',
    },
    {
      seeds: [485],
      fault: 'A read that timed out during a snapshot installation got an internal error.',
      scenario: 'test/simulation/snapshot-reads.test.ts',
    },
    {
      seeds: [1284],
      fault: 'A watch that was reading previous versions got an internal error from a stopping member.',
      scenario: 'node/store/watch/previous-versions.test.ts',
    },
    {
      seeds: [8313],
      fault: 'A backup or hash got an internal error from a stopping member.',
      scenario: 'test/simulation/snapshot-reads.test.ts',
    },
    { seeds: [20141], fault: 'A learner never got in sync. The cause is unknown.', scenario: null },
  ],
  Liveness: [
    {
      seeds: [408],
      fault: "The snapshot transfer of a frozen former leader blocked the new leader's.",
      scenario: 'node/server/snapshots/incoming-snapshots.test.ts',
    },
    {
      seeds: [880309],
      fault: 'A follower that heard the leader but could not reach it froze its watches.',
      scenario: 'test/simulation/outages.test.ts',
    },
  ],
  Operator: [
    {
      seeds: [73],
      fault: 'A StatefulSet without its label made the operator forget refusals.',
      scenario: 'operator/reconcile/reconciler.test.ts',
    },
    {
      seeds: [79],
      fault: 'A learner raised the disruption budget, which blocked the replacement of an expired certificate.',
      scenario: 'operator/decide/desired-state.test.ts',
    },
    {
      seeds: [114],
      fault: 'The test Job of an earlier RaftCluster was never deleted.',
      scenario: 'operator/reconcile/pending-children.test.ts',
    },
    {
      seeds: [179],
      fault: 'A scale-in and a rollout waited for each other.',
      scenario: 'operator/decide/rollout/trial.test.ts',
    },
    {
      seeds: [217],
      fault: 'A repair with a broken image restarted serving voters.',
      scenario: 'operator/decide/rollout/trial.test.ts',
    },
    {
      seeds: [271],
      fault: 'A failing repair of one of two voters also restarted the other.',
      scenario: 'operator/decide/rollout/trial.test.ts',
    },
    {
      seeds: [1565],
      fault: "A condition gave wrong advice about a new member's small volume.",
      scenario: 'operator/status/status-of.test.ts',
    },
    {
      seeds: [3951],
      fault: 'A scale-out waited for the deletion of a volume that it did not need.',
      scenario: 'operator/decide/membership/target-size.test.ts',
    },
    {
      seeds: [20301, 23118],
      fault: 'Quorum loss was not reported if the only data was damaged.',
      scenario: 'operator/decide/recovery/quorum-loss.test.ts',
    },
    {
      seeds: [22772],
      fault: 'Volumes that no member had used hid a quorum loss.',
      scenario: 'operator/decide/recovery/quorum-loss.test.ts',
    },
    {
      seeds: [23325],
      fault: 'A pod held a deleted volume, so no new member could join.',
      scenario: 'operator/decide/volumes/terminating-volumes.test.ts',
    },
    {
      seeds: [163, 239],
      fault: 'The status quoted the refusal of a template that the operator had reverted.',
      scenario: 'operator/observe/observe.test.ts',
    },
    {
      seeds: [495],
      fault: 'A trial whose eviction was refused kept a new member from resizing its volume.',
      scenario: 'operator/decide/rollout/trial.test.ts',
    },
  ],
  Backups: [],
  Standby: [
    {
      seeds: [2036, 4307],
      fault: 'A failover took an earlier one in the opposite direction for a later one, and did not fence.',
      scenario: 'test/standby/scenarios.test.ts',
    },
    {
      seeds: [3602],
      fault: 'A failback took equal revisions for equal data.',
      scenario: 'test/standby/scenarios.test.ts',
    },
  ],
};
