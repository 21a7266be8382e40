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
  return { clock, heap, room: new BufferGc(clock, containerBytes, heap) };
}

test('the heap has room for as long as large entries come in a row, and again when they come again', () => {
  const { clock, heap, room } = subject(1024 * MIB, 32 * MIB);
  for (let round = 0; round < 2; round += 1) {
    for (let second = 0; second < 20; second += 1) {
      room.appended(3, 4.5 * MIB);
      clock.advance(1000);
      assert.equal(heap.percent, 200);
    }
    clock.advance(10_000);
    assert.equal(heap.percent, 0);
  }
});

test('small entries make no room, however many, nor does a large one now and then', () => {
  const { clock, heap, room } = subject(1024 * MIB, 32 * MIB);
  for (let n = 0; n < 20; n += 1) {
    room.appended(10_000, 10 * MIB);
    room.appended(1, MIB);
    assert.equal(heap.percent, 0);
    clock.advance(3000);
  }
});

test('a small container and a large heap are left to V8', () => {
  for (const { heap, room } of [subject(256 * MIB, 32 * MIB), subject(1024 * MIB, 200 * MIB)]) {
    room.appended(10, 15 * MIB);
    assert.equal(heap.percent, 0);
  }
});

test('the chunks of a snapshot make room as large entries do', () => {
  const { heap, room } = subject(1024 * MIB, 32 * MIB);
  for (let chunks = 0; chunks < 4; chunks++) room.chunkPassed(MIB);
  assert.equal(heap.percent, 200);
});

test('what is young is collected every few megabytes of chunks, in a small container too', () => {
  const room = new BufferGc(new ManualClock(), 256 * MIB);
  const profiler = new GCProfiler();
  profiler.start();
  for (let chunks = 0; chunks < 80; chunks++) room.chunkPassed(MIB);
  const young = profiler.stop().statistics.filter(({ gcType }) => gcType === 'Scavenge').length;
  assert.ok(young >= 20 && young < 40, `${young} collections`);
});

test('this V8 knows the flag: it would only complain of one that it does not', () => {
  assert.match(execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' }), /--heap-growing-percent /);
});
