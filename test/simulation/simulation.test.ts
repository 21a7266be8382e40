import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertSeedsPass, listFirstSeeds } from './passing-seeds.ts';
import { simulate } from './simulate.ts';

test('runs of the same seed are identical, and runs of different seeds are not', async () => {
  for (const seed of ['1', '2', '4', '12']) {
    const [one, other] = [await simulate(seed), await simulate(seed)];
    assert.equal(one.digest, other.digest, `seed ${seed}`);
    assert.equal(one.stepCount, other.stepCount);
  }
  assert.notEqual((await simulate('1')).digest, (await simulate('2')).digest);
});

test('50 seeds keep the invariants, and every cluster recovers after the faults', async () => {
  await assertSeedsPass(listFirstSeeds(50));
});
