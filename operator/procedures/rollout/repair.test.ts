import assert from 'node:assert/strict';
import { test } from 'node:test';
import { superviseRollout } from './supervise-rollout.ts';
import {
  ago,
  check,
  crashing,
  down,
  failed,
  hibernating,
  lostNode,
  pod,
  reconcile,
  reporting,
  type Situation,
  unschedulable,
} from './testing/situation.ts';

const started = (names: string) => `RepairStarted: Trying the new pod template on the members that are down: ${names}`;
const failure = (message: string) => `RepairFailed: The new pod template did not repair the members: ${message}`;
const finished = 'RepairFinished: No member needs the new pod template as a repair anymore';
const inProgress = 'the unavailable members are trying the new pod template';
const repairOf = (...repairing: string[]) => ({ trial: { repairing, since: ago(900) } });
const failedRepair = { failures: 1, retryAt: ago(0), message: 'EIO' };
const noQuorum = { configuration: null };

test('a repair waits for the delay of any failure, and does not repeat while a recovery is offered', () => {
  const offer = { nonce: 'n', survivors: ['db-0'], lost: ['db-1', 'db-2'], since: ago(1) };
  const offered: Situation = { status: { quorumRecovery: { ...offer, step: 'Offered' } } };
  const instances = { 1: down(1, 'old', 400, crashing), 2: down(2, 'old', 400, crashing) };
  const withheld = 'the new pod template did not repair db-1, db-2: EIO';
  check(superviseRollout, { instances, observed: noQuorum }, [
    [{ rollout: { failedRepair } }, started('db-1, db-2')],
    [{ rollout: { failedRepair: { ...failedRepair, retryAt: ago(-1) } } }, withheld],
    [{ ...offered, rollout: { failedRepair } }, withheld],
    [offered, started('db-1, db-2')],
    [failed(1), null],
  ]);
});

test('only members that have yet to wake from a hibernation get an untried edit as a repair', () => {
  const gone = { pod: null, report: null };
  const status = { hibernation: { replicas: 3, readReplicas: 0 } };
  check(superviseRollout, { instances: [gone, gone, gone], status, set: { replicas: 0 }, observed: noQuorum }, [
    [{}, started('db-0, db-1, db-2')],
    [{ spec: { replicas: 1 } }, started('db-0')],
    [{ set: { replicas: 3 } }, null],
    [{ status: {} }, null],
    [{ rollout: { failedRepair } }, null],
  ]);
});

test('a repair ends when its member serves, exceeds a timeout that doubles with each failure, or must stop', () => {
  const crashes = (seconds: number) => ({ instances: { 2: down(2, 'now', seconds, crashing) } });
  const retry = { ...repairOf('db-2'), failedRepair };
  const repaired = { instances: { 2: { pod: pod(2, 'now', 1) } } };
  check(superviseRollout, { rollout: retry }, [
    [repaired, finished],
    [crashes(59), inProgress],
    [crashes(60), failure('pod db-2 cannot start: CrashLoopBackOff')],
    [
      { ...crashes(1), ...hibernating },
      'TrialInterrupted: Interrupted the trial of the new pod template: the members are stopping',
    ],
  ]);
  assert.equal(reconcile({ ...repaired, rollout: retry }).status.rollout?.failedRepair, undefined);
});

test('a repair that restores no quorum fails three minutes after its start or its last new pod', () => {
  const alone = (seconds: number) => [
    { ...down(0, 'now', seconds), ...reporting(0, { role: 'Follower', leader: 0 }) },
    down(1, 'old', 900, lostNode),
    down(2, 'old', 900, lostNode),
  ];
  check(superviseRollout, { rollout: repairOf('db-0'), observed: noQuorum }, [
    [{ instances: alone(179) }, inProgress],
    [{ instances: alone(180) }, failure('too few voters are healthy')],
    [{ instances: alone(180), rollout: { trial: { repairing: ['db-0'], since: ago(179) } } }, inProgress],
  ]);
});

test('an additional pod without capacity fails a repair only if the repair gave it the new template', () => {
  const repaired = { 2: { pod: pod(2, 'now', 20) } };
  const unplaced = (hash: string) => ({ instances: { ...repaired, 3: down(3, hash, 20, unschedulable) } });
  check(superviseRollout, { spec: { replicas: 4 }, rollout: repairOf('db-2', 'db-3') }, [
    [unplaced('now'), failure('pod db-3 cannot be scheduled (check spec.resources): Insufficient cpu')],
    [unplaced('old'), finished],
    [{ ...unplaced('now'), rollout: repairOf('db-2') }, finished],
    [{ ...unplaced('now'), voters: 4, spec: { replicas: 3 } }, finished],
  ]);
});

test('a repair that has once caused an outage stays on record through later failures', () => {
  const recorded = (wasOutage: boolean) =>
    reconcile({
      voters: 1,
      instances: [down(0, 'now', 60, crashing)],
      rollout: { ...repairOf('db-0'), failedRepair: { ...failedRepair, ...(wasOutage && { wasOutage }) } },
      observed: noQuorum,
    }).status.rollout?.failedRepair;
  const second = {
    failures: 2,
    retryAt: ago(-120),
    reason: 'CrashLoopBackOff',
    message: 'pod db-0 cannot start: CrashLoopBackOff',
  };
  assert.deepEqual(recorded(true), { ...second, wasOutage: true });
  assert.deepEqual(recorded(false), second);
});

test('a failed repair of members that were really down does not count as a failed trial', () => {
  const rollout = { ...repairOf('db-2'), failures: 3, retryAt: ago(60) };
  const { step, status } = reconcile({ rollout, instances: { 2: down(2, 'now', 30, crashing) } });
  assert.deepEqual([step, status.rollout?.failures, status.rollout?.retryAt], ['RepairFailed db', 3, ago(60)]);
});
