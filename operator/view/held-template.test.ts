/** Tests the limits of the rules that rollout/trial.test.ts uses in whole rollouts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { classifyUnschedulable } from '../observe/pods/pod-causes.ts';
import { configurationOf, instanceOf, memberOf, podOf, settledOf } from '../observe/testing/healthy.ts';
import type { ObservedInstance } from '../observe/types.ts';
import { instanceNamed, viewOf } from './cluster-view.ts';
import { isInRollout, isRepairAnOutage } from './held-template.ts';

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
