/** Tests which member is removed, and when. decide.test.ts checks that this never breaks quorum. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../decide/decide.ts';
import { classifyUnschedulable } from '../../observe/pods/pod-causes.ts';
import {
  configurationOf,
  instanceOf,
  peerOf,
  podOf,
  reportedStatusOf,
  settledOf,
  startMs,
  votersSet,
} from '../../observe/testing/healthy.ts';
import type { ObservedInstance, PodView } from '../../observe/types.ts';
import { type ConfiguredView, isoTime, viewOf } from '../../view/cluster-view.ts';
import { assertActs, type Changes, type Scene, testViews } from '../testing/rule-cases.ts';
import { scaleDown } from './scale-down.ts';

const NO_CAPACITY = '0/4 nodes are available: 4 Insufficient cpu';

/** A scale-down from five to three, in which the remaining member db-1 is unavailable. */
function shrinking(pod: Partial<PodView>, voters = 5, downMinutes = 10) {
  const leader = reportedStatusOf(0, { peers: [2, 3, 4, 5].map(peerOf), last_index: 9 });
  const changes: Readonly<Record<number, Partial<ObservedInstance>>> = {
    0: { report: { kind: 'Responded', status: leader } },
    1: { pod: podOf(1, { isReady: false, phase: 'Pending', node: null, createdMs: 0, ...pod }), report: null },
  };
  const instances = [0, 1, 2, 3, 4].map((ordinal) => instanceOf(ordinal, changes[ordinal]));
  const sets = { Voters: { ...votersSet, replicas: voters }, Readers: null };
  const lostSince = new Date(startMs - downMinutes * 60_000).toISOString();
  const members = [{ name: 'db-1', role: 'Follower' as const, ready: false, lostSince }];
  return decide(viewOf(settledOf({}, { members }, { instances, sets, configuration: configurationOf(voters) })));
}

test('a healthy member is removed early if a remaining member is unschedulable', () => {
  const { action, plan } = shrinking({ unschedulable: null });
  assert.equal(action, null);
  assert.match(plan.blockers.join(), /db-4 is not removed yet: the remaining voter db-1 must be healthy first/);
  const next = shrinking({ unschedulable: classifyUnschedulable(NO_CAPACITY) }).action;
  assert.ok(next?.kind === 'Record' && next.status.leaving?.name === 'db-4');
});

test('no member is removed for a pod that capacity would not help or that has waited only briefly', () => {
  const isWaited = (message: string, minutes: number) =>
    shrinking({ unschedulable: classifyUnschedulable(message) }, 5, minutes).action === null;
  assert.ok(isWaited('1 node(s) were unschedulable, 3 node(s) had volume node affinity conflict', 10));
  assert.ok(isWaited(NO_CAPACITY, 1), 'a new node may come');
  assert.equal(isWaited(NO_CAPACITY, 10), false);
});

test('the next removal waits until the previous pod has freed its capacity', () => {
  const { action, plan } = shrinking({ unschedulable: classifyUnschedulable(NO_CAPACITY) }, 4);
  assert.equal(action, null);
  assert.match(plan.blockers.join(), /db-3 is not removed yet: the remaining voter db-1/);
});

/** The next action of a scale-down from four to three. @param drainedMs the age of `status.leaving`; null for none */
function nextAction(pod: Partial<PodView>, drainedMs: number | null) {
  const leader = reportedStatusOf(0, { peers: [2, 3, 4].map(peerOf), last_index: 9 });
  const instances = [
    instanceOf(0, { report: { kind: 'Responded', status: leader } }),
    instanceOf(1),
    instanceOf(2),
    instanceOf(3, { pod: podOf(3, pod) }),
  ];
  const configuration = configurationOf(4);
  const { name, incarnation } = configuration.members[3]!;
  const status = drainedMs === null ? {} : { leaving: { name, incarnation, since: isoTime(startMs - drainedMs) } };
  const sets = { Voters: { ...votersSet, replicas: 4 }, Readers: null };
  return decide(viewOf(settledOf({}, status, { instances, sets, configuration, nowMs: startMs }))).action?.kind;
}

