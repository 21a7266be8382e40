// @test {"alwaysRunsInCi": true}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { replayCommand } from '../simulation/replay-command.ts';
import { simulateStandby } from './simulate.ts';

/** Seed 74 is the first in which a former source refuses to erase its writes. */
const SEEDS = [...Array.from({ length: 50 }, (_, at) => at + 1), 74];

test('replication between two clusters keeps its invariants under faults and mistakes', async () => {
  const seen = new Set<string>();
  for (const seed of SEEDS) {
    const { failure, counts } = await simulateStandby(String(seed));
    assert.equal(failure, null, `${failure}\n  ${replayCommand(String(seed), 'Standby')}`);
    for (const event of counts.keys()) seen.add(event);
  }
  const expected = [
    'AwaitingSource -> Copying',
    'Following -> Copying',
    'Following -> Diverged',
    'Following -> Promoted',
    'Fenced -> Following',
    'Unverified -> Following',
    'failovers',
    'refusals to erase writes',
    'restores with a revision bump',
    'revisions with staged deletes',
  ];
  assert.deepEqual(
    expected.filter((event) => !seen.has(event)),
    [],
  );
});

test('a seed always produces the same run', async () => {
  assert.deepEqual((await simulateStandby('7')).trace, (await simulateStandby('7')).trace);
});
