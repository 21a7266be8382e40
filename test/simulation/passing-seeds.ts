/** Runs seeds of a simulation for a test, which fails with a replay command if any seed does. */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { runBatch, type Subject } from './batch.ts';
import { replayCommand } from './replay-command.ts';

/** Includes both ends. */
export function listSeeds(first: number, last: number): number[] {
  return Array.from({ length: last - first + 1 }, (_, at) => first + at);
}

export async function assertSeedsPass(
  seeds: readonly number[],
  subject: Subject = 'Members',
): ReturnType<typeof runBatch> {
  const outcomes = await runBatch({ subject, seeds: seeds.map(String), root: resolve(import.meta.dirname, '../..') });
  const failed = outcomes.filter(({ failure }) => failure !== null);
  assert.deepEqual(
    failed.map(({ seed, failure }) => `${failure}\n  ${replayCommand(seed, subject)}`),
    [],
  );
  assert.equal(outcomes.length, seeds.length);
  return outcomes;
}
