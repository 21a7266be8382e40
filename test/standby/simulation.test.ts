import assert from 'node:assert/strict';
import { test } from 'node:test';
import { replayCommand } from '../simulation/replay-command.ts';
import { simulateStandby } from './simulate.ts';

const SEEDS = 50;

test('replication between clusters keeps its invariants under faults and mistakes', async () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= SEEDS; seed += 1) {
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
    'clusters marked as replaced',
    'failovers',
    'refusals to erase writes',
    'reported losses',
    'reported rollbacks',
    'rollbacks of the source after a promotion',
    'second standbys in sync',
    'second standbys of a fenced source',
    'restores with a revision bump',
    'revisions with staged deletes',
    'sources that a follower fenced',
    'switchovers that were repeated for the mark',
  ];
  assert.deepEqual(
    expected.filter((event) => !seen.has(event)),
    [],
  );
});

test('a seed always produces the same run', async () => {
  assert.deepEqual((await simulateStandby('7')).trace, (await simulateStandby('7')).trace);
});
