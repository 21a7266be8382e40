// @test {"releaseOnly": true}

import { test } from 'node:test';
import { assertSeedsPass, listSeeds } from '../../simulation/passing-seeds.ts';

test('seeds 26 to 60, with stale caches, killed and paused operators, and faults, violate no invariant', async () => {
  await assertSeedsPass(listSeeds(26, 60), 'Operator');
});
