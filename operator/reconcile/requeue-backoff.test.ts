import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RequeueBackoff } from './requeue-backoff.ts';

test('a repeated action backs off up to ten seconds, and a different action does not', () => {
  const requeueBackoff = new RequeueBackoff();
  const action = { kind: 'RemoveFinalizer', toProtect: [], podsStay: false } as const;
  const delays = Array.from({ length: 9 }, () => requeueBackoff.afterAction(action));
  assert.deepEqual(delays, [0, 250, 500, 1000, 2000, 4000, 8000, 10_000, 10_000]);
  assert.equal(requeueBackoff.afterAction({ kind: 'AddFinalizer' }), 0);
});

test('a persistently stale view counts as a failure until a reconciliation completes', () => {
  const requeueBackoff = new RequeueBackoff();
  const tenTimes = () => Array.from({ length: 10 }, () => requeueBackoff.afterStaleView());
  assert.equal(requeueBackoff.isViewAlwaysStale, false);
  assert.deepEqual(tenTimes(), Array(10).fill(200));
  assert.equal(requeueBackoff.isViewAlwaysStale, true);
  assert.equal(requeueBackoff.afterStaleView(), null);
  requeueBackoff.completed();
  assert.deepEqual(tenTimes(), Array(10).fill(200));
});

test('a drain is renewed without a backoff', () => {
  const backoff = new RequeueBackoff();
  const delaysMs = Array.from({ length: 10 }, () => backoff.afterAction({ kind: 'LeaveServices', slot: 'db-3' }));
  assert.equal(Math.max(...delaysMs), 1000);
});
