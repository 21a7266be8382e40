import assert from 'node:assert/strict';
import { test } from 'node:test';
import { classifyUnschedulable } from '../../observe/pod-causes.ts';
import type { PodView } from '../../observe/types.ts';
import { ledSlots, podOf, settledOf, startMs, volumeOf } from '../../status/testing/healthy.ts';
import { decide } from '../decide.ts';
import { viewOf } from '../view/cluster-view.ts';

const unscheduled: Partial<PodView> = {
  isReady: false,
  phase: 'Pending',
  node: null,
  unschedulable: classifyUnschedulable('persistentvolumeclaim "data-db-2" not found'),
};
const actionFor = (pod: Partial<PodView>, volume = null as ReturnType<typeof volumeOf> | null) =>
  decide(
    viewOf(
      settledOf({}, {}, { slots: ledSlots([2, { pod: podOf(2, { ...unscheduled, ...pod }), volume, report: null }]) }),
    ),
  ).action;

test('an unscheduled pod that lost its claim is recreated with a new claim', () => {
  const action = actionFor({ createdMs: startMs - 10_000 });
  assert.ok(action?.kind === 'DeletePod' && action.pod.name === 'db-2');
});

test('a pod that is new, has its claim or is running is left alone', () => {
  assert.equal(actionFor({ createdMs: startMs - 1000 }), null);
  assert.equal(actionFor({ createdMs: startMs - 10_000 }, volumeOf(2)), null);
  const { node } = podOf(2);
  assert.equal(actionFor({ createdMs: startMs - 10_000, node }), null);
});
