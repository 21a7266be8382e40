/** Runs seeds of the member simulation for a test, which fails with a replay command if any seed does. */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { runBatch, type Subject } from './batch.ts';
import { replayCommand } from './replay-command.ts';

/** Runs the seeds from 1 to `count`, and returns their outcomes. */
export async function assertSeedsPass(count: number, subject: Subject = 'Members'): ReturnType<typeof runBatch> {
  const seeds = Array.from({ length: count }, (_, at) => String(1 + at));
  const outcomes = await runBatch({ subject, seeds, root: resolve(import.meta.dirname, '../..') });
  const failed = outcomes.filter(({ failure }) => failure !== null);
  assert.deepEqual(
    failed.map(({ seed, failure }) => `${failure}\n  ${replayCommand(seed, subject)}`),
    [],
  );
  assert.equal(outcomes.length, count);
  return outcomes;
}
