import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { type DiskSize, diskSizeIn, diskSizeOf, freshUnlessHung, lastMeasured } from './disk-size.ts';

test('a hung disk reports its last measurement', async () => {
  const measured = [
    { freeBytes: 2, sizeBytes: 4 },
    { freeBytes: 1, sizeBytes: 4 },
  ].map(async (size) => size);
  const hangs = new Promise<DiskSize>(() => {});
  const disk = lastMeasured(() => measured.shift() ?? hangs);
  assert.equal(disk(), null);
  await turn();
  assert.equal(disk()?.freeBytes, 2);
  await turn();
  for (let question = 0; question < 3; question++) {
    assert.equal(disk()?.freeBytes, 1);
    await turn();
  }
});

test('the disk size is reported for an existing directory, but not for a missing one', async () => {
  const { freeBytes, sizeBytes } = await diskSizeOf(import.meta.dirname);
  assert.ok(freeBytes <= sizeBytes && sizeBytes > 0);
  const disk = lastMeasured(() => diskSizeOf(`${import.meta.dirname}/none`));
  await turn();
  assert.equal(disk(), null);
});

test('only the first scrape waits for a hung disk, and a late measurement is kept', async (t) => {
  const keepAlive = setInterval(() => {}, 1000);
  t.after(() => clearInterval(keepAlive));
  let measured = Promise.withResolvers<DiskSize>();
  const disk = freshUnlessHung(() => measured.promise);
  const unknown = await disk();
  assert.equal(await Promise.race([disk(), turn('still waiting')]), unknown);
  measured.resolve({ freeBytes: 1, sizeBytes: 4 });
  measured = Promise.withResolvers();
  await turn();
  assert.equal((await disk()).freeBytes, 1);
});

test('blocks are counted in fragments, which virtiofs reports smaller than its block size', () => {
  const stats = { bsize: 1 << 20, frsize: 4096, blocks: 1000, bavail: 10 };
  assert.deepEqual(diskSizeIn(stats), { freeBytes: 40_960, sizeBytes: 4_096_000 });
});
