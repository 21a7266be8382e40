// @test {"releaseOnly": true}

import { test } from 'node:test';
import { assertSeedsPass, listSeeds } from './passing-seeds.ts';

test('seeds 31 to 50 keep the invariants, and every cluster recovers after the faults', async () => {
  await assertSeedsPass(listSeeds(31, 50));
});
