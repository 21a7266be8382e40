import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../decide/decide.ts';
import { configurationOf, instanceOf, podOf, settledOf, startMs, votersSet } from '../../observe/testing/healthy.ts';
import { isoTime, viewOf } from '../../view/cluster-view.ts';
import { type Scene, testRule } from '../testing/rule-cases.ts';
import { unreachableMembers } from './unreachable-members.ts';
import { unreadyPods } from './unready-pods.ts';

test('an unreachable leader hands over before an unreachable follower is replaced for a moment of unreadiness', () => {
  const lostSince = isoTime(startMs - 86_400_000);
  const members = ['db-0', 'db-1'].map((name) => ({ name, role: 'Follower' as const, ready: true, lostSince }));
  // db-0 has just been elected, and the probe of db-1 has not passed again yet.
  const instances = [
    instanceOf(0, { report: null, pod: podOf(0, { createdMs: 0 }) }),
    instanceOf(1, { report: null, pod: podOf(1, { createdMs: 0, isReady: false, readyChangedMs: startMs }) }),
    ...[2, 3, 4].map((ordinal) => instanceOf(ordinal)),
  ];
  const target = { generation: 1, replicas: 5, readReplicas: 0 };
  const sets = { Voters: { ...votersSet, replicas: 5 }, Readers: null };
  const observed = settledOf(
    { replicas: 5 },
    { members, target },
    { instances, sets, configuration: configurationOf(5) },
  );
  assert.partialDeepStrictEqual(decide(viewOf(observed)).action, { kind: 'TransferLeader' });
});

const unreachable = (name: string, forMs = 300_000): Scene => ({
  status: { members: [{ name, role: 'Follower', ready: true, lostSince: isoTime(startMs - forMs) }] },
  changes: { [name]: { reports: null, pod: { createdMs: 0 } } },
});
const REPORTED = /^the operator cannot reach port \d+ of db-\d, whose pod is ready/;

testRule(unreachableMembers, {
  'an unreachable leader is replaced as leader after the timeout': [unreachable('db-0'), /^TransferLeader db-0: /],
  'an unreachable leader is only reported before the timeout': [unreachable('db-0', 299_000), REPORTED],
  'an unreachable leader is only reported if healing is disabled': [
    { ...unreachable('db-0'), spec: { healing: { mode: 'Disabled' } } },
    REPORTED,
  ],
  'an unreachable follower is only reported': [unreachable('db-1'), REPORTED],
  'an unreachable pod without a member is not reported': [unreachable('db-3'), null],
});

const containerProblem = { cause: 'Failing', message: 'the sidecar fails' } as const;

testRule(unreadyPods, {
  'a container that keeps a healthy member unready is reported': [
    { changes: { 'db-1': { pod: { isReady: false, containerProblem } } } },
    'the sidecar fails',
  ],
  'a container of a ready pod is not reported': [{ changes: { 'db-1': { pod: { containerProblem } } } }, null],
  'a container of an unhealthy member is left to healing': [
    { changes: { 'db-1': { reports: null, pod: { isReady: false, containerProblem } } } },
    null,
  ],
  'an unready pod without a container problem is not reported': [
    { changes: { 'db-1': { pod: { isReady: false } } } },
    null,
  ],
});
