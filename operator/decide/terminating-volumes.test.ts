import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configurationOf, ledSlots, podOf, settledOf, volumeOf } from '../status/testing/healthy.ts';
import { viewOf } from './cluster-view.ts';
import { decide } from './decide.ts';

/** The decision of three places, the last of which has a deleted volume, with this many members. */
function deciding(members: number, isReleased: boolean) {
  const volume = volumeOf(2, { isTerminating: true, isReleased });
  const slots = ledSlots([2, { pod: podOf(2, { isReady: false }), volume, report: null }]);
  return decide(viewOf(settledOf({}, {}, { slots, configuration: configurationOf(members) })));
}

test('a pod that holds the deleted volume of a former member is ended, so that a new one can join', () => {
  for (const isReleased of [false, true]) {
    const { action } = deciding(2, isReleased);
    assert.ok(action?.kind === 'DeletePod');
    assert.equal(action.pod.name, 'db-2');
  }
});

test('a member keeps its pod, though somebody has deleted its volume', () => {
  assert.equal(deciding(3, false).action, null);
});
