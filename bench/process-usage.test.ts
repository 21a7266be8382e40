import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseStat } from './process-usage.ts';

test('a stat yields the ID, the name, and the sum of user and system CPU time', () => {
  const stat = '26019 (libuv-worker) S 25925 25800 24809 0 -1 4194368 8202 0 0 0 125 75 0 0 20 0 14 0 8111 1 2';
  assert.deepEqual(parseStat(stat), { id: 26019, name: 'libuv-worker', cpuSeconds: 2 });
});

test('a name may contain spaces and parentheses', () => {
  const stat = '7 (a (b) 1 2) R 1 1 1 0 -1 0 0 0 0 0 50 0 0 0 20 0 1 0 1 1 1';
  assert.deepEqual(parseStat(stat), { id: 7, name: 'a (b) 1 2', cpuSeconds: 0.5 });
});
