import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { GCProfiler } from 'node:v8';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { BufferGc } from './buffer-gc.ts';

const MIB = 1 << 20;

function subject(containerBytes: number, usedBytes: number) {
  const clock = new ManualClock();
  const heap = {
    percent: 0,
    usedBytes: () => usedBytes,
    setGrowthPercent: (percent: number) => {
      heap.percent = percent;
    },
    collectYoung: () => {},
  };
  return { clock, heap, gc: new BufferGc(clock, containerBytes, heap) };
}

test('the heap gets headroom during each run of large entries, and loses it in between', () => {
  const { clock, heap, gc } = subject(1024 * MIB, 32 * MIB);
  for (let round = 0; round < 2; round += 1) {
    for (let second = 0; second < 20; second += 1) {
      gc.appended(3, 4.5 * MIB);
      clock.advance(1000);
      assert.equal(heap.percent, 200);
    }
    clock.advance(10_000);
    assert.equal(heap.percent, 0);
  }
});

test('small entries and occasional large ones grant no headroom', () => {
  const { clock, heap, gc } = subject(1024 * MIB, 32 * MIB);
  for (let n = 0; n < 20; n += 1) {
    gc.appended(10_000, 10 * MIB);
    gc.appended(1, MIB);
    assert.equal(heap.percent, 0);
    clock.advance(3000);
  }
});

test('a small container or a large heap keeps V8’s default policy', () => {
  for (const { heap, gc } of [subject(256 * MIB, 32 * MIB), subject(1024 * MIB, 200 * MIB)]) {
    gc.appended(10, 15 * MIB);
    assert.equal(heap.percent, 0);
  }
});

test('snapshot chunks grant headroom like large entries', () => {
  const { heap, gc } = subject(1024 * MIB, 32 * MIB);
  for (let chunks = 0; chunks < 4; chunks++) gc.chunkPassed(MIB);
  assert.equal(heap.percent, 200);
});

test('the young generation is collected every few megabytes of chunks, even in a small container', () => {
  const gc = new BufferGc(new ManualClock(), 256 * MIB);
  const profiler = new GCProfiler();
  profiler.start();
  for (let chunks = 0; chunks < 80; chunks++) gc.chunkPassed(MIB);
  const young = profiler.stop().statistics.filter(({ gcType }) => gcType === 'Scavenge').length;
  assert.ok(young >= 20 && young < 40, `${young} collections`);
});

test('V8 supports --heap-growing-percent, since it would only warn about an unknown flag', () => {
  assert.match(execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' }), /--heap-growing-percent /);
});
