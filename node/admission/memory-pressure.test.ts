import assert from 'node:assert/strict';
import test from 'node:test';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { watchMemoryPressure } from './memory-pressure.ts';

function watch(trim: (clock: ManualClock) => void = () => {}) {
  const clock = new ManualClock();
  const state = { limitMiB: 512, socketMiB: 0, liveMiB: 200, cacheMiB: 0, garbageMiB: 0 };
  const seen = { reclaims: 0, isUnderPressure: false };
  const memory = {
    residentBytes: () => (state.liveMiB + state.cacheMiB + state.garbageMiB) * 2 ** 20,
    cacheBytes: () => state.cacheMiB * 2 ** 20,
    trim: () => trim(clock),
    reclaim() {
      state.garbageMiB = 0;
      seen.reclaims += 1;
      clock.sleepThrough(100);
    },
  };
  const readLimit = () => ({ bytes: state.limitMiB * 2 ** 20, socketBytes: state.socketMiB * 2 ** 20 });
  watchMemoryPressure(memory, readLimit, clock, (isUnderPressure) => Object.assign(seen, { isUnderPressure }));
  return (change: Partial<typeof state>, afterMs = 500) => {
    Object.assign(state, change);
    clock.advance(afterMs);
    return [seen.reclaims, seen.isUnderPressure];
  };
}

test('garbage is reclaimed only near the limit, and does not count as pressure', () => {
  const after = watch();
  assert.deepEqual(after({ garbageMiB: 200 }), [0, false]);
  assert.deepEqual(after({ garbageMiB: 220 }), [1, false]);
});

test('live memory near the limit is pressure, and only growth repeats the collection at once', () => {
  const after = watch();
  assert.deepEqual(after({ liveMiB: 430 }), [1, true]);
  assert.deepEqual(after({ garbageMiB: 10 }), [1, true]);
  assert.deepEqual(after({ garbageMiB: 20 }), [2, true]);
  assert.deepEqual(after({ liveMiB: 300 }), [2, false]);
});

test('a large eviction is reclaimed once, and one that follows soon waits', () => {
  const after = watch();
  after({ cacheMiB: 128 });
  assert.deepEqual(after({ cacheMiB: 115, garbageMiB: 13 }), [0, false]);
  assert.deepEqual(after({ cacheMiB: 60, garbageMiB: 68 }), [1, false]);
  assert.deepEqual(after({ cacheMiB: 0, garbageMiB: 60 }), [1, false]);
  assert.deepEqual(after({}, 60_000), [2, false]);
});

test('far from the limit, free pages are trimmed every ten seconds, without a collection', (t) => {
  const trim = t.mock.fn();
  assert.deepEqual(watch(trim)({}, 35_000), [0, false]);
  assert.equal(trim.mock.callCount(), 3);
});

test('slow trims of a fragmented heap are rare', (t) => {
  const trim = t.mock.fn((clock: ManualClock) => clock.sleepThrough(50));
  watch(trim)({}, 100_000);
  assert.equal(trim.mock.callCount(), 2);
});

test('a lowered limit and socket buffers cause pressure', () => {
  const after = watch();
  assert.deepEqual(after({ limitMiB: 240 }, 2000), [1, true]);
  assert.deepEqual(after({ limitMiB: 512 }, 2000), [1, false]);
  assert.deepEqual(after({ socketMiB: 250 }, 2000), [1, true]);
});
