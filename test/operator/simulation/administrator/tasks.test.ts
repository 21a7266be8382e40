/** Runs each of the administrator's tasks. more-tasks.test.ts repeats them with other features. */

import { test } from 'node:test';
import { simulate } from '../run.ts';
import { testTasks } from './task-tests.ts';

testTasks(0);

test('a scale-out blocks no repair under a quota or behind an expired certificate', async () => {
  for (const seed of [6, 26, 56, 70]) await simulate(seed, { task: 'endureLastingFaults' });
});

test('a disk that leaves a deleted node during a jump of the clock keeps its member', async () => {
  for (const seed of [119, 161]) await simulate(seed, { task: 'endureLastingFaults' });
});
