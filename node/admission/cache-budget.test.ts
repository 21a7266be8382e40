import assert from 'node:assert/strict';
import test from 'node:test';
import { CACHE_SHARE, CacheBudget } from './cache-budget.ts';

const MINUTE_MS = 60_000;

/** Returns a function that yields the budget in MiB at a minute. Pressure drops the cache. */
function budget() {
  const subject = new CacheBudget(CACHE_SHARE.byDefault);
  subject.update(512 * 2 ** 20, false, 0);
  return (minute: number, { limitMiB = 512, isUnderPressure = false } = {}) => {
    const bytes = subject.update(limitMiB * 2 ** 20, isUnderPressure, minute * MINUTE_MS);
    if (isUnderPressure) subject.shrink('Drop', bytes, minute * MINUTE_MS);
    return subject.update(limitMiB * 2 ** 20, isUnderPressure, minute * MINUTE_MS) / 2 ** 20;
  };
}

const PRESSURE = { isUnderPressure: true };

test('steps start from the size of the cache, are bounded, and end at the minimum even if reads pin memory', () => {
  const subject = new CacheBudget(CACHE_SHARE.atMost);
  const budgetMiB = (): number => Math.floor(subject.update(2 ** 31, true, 0) / 2 ** 20);
  const budgets = [budgetMiB()];
  while (subject.shrink('Step', 400 << 20, 0)) budgets.push(budgetMiB());
  assert.deepEqual(budgets, [1024, 336, 272, 208, 156, 117, 87, 65, 49, 37, 27, 19, 11, 4]);
});

test('the cache stays small until a minute after the pressure has ended, however long that lasted', () => {
  const at = budget();
  assert.equal(at(0), 64);
  for (let minute = 1; minute <= 30; minute += 0.25) assert.equal(at(minute, PRESSURE), 4);
  assert.deepEqual([at(30.9), at(31)], [4, 64]);
});

test('a cache that causes the pressure grows back ever more rarely, down to once per hour', () => {
  const at = budget();
  const holds: number[] = [];
  for (let minute = 0; holds.length < 8;) {
    const start = minute;
    at(minute, PRESSURE);
    while (at(minute) === 4) minute += 1;
    holds.push(minute - start);
  }
  assert.deepEqual(holds, [1, 2, 4, 8, 16, 32, 60, 60]);
});

test('pressure long after the cache has grown starts with the shortest hold again', () => {
  const at = budget();
  at(0, PRESSURE);
  at(1, PRESSURE);
  assert.deepEqual([at(2), at(3)], [4, 64]);
  at(13, PRESSURE);
  assert.equal(at(14), 64);
});

test('a higher limit ends the hold, and a lower one does not', () => {
  const at = budget();
  at(0, PRESSURE);
  assert.deepEqual([at(0.1, { limitMiB: 256 }), at(0.2, { limitMiB: 1024 })], [4, 128]);
});
