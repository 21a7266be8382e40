import assert from 'node:assert/strict';
import { runBatch, type Subject } from '../batch.ts';
import type { Outcome } from '../serve-seeds.ts';
import type { Bug } from './table.ts';
import { withBug } from './tree-with-bug.ts';

/** Runs seeds until the simulation finds the injected bug. */
export async function assertFound(subject: Subject, bug: Bug): Promise<void> {
  const isFound = ({ failure }: Outcome): boolean => failure !== null && bug.finds.test(failure);
  const outcomes = await withBug(bug, (root) => simulateUntil(isFound, subject, bug, root));
  const found = outcomes.find(isFound);
  const others = outcomes.flatMap(({ seed, failure }) => (failure === null ? [] : [`${seed}: ${failure}`]));
  assert.ok(found, `not found in ${bug.seeds} seeds; they found ${others.join('\n') || 'nothing'}`);
  console.log(`${bug.name}: seed ${found.seed}, ${found.failure?.split('\n')[0]}`);
}

/**
 * Tries the seed that last found the bug first, because most code changes do not affect its run. Then tries all other
 * seeds.
 */
async function simulateUntil(
  isFound: (outcome: Outcome) => boolean,
  subject: Subject,
  { lastFoundBy, seeds }: Bug,
  root: string,
): Promise<readonly Outcome[]> {
  const known = await runBatch({ subject, seeds: [String(lastFoundBy)], root });
  if (known.some(isFound)) return known;
  const others = Array.from({ length: seeds }, (_, at) => at + 1).filter((seed) => seed !== lastFoundBy);
  return [...known, ...(await runBatch({ subject, seeds: others.map(String), root, stopAt: isFound }))];
}
