import { test } from 'node:test';
import { assertSeedsPass, listFirstSeeds } from '../../simulation/passing-seeds.ts';

test('60 runs with stale caches, killed and paused operators, and faults violate no invariant', async () => {
  await assertSeedsPass(listFirstSeeds(60), 'Operator');
});
