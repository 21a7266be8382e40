import assert from 'node:assert/strict';
import test from 'node:test';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { type Shrink, watchMemoryPressure } from './memory-pressure.ts';

function watch(trim: (clock: ManualClock) => void = () => {}, shrinks: Shrink[] = []) {
  const clock = new ManualClock();
  const state = { limitMiB: 512, socketMiB: 0, liveMiB: 200, cacheMiB: 0, garbageMiB: 0, freeMiB: 0 };
  const seen = { reclaims: 0, isUnderPressure: false };
  const memory = {
    residentBytes: () => (state.liveMiB + state.cacheMiB + state.garbageMiB + state.freeMiB) * 2 ** 20,
    cacheBytes: () => state.cacheMiB * 2 ** 20,
    shrinkCache(how: Shrink) {
      const freedMiB = Math.min(state.cacheMiB, how === 'Step' ? 16 : Number.POSITIVE_INFINITY);
      if (freedMiB === 0) return false;
      state.cacheMiB -= freedMiB;
      state.garbageMiB += freedMiB;
      shrinks.push(how);
      return true;
    },
    trim() {
      state.freeMiB = 0;
      trim(clock);
    },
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

test('a trim that leaves space for garbage replaces the collection', () => {
  const after = watch();
  assert.deepEqual(after({ garbageMiB: 100, freeMiB: 120 }), [0, false]);
  assert.deepEqual(after({ garbageMiB: 200, freeMiB: 20 }), [1, false]);
});

test('live memory near the limit is pressure, and only growth repeats the collection at once', () => {
  const after = watch();
  assert.deepEqual(after({ liveMiB: 430 }), [1, true]);
  assert.deepEqual(after({ garbageMiB: 10 }), [1, true]);
  assert.deepEqual(after({ garbageMiB: 20 }), [2, true]);
  assert.deepEqual(after({ liveMiB: 300 }), [2, false]);
});

test('pressure shrinks the cache by one step per check, until there is space for garbage', () => {
  const shrinks: Shrink[] = [];
  const after = watch(undefined, shrinks);
  assert.deepEqual(after({ cacheMiB: 220 }, 0), [1, true]);
  assert.deepEqual(shrinks, ['Step']);
  assert.deepEqual(after({}, 2000), [4, false]);
  assert.deepEqual(shrinks, ['Step', 'Step', 'Step']);
});

test('close to the limit, the cache is dropped and collected in one check', () => {
  const shrinks: Shrink[] = [];
  assert.deepEqual(watch(undefined, shrinks)({ cacheMiB: 270 }, 0), [2, false]);
  assert.deepEqual(shrinks, ['Drop']);
});

test('garbage close to the limit does not shrink the cache', () => {
  const shrinks: Shrink[] = [];
  assert.deepEqual(watch(undefined, shrinks)({ cacheMiB: 200, garbageMiB: 100 }), [1, false]);
  assert.deepEqual(shrinks, []);
});

test('a large eviction is reclaimed once, and one that follows soon waits', () => {
  const after = watch();
  after({ cacheMiB: 128 });
  assert.deepEqual(after({ cacheMiB: 115, garbageMiB: 13 }), [0, false]);
  assert.deepEqual(after({ cacheMiB: 60, garbageMiB: 68 }), [1, false]);
  assert.deepEqual(after({ cacheMiB: 0, garbageMiB: 60 }), [1, false]);
  assert.deepEqual(after({}, 60_000), [2, false]);
});

test('the routine evictions of a large cache cause no collection', () => {
  const after = watch();
  after({ limitMiB: 4096 }, 2000);
  after({ cacheMiB: 1024 }, 2000);
  assert.deepEqual(after({ cacheMiB: 972, garbageMiB: 52 }, 2000), [0, false]);
  assert.deepEqual(after({ cacheMiB: 800, garbageMiB: 224 }, 2000), [1, false]);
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
