import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GCProfiler } from 'node:v8';
import { silentObserver } from '../server/observer.ts';
import { collectingChunks } from './collect-chunks.ts';

const MIB = 2 ** 20;

test('what is young is collected every few megabytes of chunks, which are still counted', () => {
  let countedBytes = 0;
  const observer = collectingChunks({
    ...silentObserver,
    snapshotBytes: (_direction, bytes) => {
      countedBytes += bytes;
    },
  });
  const profiler = new GCProfiler();
  profiler.start();
  for (let chunks = 0; chunks < 80; chunks++) observer.snapshotBytes('sent', MIB);
  const young = profiler.stop().statistics.filter(({ gcType }) => gcType === 'Scavenge').length;
  assert.ok(young >= 20 && young < 40, `${young} collections`);
  assert.equal(countedBytes, 80 * MIB);
});
