import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { LagBackpressure } from './lag-backpressure.ts';

function reportsPerSecond(isVoter: boolean, readWaitMs: number, diskLatencyMs = 0): number {
  let count = 0;
  const backpressure = new LagBackpressure({ clock: new ManualClock(), log: () => {}, report: () => void count++ });
  for (let nowMs = 0; nowMs < 1000; nowMs += 50)
    backpressure.tick(nowMs, { isVoter, readWaitMs, diskLatencyMs, lastAppliedMs: 0 });
  return count;
}

test('only a voter whose reads wait reports its lag', () => {
  assert.equal(reportsPerSecond(true, 600), 4);
  assert.equal(reportsPerSecond(true, 400), 0);
  assert.equal(reportsPerSecond(false, 600), 0);
});

test("a voter with a slow disk reports only a wait that the disk's latency does not explain", () => {
  assert.equal(reportsPerSecond(true, 3200, 800), 0);
  assert.equal(reportsPerSecond(true, 3800, 800), 4);
});
