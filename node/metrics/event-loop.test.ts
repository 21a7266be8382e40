import assert from 'node:assert/strict';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { until } from '../../test/harness/until.ts';
import { EVENT_LOOP_SAMPLE_MS, monitorLongestDelay } from './event-loop.ts';

test('the longest delay excludes the sampling interval, survives reads, and ends after two periods', async (t) => {
  const intervalsNs = { max: 0, enable: () => true, reset: () => (intervalsNs.max = 0) };
  t.mock.timers.enable({ apis: ['setInterval'] });
  const longestSeconds = monitorLongestDelay(intervalsNs);
  assert.equal(longestSeconds(), 0);
  intervalsNs.max = (EVENT_LOOP_SAMPLE_MS + 1) * 1e6;
  assert.equal(longestSeconds(), 0.001);
  intervalsNs.max = (EVENT_LOOP_SAMPLE_MS + 2000) * 1e6;
  assert.deepEqual([longestSeconds(), longestSeconds()], [2, 2]);
  t.mock.timers.tick(30_000);
  await setImmediate();
  assert.equal(longestSeconds(), 2);
  t.mock.timers.tick(30_000);
  await setImmediate();
  assert.equal(longestSeconds(), 0);
});

test('a stall that spans the end of a period is reported', async (t) => {
  const intervalsNs = monitorEventLoopDelay({ resolution: EVENT_LOOP_SAMPLE_MS });
  t.after(() => intervalsNs.disable());
  t.mock.timers.enable({ apis: ['setInterval'] });
  const longestSeconds = monitorLongestDelay(intervalsNs);
  await until('the first sample', async () => intervalsNs.count > 0);
  await setImmediate();
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
  t.mock.timers.tick(30_000);
  await until('the stall to be reported', async () => longestSeconds() > 0.25, { timeoutMs: 5000 });
});
