/** The member simulation continues after the seeds of smoke.test.ts. more-seeds.test.ts continues after these. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertSeedsPass, listSeeds } from './passing-seeds.ts';
import { replayCommand } from './replay-command.ts';
import { simulate } from './simulate.ts';

test('runs of the same seed are identical, and runs of different seeds are not', async () => {
  const seeds = ['1', '2', '4', '12'];
  const digests = new Set<unknown>();
  for (const seed of seeds) {
    const [one, other] = [await simulate(seed), await simulate(seed)];
    assert.equal(one.failure, null, `${one.failure}\n  ${replayCommand(seed)}`);
    assert.equal(one.digest, other.digest, `seed ${seed}`);
    assert.equal(one.stepCount, other.stepCount);
    digests.add(one.digest);
  }
  assert.equal(digests.size, seeds.length);
});

test('seeds 11 to 30 keep the invariants, and every cluster recovers after the faults', async () => {
  await assertSeedsPass(listSeeds(11, 30));
});
