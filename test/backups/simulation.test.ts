import assert from 'node:assert/strict';
import { test } from 'node:test';
import { replayCommand } from '../simulation/replay-command.ts';
import { simulateBackups } from './simulate.ts';

const SEEDS = 10;

test('backups keep their invariants through rollbacks, clones, expiration and clock jumps', async () => {
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const { failure } = await simulateBackups(String(seed));
    assert.equal(failure, null, `${failure}\n  ${replayCommand(String(seed), 'Backups')}`);
  }
});

test('a seed always produces the same run', async () => {
  assert.deepEqual((await simulateBackups('7')).trace, (await simulateBackups('7')).trace);
});
