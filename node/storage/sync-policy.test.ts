import assert from 'node:assert/strict';
import test from 'node:test';
import { SyncPolicy } from './sync-policy.ts';

/** How many of `count` writes held up the main thread, and for how long, on a disk that takes `msOf(n)` for the n-th. */
function heldUp(pace: SyncPolicy, count: number, msOf: (n: number) => number): { writes: number; ms: number } {
  const held = { writes: 0, ms: 0 };
  for (let n = 0; n < count; n += 1) {
    if (!pace.takesNextHere()) continue;
    held.writes += 1;
    held.ms += msOf(n);
    pace.tookHere(msOf(n));
  }
  return held;
}

test('a fast disk is waited for on the main thread, also while the processor is busy now and then', () => {
  assert.equal(heldUp(new SyncPolicy(), 10_000, () => 0.1).writes, 10_000);
  assert.equal(heldUp(new SyncPolicy(), 10_000, (n) => (n % 20 === 0 ? 8 : 0.2)).writes, 10_000);
});

test('a slow disk, and one that stalls now and then, hold the main thread up for a small part of the time', () => {
  for (const msOf of [() => 10, () => 2, () => 500, (n: number) => (n % 100 === 0 ? 50 : 0.1)]) {
    const { ms } = heldUp(new SyncPolicy(), 100_000, msOf);
    assert.ok(ms < 0.2 * 100_000, `${ms} ms in 100,000 writes`);
  }
});

test('a disk that was slow for long is soon trusted again', () => {
  const pace = new SyncPolicy();
  heldUp(pace, 100_000, () => 10);
  assert.ok(heldUp(pace, 1_000, () => 0.1).writes > 500);
});

test('a stall of seconds is paid back before the next one can be felt', () => {
  const pace = new SyncPolicy();
  heldUp(pace, 1, () => 3000);
  assert.equal(heldUp(pace, 59_000, () => 0.1).writes, 0);
  assert.ok(heldUp(pace, 2_000, () => 0.1).writes > 500);
});

test('a machine that was paused for an hour in the middle of a write trusts its disk again', () => {
  const pace = new SyncPolicy();
  heldUp(pace, 1, () => 3_600_000);
  heldUp(pace, 100_000, () => 0.1);
  assert.equal(heldUp(pace, 1_000, () => 0.1).writes, 1_000);
});
