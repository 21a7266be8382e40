// @test {"suite": "core"}

/** The short operator simulation of `npm test`. simulation.test.ts runs more seeds. */
import { test } from 'node:test';
import { simulate } from './run.ts';

for (let seed = 1; seed <= 5; seed++) {
  test(`the operator violates no invariant with seed ${seed}`, async () => {
    await simulate(seed);
  });
}
