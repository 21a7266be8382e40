import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { LeaderTime } from './leader-time.ts';

test("leader time continues from the store's time regardless of the clock, and stands still without a leader", () => {
  const clock = new ManualClock();
  clock.advance(1_000_000.7);
  const time = new LeaderTime(clock);
  time.begin(500);
  assert.equal(time.nowMs(), 500);
  clock.advance(20.5);
  assert.equal(time.nowMs(), 520);
  clock.advance(60_000);
  time.begin(520);
  clock.advance(3);
  assert.equal(time.nowMs(), 523);
});