const unreadyFor = (durationMs: number) => ({ isReady: false, readyChangedMs: startMs - durationMs });

test('the drain continues for six seconds after the pod has left the Services', () => {
  assert.equal(nextAction(unreadyFor(5_999), 10_000), 'LeaveServices');
  assert.equal(nextAction(unreadyFor(6_000), 10_000), 'RemoveMember');
});

test('the drain ends after 20 s if the pod stays ready, or if the clock of its node is ahead', () => {
  for (const pod of [{ isReady: true }, unreadyFor(-3_600_000)]) {
    assert.equal(nextAction(pod, 19_000), 'LeaveServices');
    assert.equal(nextAction(pod, 20_000), 'RemoveMember');
  }
});

test('a pod that has just missed a probe is drained, and one that has long been unready is not', () => {
  assert.equal(nextAction(unreadyFor(1_000), null), 'Record');
  assert.equal(nextAction(unreadyFor(30_000), null), 'RemoveMember');
});

test('the drain of an interrupted scale-down starts again', () => {
  assert.equal(nextAction({ isReady: true }, 60_000), 'Record');
});

test('a scale-down waits if the leader is lost right after it has confirmed the membership', () => {
  const instances = [0, 1, 2, 3].map((ordinal) =>
    instanceOf(ordinal, {
      report: { kind: 'Responded', status: reportedStatusOf(ordinal, { role: 'Follower', leader: 0 }) },
    }),
  );
  const sets = { Voters: { ...votersSet, replicas: 4 }, Readers: null };
  const { action, plan } = decide(viewOf(settledOf({}, {}, { instances, sets, configuration: configurationOf(4) })));
  assert.equal(action, null);
  assert.match(plan.blockers.join(), /db-3 is not removed yet/);
});

const fromFive = (changes: Changes): Scene => ({ voters: 5, changes });
const terminating = { volume: { isTerminating: true } };
const silent = { reports: null };

testViews((view: ConfiguredView) => assertActs(scaleDown(view)).subject, {
  'the highest ordinal is removed first': [fromFive({}), 'db-4'],
  'a member with a terminating volume is removed before a healthy one': [fromFive({ 'db-3': terminating }), 'db-3'],
  'an unavailable member is removed before one with a terminating volume': [
    fromFive({ 'db-3': silent, 'db-4': terminating }),
    'db-3',
  ],
  'of two unavailable members, the higher ordinal is removed first': [
    fromFive({ 'db-3': silent, 'db-4': silent }),
    'db-4',
  ],
  'a member that runs without a visible claim counts as healthy': [fromFive({ 'db-3': { volume: null } }), 'db-4'],
});

const drainedLongAgo = (kind: string, incarnation = 'i4'): Scene => ({
  voters: 5,
  status: { leaving: { name: 'db-4', incarnation, since: isoTime(startMs - 60_000) } },
  observed: { blocked: [{ kind, key: '', task: '', cause: 'Failed', problem: '', advice: null, attempts: 1 }] },
});

function stepBeforeRemoval(view: ConfiguredView): string | null {
  const { first } = assertActs(scaleDown(view));
  return first === undefined ? null : assertActs(first).action.kind;
}

testViews(stepBeforeRemoval, {
  'a member without a pod is not drained': [fromFive({ 'db-4': { pod: null } }), null],
  'a terminating pod is not drained': [fromFive({ 'db-4': { pod: { deletionDueMs: startMs } } }), null],
  'a pod that has not started is not drained': [
    fromFive({ 'db-4': { ...silent, pod: { phase: 'Pending', isReady: false } } }),
    null,
  ],
  'a pod that has long been ready is drained': [fromFive({ 'db-4': { pod: { readyChangedMs: 0 } } }), 'Record'],
  'a failing removal is retried without a new drain': [drainedLongAgo('RemoveMember'), null],
  'another failing action does not prevent a new drain': [drainedLongAgo('GrowVolume'), 'Record'],
  'the drain of another member does not count': [drainedLongAgo('RemoveMember', 'earlier'), 'Record'],
});
