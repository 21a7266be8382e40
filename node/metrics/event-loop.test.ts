import assert from 'node:assert/strict';
import test from 'node:test';
import { EVENT_LOOP_SAMPLE_MS, monitorLongestDelay } from './event-loop.ts';

test('the longest delay excludes the sampling interval, survives reads, and ends after two periods', (t) => {
  const intervalsNs = { max: 0, enable: () => true, reset: () => (intervalsNs.max = 0) };
  t.mock.timers.enable({ apis: ['setInterval'] });
  const longestSeconds = monitorLongestDelay(intervalsNs);
  assert.equal(longestSeconds(), 0);
  intervalsNs.max = (EVENT_LOOP_SAMPLE_MS + 1) * 1e6;
  assert.equal(longestSeconds(), 0.001);
  intervalsNs.max = (EVENT_LOOP_SAMPLE_MS + 2000) * 1e6;
  assert.deepEqual([longestSeconds(), longestSeconds()], [2, 2]);
  t.mock.timers.tick(30_000);
  assert.equal(longestSeconds(), 2);
  t.mock.timers.tick(30_000);
  assert.equal(longestSeconds(), 0);
});
