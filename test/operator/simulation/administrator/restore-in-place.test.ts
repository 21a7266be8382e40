import { test } from 'node:test';
import { simulate } from '../run.ts';

test('a cluster is restored in place despite crashes and mishaps, and again after the loss of its namespace', async () => {
  for (let seed = 1; seed <= 24; seed++) await simulate(seed, { task: 'restoreInPlace' });
});
