/** The operator simulation continues after the seeds of smoke.test.ts. more-seeds.test.ts continues after these. */
import { test } from 'node:test';
import { assertSeedsPass, listSeeds } from '../../simulation/passing-seeds.ts';

test('seeds 6 to 25, with stale caches, killed and paused operators, and faults, violate no invariant', async () => {
  await assertSeedsPass(listSeeds(6, 25), 'Operator');
});
