import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startMs, volumeOf } from '../../observe/testing/healthy.ts';
import type { ObservedInstance } from '../../observe/types.ts';
import { isResizeStuck, mustRestartToJoin } from './offline-resize.ts';
import { pod, type Situation, viewIn } from './testing/situation.ts';

const pendingFor = (seconds: number) => volumeOf(3, { resizePendingSinceMs: startMs - seconds * 1000 });

test('a resize is stuck after five minutes, unless its pod has restarted since, or pod or volume are leaving', () => {
  const cases: readonly (readonly [Partial<ObservedInstance>, boolean])[] = [
    [{}, true],
    [{ volume: pendingFor(299) }, false],
    [{ pod: pod(3, 'old', 300) }, true],
    [{ pod: pod(3, 'old', 299) }, false],
    [{ pod: pod(3, 'old', 9000, { deletionDueMs: startMs }) }, false],
    [{ pod: null, report: null }, false],
    [{ volume: { ...pendingFor(300), isTerminating: true } }, false],
    [{ volume: null }, false],
  ];
  for (const [change, expected] of cases) {
    const view = viewIn({ voters: 4, instances: { 3: { volume: pendingFor(300), ...change } } });
    assert.equal(isResizeStuck(view, view.instances[3]!), expected, JSON.stringify(change));
  }
});

test('a stuck resize goes first only for a wanted pod that a quorum confirms is no member', () => {
  const goesFirst = (situation: Situation) => {
    const view = viewIn({ spec: { replicas: 4 }, instances: { 3: { volume: pendingFor(300) } }, ...situation });
    return mustRestartToJoin(view, view.instances[3]!);
  };
  assert.equal(goesFirst({}), true);
  assert.equal(goesFirst({ voters: 4 }), false);
  assert.equal(goesFirst({ observed: { configuration: null } }), false);
  assert.equal(goesFirst({ status: { target: { replicas: 3, readReplicas: 0, generation: 1 } } }), false);
});
