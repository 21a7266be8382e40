// @test {"alwaysRunsInCi": true}

import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { runBatch } from '../../simulation/batch.ts';
import { replayCommand } from '../../simulation/replay-command.ts';

/**
 * The first seeds, plus two in which volumes expand twice through a restart, one in which a scale-down removes a volume
 * of an earlier RaftCluster, and one in which a paused operator resumes writing while another reconciles. In seed 73,
 * a StatefulSet loses its label and cannot be written. Seed 114 orphans a test Job, 217 repairs serving voters with a
 * broken image, and in 330 an initial member misses its snapshot. In 179, a scale-in needs a rollout to make room.
 * In 271, a failing repair of one of two voters leaves the other unready.
 */
const seeds = [
  ...Array.from({ length: 60 }, (_, at) => at + 1),
  73,
  114,
  179,
  217,
  271,
  330,
  1106,
  2443,
  3951,
  5465,
].map(String);

test(`${seeds.length} runs with stale caches, killed and paused operators, and faults violate no invariant`, async () => {
  const outcomes = await runBatch({ subject: 'Operator', seeds, root: resolve(import.meta.dirname, '../../..') });
  const failed = outcomes.filter(({ failure }) => failure !== null);
  assert.deepEqual(
    failed.map(({ seed, failure }) => `${failure}\n  ${replayCommand(seed, 'Operator')}`),
    [],
  );
  assert.equal(outcomes.length, seeds.length);
});
