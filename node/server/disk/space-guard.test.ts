import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { silentObserver } from '../observer.ts';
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
