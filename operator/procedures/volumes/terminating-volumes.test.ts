import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../decide/decide.ts';
import { configurationOf, ledInstances, podOf, settledOf, volumeOf } from '../../observe/testing/healthy.ts';
import { viewOf } from '../../view/cluster-view.ts';

/** The decision for three instances with this many members, where the last instance has a terminating volume. */
function deciding(members: number, isReleased: boolean) {
  const volume = volumeOf(2, { isTerminating: true, isReleased });
  const instances = ledInstances([2, { pod: podOf(2, { isReady: false }), volume, report: null }]);
  return decide(viewOf(settledOf({}, {}, { instances, configuration: configurationOf(members) })));
}

test("a pod that holds a former member's terminating volume is deleted so that a new member can join", () => {
  for (const isReleased of [false, true]) {
    const { action } = deciding(2, isReleased);
    assert.ok(action?.kind === 'DeletePod');
    assert.equal(action.pod.name, 'db-2');
  }
});

test('a current member keeps its pod after its volume is deleted', () => {
  assert.equal(deciding(3, false).action, null);
});
