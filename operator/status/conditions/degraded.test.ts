import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  configurationOf,
  decisionOf,
  ledInstances,
  podOf,
  settledOf,
  startMs,
  volumeOf,
} from '../../observe/testing/healthy.ts';
import type { PodView, VolumeView } from '../../observe/types.ts';
import { isoTime, viewOf } from '../../view/cluster-view.ts';
import { statusOf } from '../status-of.ts';

/** The member db-2 is removed, and its new pod is a minute old. */
function findMessage(change: Partial<PodView>, phase: VolumeView['phase'], replacedMs = startMs - 70_000): string {
  const pod = podOf(2, { phase: 'Pending', isReady: false, createdMs: startMs - 60_000, ...change });
  const instances = ledInstances([2, { pod, volume: volumeOf(2, { phase }), report: null }]);
  const replacements = [{ name: 'db-2', at: isoTime(replacedMs) }];
  const view = viewOf(settledOf({}, { replacements }, { instances, configuration: configurationOf(2) }));
  return statusOf(view, decisionOf(), view.status).conditions!.find(({ type }) => type === 'Degraded')!.message;
}

test('a successor without a node or a volume degrades the cluster after a minute', () => {
  const unschedulable = { causes: [], message: 'no node' };
  assert.match(findMessage({ unschedulable }, 'Bound'), /replacement of db-2 .* cannot be scheduled: no node/);
  assert.match(findMessage({}, 'Pending'), /claim data-db-2 is not bound/);
});

test('a routine replacement, a slow image pull and a later scale-out do not degrade the cluster', () => {
  assert.match(findMessage({ createdMs: startMs - 59_000 }, 'Pending'), /No problems/);
  assert.match(findMessage({ createdMs: 0 }, 'Pending', startMs - 59_000), /No problems/);
  assert.match(findMessage({}, 'Bound'), /No problems/);
  assert.match(findMessage({}, 'Pending', 0), /No problems/);
});
