import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RevisionTimeSampler } from './revision-time-sampler.ts';

test('the time is recorded when leadership starts, and at most every ten seconds during writes', () => {
  const sampler = new RevisionTimeSampler();
  assert.ok(sampler.isDue(0, 7));
  sampler.noted(0, 7);
  assert.ok(!sampler.isDue(99_999, 7), 'nothing was written');
  assert.ok(sampler.isDue(99_999, 8));
  sampler.noted(99_999, 8);
  assert.ok(!sampler.isDue(109_998, 9));
  assert.ok(sampler.isDue(109_999, 9));
});
