import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { runBatch } from '../../simulation/batch.ts';
import { replayCommand } from '../../simulation/replay-command.ts';

/**
 * The first ones, two in which volumes grow twice by a restart, one in which a volume of an earlier RaftCluster is scaled away, and one
 * in which a stopped operator goes on to write while another one passes.
 */
const seeds = [...Array.from({ length: 60 }, (_, at) => at + 1), 1106, 2443, 3951, 5465].map(String);

test(`with stale caches, killed and stopped operators, and faults, ${seeds.length} runs break no promise`, async () => {
  const outcomes = await runBatch({ subject: 'Operator', seeds, root: resolve(import.meta.dirname, '../../..') });
  const failed = outcomes.filter(({ failure }) => failure !== null);
  assert.deepEqual(
    failed.map(({ seed, failure }) => `${failure}\n  ${replayCommand(seed, 'Operator')}`),
    [],
  );
  assert.equal(outcomes.length, seeds.length);
});
