/** Tests the limits of the rules that rollout/trial.test.ts uses in whole rollouts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { classifyUnschedulable } from '../observe/pods/pod-causes.ts';
import { configurationOf, instanceOf, memberOf, podOf, settledOf } from '../observe/testing/healthy.ts';
import type { ObservedInstance } from '../observe/types.ts';
import { instanceNamed, viewOf } from './cluster-view.ts';
import {
  awaitsNewTemplate,
  canBeUpdated,
  isInRollout,
  isNeeded,
  isRepairAnOutage,
  needsRepair,
} from './held-template.ts';
import {
  assertCases,
  combine,
  crashing,
  down,
  expiredCertificate,
  lostNode,
  noQuorum,
  podless,
  secondsAgo,
  timeAgo,
  unschedulable,
  withVoters,
  withWarning,
} from './testing/scene.ts';

test('a repair is an outage only if it stops a serving voter that the quorum needs', () => {
  const expired = { kind: 'Unreachable', error: 'certificate has expired', tlsFailure: 'Certificate' } as const;
  const isOutage = (voters: number, change: Partial<ObservedInstance>): boolean => {
    const instances = Array.from({ length: voters }, (_, ordinal) => instanceOf(ordinal, ordinal === 0 ? change : {}));
    const view = viewOf(settledOf({}, {}, { instances, configuration: configurationOf(voters) }));
    return isRepairAnOutage(view, instanceNamed(view, 'db-0')!);
  };
  assert.equal(isOutage(2, { report: expired }), true);
  assert.equal(isOutage(3, { report: expired }), false);
  assert.equal(isOutage(2, {}), false);
  assert.equal(isOutage(2, { report: expired, pod: podOf(0, { isReady: false }) }), false);
  assert.equal(isOutage(2, { report: expired, set: 'Readers' }), false);
});

test('a surplus voter is in the rollout only while a missing voter lacks capacity', () => {
  const unschedulable = classifyUnschedulable('Insufficient cpu');
  const pending = (ordinal: number) => instanceOf(ordinal, { pod: podOf(ordinal, { unschedulable }), report: null });
  const includesFourth = (voters: readonly number[], ...changed: readonly ObservedInstance[]): boolean => {
    const instances = [0, 1, 2, 3].map((n) => changed.find(({ ordinal }) => ordinal === n) ?? instanceOf(n));
    const configuration = { ...configurationOf(0), members: voters.map((ordinal) => memberOf(ordinal)) };
    const view = viewOf(settledOf({}, {}, { instances, configuration }));
    return isInRollout(view, instanceNamed(view, 'db-3')!);
  };
  assert.equal(includesFourth([0, 1, 3], pending(2)), true);
  assert.equal(includesFourth([0, 1, 3]), false, 'the missing voter can join');
  assert.equal(includesFourth([0, 1, 3], instanceOf(2, { pod: null, report: null })), false);
  assert.equal(includesFourth([0, 1, 3], pending(1)), false, 'the pending pod is already a member');
  assert.equal(includesFourth([0, 1], pending(2)), false, 'the fourth is no voter');
});

const surplus = { status: { target: { replicas: 2, readReplicas: 0, generation: 1 } } };

test('a member needs a repair only if it has been down for a cause that the new template may remove', () => {
  const backoff = { rollout: { failures: 1, retryAt: timeAgo(0) } };
  const pulling = (seconds: number) =>
    combine({ pod: { phase: 'Pending', waitingReason: null, createdMs: secondsAgo(seconds) } });
  assertCases(needsRepair, combine(crashing, { rollout: {} }), {
    'crashing for 10 s': [true, { pod: { readyChangedMs: secondsAgo(10) } }],
    'crashing for 9 s': [false, { pod: { readyChangedMs: secondsAgo(9) } }],
    'it has the new template': [false, { pod: { templateHash: 'now' } }],
    'updates are manual': [false, { spec: { updateStrategy: { type: 'Manual' } } }],
    'it is opening its data': [false, { instance: { report: { kind: 'Unreachable', error: '', isOpening: true } } }],
    'it is ready but unreachable': [
      false,
      {
        pod: { isReady: true, waitingReason: null },
        status: { members: [{ name: 'db-2', role: 'Follower', ready: false, lostSince: timeAgo(600) }] },
      },
    ],
    'it is being replaced': [
      false,
      { status: { replacing: { name: 'db-2', memberID: '3', incarnation: 'i2', since: timeAgo(0) } } },
    ],
    'another member is being replaced': [
      true,
      { status: { replacing: { name: 'db-1', memberID: '2', incarnation: 'i1', since: timeAgo(0) } } },
    ],
    'it is being removed': [false, surplus],
    'a slow pull': [true, pulling(60)],
    'a slow pull after a failed trial': [false, pulling(3599), backoff],
    'an overdue pull after a failed trial': [true, pulling(3600), backoff],
    'a crash after a failed trial': [true, { pod: { readyChangedMs: secondsAgo(10) } }, backoff],
    'its disk does not attach': [false, pulling(60), withWarning('DiskAttach')],
    'its disk does not mount': [false, pulling(60), withWarning('DiskMount')],
    'its files are being restored': [
      false,
      pulling(60),
      { pod: { foreignInitContainer: 'restore' }, volume: { ownerUid: 'earlier' } },
    ],
  });
});

test('a repair that is an outage is not repeated after a failure', () => {
  const failedRepair = { failures: 1, retryAt: timeAgo(0), message: '' };
  const lost = combine({
    status: { members: [{ name: 'db-2', role: 'Follower', ready: false, lostSince: timeAgo(60) }] },
  });
  assertCases(needsRepair, combine(expiredCertificate, withVoters(0, 2), lost, { rollout: {} }), {
    'the first repair': [true],
    'after a failed trial': [false, { rollout: { retryAt: timeAgo(0) } }],
    'after an outage': [false, { rollout: { failedRepair: { ...failedRepair, wasOutage: true } } }],
    'after a repair without an outage': [true, { rollout: { failedRepair } }],
    'with three voters': [true, withVoters(0, 1, 2), { rollout: { retryAt: timeAgo(0) } }],
  });
});

test('a repair spares a member that may serve until another pod shows that the new template works', () => {
  const repair = { rollout: { trial: { repairing: ['db-1', 'db-2'], since: timeAgo(0) } } };
  const failing = {
    otherPod: { templateHash: 'now', isReady: false, waitingReason: 'ErrImagePull' },
    otherReport: null,
  };
  const behind = { pod: { isReady: false }, peer: { state: 'Probe' } } as const;
  assertCases(awaitsNewTemplate, repair, {
    'it follows a leader, and no pod has the template': [true, behind],
    'it follows a leader, and the template fails': [false, behind, failing],
    'it follows a leader, and the template works': [true, behind, { otherPod: { templateHash: 'now' } }],
    'it follows a leader, and the other pod is empty': [
      true,
      behind,
      failing,
      { otherPod: { waitingReason: null }, otherReport: { state: 'Parked', reason: 'NoData' } },
    ],
    'it has a certificate error, and the template fails': [false, down, expiredCertificate, failing],
    'it crashes, and the template fails': [true, crashing, failing],
    'it has no pod': [true, podless],
    'it is terminating': [true, { pod: { deletionDueMs: 0 } }],
    'it is terminating on a lost node': [false, down, { pod: { deletionDueMs: 0, node: lostNode } }],
    'it has no pod, and is being removed': [false, podless, surplus],
    'it is not in the repair': [false, crashing, { rollout: { trial: { repairing: ['db-1'], since: timeAgo(0) } } }],
  });
});

test('a pod is needed unless it is about to be removed, or is an additional one that lacks capacity', () => {
  const additional = withVoters(0, 1, 3);
  assertCases(
    isNeeded,
    {},
    {
      'a member without capacity': [true, unschedulable],
      'an additional pod': [true, additional],
      'an additional pod without capacity': [false, additional, unschedulable],
      'an additional pod beyond a quota': [false, additional, podless, withWarning('QuotaExceeded')],
      'an additional pod that is refused': [true, additional, podless, withWarning('PodRefused')],
      'an additional pod that does not exist yet': [true, additional, podless],
      'a third voter without capacity': [true, withVoters(0, 1), unschedulable],
      'a surplus pod': [false, surplus],
      'without a quorum, a missing pod': [true, noQuorum, podless],
      'without a quorum, a surplus pod with data': [true, noQuorum, surplus],
      'without a quorum, a surplus pod without data': [false, noQuorum, surplus, { volume: { clusterId: null } }],
      'without a quorum, a surplus pod without a volume': [false, noQuorum, surplus, { volume: null }],
      'without a quorum, a surplus volume': [false, noQuorum, surplus, podless],
    },
  );
});

test('a restart updates a pod only if the StatefulSet is ready to give it a better template', () => {
  const trial = { rollout: { trial: { member: 'db-2', since: timeAgo(0) } } };
  assertCases(
    canBeUpdated,
    { rollout: {} },
    {
      'the StatefulSet holds the new template': [true, trial, { set: { templateHash: 'now' } }],
      'it does not hold it yet': [false, trial],
      'its controller has not seen it yet': [false, trial, { set: { templateHash: 'now', isObserved: false } }],
      'the pod already has the proven template': [false],
      'the pod has an abandoned template': [true, { pod: { templateHash: 'abandoned' } }],
      'the pod has the new template': [false, { pod: { templateHash: 'now' } }],
    },
  );
});
