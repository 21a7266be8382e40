import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ThreadUsage } from '../process-usage.ts';
import { type ThreadTimes, threadTable, threadTimes } from './thread-times.ts';

const thread = (id: number, name: string, cpuSeconds: number): ThreadUsage => ({ id, name, cpuSeconds });
const none: ThreadTimes = { leaderMain: 0, followerMain: 0, v8: 0, libuv: 0, rocksDb: 0, other: 0 };

test('threads are classified by process and by name', () => {
  const before = [thread(20, 'node-MainThread', 1), thread(10, 'node-MainThread', 1), thread(11, 'node-V8Worker', 1)];
  const after = [
    thread(10, 'node-MainThread', 2),
    thread(11, 'node-V8Worker', 3),
    thread(12, 'libuv-worker', 3),
    thread(13, 'rocksdb:low', 1),
    thread(14, 'rocksdb:high', 3),
    thread(15, 'SignalInspector', 5),
    thread(20, 'node-MainThread', 7),
  ];
  assert.deepEqual(threadTimes(before, after, [20, 10], 21), {
    leaderMain: 6,
    followerMain: 1,
    v8: 2,
    libuv: 3,
    rocksDb: 4,
    other: 5,
  });
});

test('the time of an exited thread is still counted, and a reused thread ID gives no negative time', () => {
  const before = [thread(1, 'node-MainThread', 0), thread(2, 'libuv-worker', 5), thread(3, 'libuv-worker', 5)];
  const after = [thread(1, 'node-MainThread', 2), thread(3, 'rocksdb:low', 1)];
  assert.deepEqual(threadTimes(before, after, [1], 6), { ...none, leaderMain: 2, other: 4 });
});

test('the per-kind times of the median round add up to its CPU time', () => {
  const rounds = [
    { cpuUsPerRequest: 900, threads: { ...none, v8: 1 } },
    { cpuUsPerRequest: 100, threads: { leaderMain: 2, followerMain: 3, v8: 2, libuv: 1, rocksDb: 1, other: 1 } },
    { cpuUsPerRequest: 50, threads: { ...none, libuv: 1 } },
  ];
  assert.equal(
    threadTable(new Map([['put', rounds]]))?.split('\n')[2],
    '| put | 20.0 | 50.0 | 20.0 | 10.0 | 10.0 | 10.0 |',
  );
});

test('with an even number of rounds, the two middle rounds are used', () => {
  const rounds = [
    { cpuUsPerRequest: 10, threads: { ...none, v8: 1 } },
    { cpuUsPerRequest: 30, threads: { ...none, libuv: 1 } },
  ];
  assert.equal(threadTable(new Map([['put', rounds]]))?.split('\n')[2], '| put | 0.0 | 0.0 | 5.0 | 15.0 | 0.0 | 0.0 |');
});

test('there is no table if thread statistics are unavailable', () => {
  assert.equal(threadTable(new Map([['put', [{ cpuUsPerRequest: 10, threads: null }]]])), null);
});
