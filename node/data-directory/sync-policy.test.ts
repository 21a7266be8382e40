import assert from 'node:assert/strict';
import test from 'node:test';
import { SyncPolicy } from './sync-policy.ts';

/** Counts how many of `count` writes blocked the main thread, and for how long, if the nth write takes `msOf(n)`. */
function measureBlocking(
  policy: SyncPolicy,
  count: number,
  msOf: (n: number) => number,
): { writes: number; ms: number } {
  const held = { writes: 0, ms: 0 };
  for (let n = 0; n < count; n += 1) {
    if (!policy.shouldBlockNext()) continue;
    held.writes += 1;
    held.ms += msOf(n);
    policy.recordBlocking(msOf(n));
  }
  return held;
}

test('writes to a fast disk stay on the main thread despite occasional CPU contention', () => {
  assert.equal(measureBlocking(new SyncPolicy(), 10_000, () => 0.1).writes, 10_000);
  assert.equal(measureBlocking(new SyncPolicy(), 10_000, (n) => (n % 20 === 0 ? 8 : 0.2)).writes, 10_000);
});

test('a slow or intermittently stalling disk blocks the main thread only a small share of the time', () => {
  for (const msOf of [() => 10, () => 2, () => 500, (n: number) => (n % 100 === 0 ? 50 : 0.1)]) {
    const { ms } = measureBlocking(new SyncPolicy(), 100_000, msOf);
    assert.ok(ms < 0.2 * 100_000, `${ms} ms in 100,000 writes`);
  }
});

test('writes return to the main thread soon after a long slow period ends', () => {
  const policy = new SyncPolicy();
  measureBlocking(policy, 100_000, () => 10);
  assert.ok(measureBlocking(policy, 1_000, () => 0.1).writes > 500);
});

test('a stall of several seconds is repaid before the next one can block the main thread', () => {
  const policy = new SyncPolicy();
  measureBlocking(policy, 1, () => 3000);
  assert.equal(measureBlocking(policy, 59_000, () => 0.1).writes, 0);
  assert.ok(measureBlocking(policy, 2_000, () => 0.1).writes > 500);
});

test('writes return to the main thread after a one-hour machine pause during a write', () => {
  const policy = new SyncPolicy();
  measureBlocking(policy, 1, () => 3_600_000);
  measureBlocking(policy, 100_000, () => 0.1);
  assert.equal(measureBlocking(policy, 1_000, () => 0.1).writes, 1_000);
});
