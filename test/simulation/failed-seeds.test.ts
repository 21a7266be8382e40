// @test {"suite": "integration"}

import { test } from 'node:test';
import { failedSeeds } from './failed-seeds.ts';
import { assertSeedsPass } from './passing-seeds.ts';

for (const { subject, seed, fault } of failedSeeds) {
  test(`seed ${seed} of ${subject} passes, which once failed: ${fault}`, async () => {
    await assertSeedsPass([seed], subject);
  });
}
