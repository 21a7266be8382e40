// @test {"suite": "core"}

/** The short member simulation of `npm test`. simulation.test.ts runs more seeds. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { replayCommand } from './replay-command.ts';
import { simulate } from './simulate.ts';

test('10 seeds keep the invariants, and every cluster recovers after the faults', async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const { failure } = await simulate(String(seed));
    assert.equal(failure, null, `${failure}\n  ${replayCommand(String(seed))}`);
  }
});
