import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Pacing } from './requeue-backoff.ts';

test('an act that is made again and again waits longer each time, up to ten seconds; another one does not', () => {
  const pacing = new Pacing();
  const act = { kind: 'RemoveFinalizer', toShield: [], podsStay: false } as const;
  const delays = Array.from({ length: 9 }, () => pacing.afterAct(act));
  assert.deepEqual(delays, [0, 250, 500, 1000, 2000, 4000, 8000, 10_000, 10_000]);
  assert.equal(pacing.afterAct({ kind: 'AddFinalizer' }), 0);
});

test('a view that stays old is no old view but a failure, until a pass gets through', () => {
  const pacing = new Pacing();
  const tenTimes = () => Array.from({ length: 10 }, () => pacing.afterOldView());
  assert.equal(pacing.isViewAlwaysOld, false);
  assert.deepEqual(tenTimes(), Array(10).fill(200));
  assert.equal(pacing.isViewAlwaysOld, true);
  assert.equal(pacing.afterOldView(), null);
  pacing.passed();
  assert.deepEqual(tenTimes(), Array(10).fill(200));
});
