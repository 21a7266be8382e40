import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settledOf } from '../observe/testing/healthy.ts';
import type { Action } from '../plan/actions.ts';
import { whyOutdated } from './outdated-action.ts';

test('scaling needs recent reports only if it stops a pod', () => {
  const isDropped = (start: number, replicas: number, ageMs: number): boolean => {
    const action = { kind: 'ScaleSet', set: 'Voters', start, replicas, resourceVersion: '1' } satisfies Action;
    return whyOutdated(action, settledOf({}, {}), ageMs) !== null;
  };
  assert.equal(isDropped(0, 2, 30_000), false);
  assert.equal(isDropped(0, 2, 30_001), true);
  assert.equal(isDropped(1, 3, 30_001), true);
  assert.equal(isDropped(0, 4, 30_001), false);
});

test('an action that stops a pod or takes a vote away needs recent reports, and other actions do not', () => {
  const isDropped = (kind: Action['kind']): boolean =>
    whyOutdated({ kind } as Action, settledOf({}, {}), 30_001) !== null;
  for (const kind of ['EvictPod', 'DeletePod', 'RemoveMember', 'SetVoters', 'RecoverQuorum'] as const)
    assert.ok(isDropped(kind), kind);
  for (const kind of ['AddLearner', 'MarkVolume', 'RemoveFinalizer'] as const) assert.ok(!isDropped(kind), kind);
});
