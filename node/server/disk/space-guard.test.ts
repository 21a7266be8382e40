import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { silentObserver } from '../api/observer.ts';
import { SpaceGuard } from './space-guard.ts';

/** A guard that rejects growth below 100 free bytes and allows it again at 150. */
function startGuard(disk: { freeBytes: number; archiveBytes: number }) {
  const clock = new ManualClock();
  const guard = new SpaceGuard({
    self: 1,
    clock,
    observer: silentObserver,
    freeBytes: async () => disk.freeBytes,
    giveUpArchive: async (bytes) => {
      const freed = Math.min(bytes, disk.archiveBytes);
      disk.archiveBytes -= freed;
      disk.freeBytes += freed;
      return freed;
    },
    reserveSpace: async () => {},
    lowBytes: 100,
    resumeBytes: 150,
  });
  return async (): Promise<boolean> => {
    clock.advance(1000);
    guard.tick();
    await setImmediate();
    return guard.isGrowthRefused;
  };
}

test('the log archive is trimmed before any write is rejected', async () => {
  const disk = { freeBytes: 500, archiveBytes: 200 };
  const isGrowthRefused = startGuard(disk);
  assert.equal(await isGrowthRefused(), false);
  assert.equal(disk.archiveBytes, 200);
  disk.freeBytes = 20;
  assert.equal(await isGrowthRefused(), false);
  assert.deepEqual(disk, { freeBytes: 150, archiveBytes: 70 });
  disk.freeBytes = 20;
  assert.equal(await isGrowthRefused(), true);
  assert.equal(disk.archiveBytes, 0);
});

test('the directory counts as deleted after two misses in a row, and then stays so', async (t) => {
  const clock = new ManualClock();
  const outcomes = ['EIO', 'EIO', 'ENOENT', 500, 'ENOENT', 20, 'ENOENT', 'ENOENT', 600];
  const reserveSpace = t.mock.fn(async (_freeBytes: number) => {});
  const freeBytes = async (): Promise<number> => {
    const code = outcomes.shift();
    return typeof code === 'number' ? code : assert.fail(Object.assign(new Error(code), { code }));
  };
  const limits = { lowBytes: 100, resumeBytes: 150, giveUpArchive: async () => 0 };
  const guard = new SpaceGuard({ self: 1, clock, observer: silentObserver, freeBytes, reserveSpace, ...limits });
  for (let count = 1; count <= 9; count += 1) {
    clock.advance(1000);
    guard.tick();
    await setImmediate();
    assert.equal(guard.isDirectoryDeleted, count >= 8);
  }
  assert.equal(guard.isGrowthRefused, false);
  assert.deepEqual(
    reserveSpace.mock.calls.flatMap((call) => call.arguments),
    [500, 20],
  );
});
