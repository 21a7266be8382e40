import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backoffMs } from './backoff.ts';

test('delays double up to the maximum, and do not overflow', () => {
  const delaysMs = [1, 2, 3, 4, 5, 6, 5000].map((failures) => backoffMs({ minMs: 10, maxMs: 100 }, failures));
  assert.deepEqual(delaysMs, [10, 20, 40, 80, 100, 100, 100]);
});

test('half of each delay is jitter', () => {
  assert.equal(
    backoffMs({ minMs: 100, maxMs: 100 }, 1, () => 0),
    50,
  );
});
