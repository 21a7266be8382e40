import assert from 'node:assert/strict';
import { runBatch, type Subject } from '../batch.ts';
import type { Outcome } from '../serve-seeds.ts';
import type { Bug } from './table.ts';
import { withBug } from './tree-with-bug.ts';

/** Runs seeds until the simulation finds the injected bug. */
export async function assertFound(subject: Subject, bug: Bug): Promise<void> {
  const isFound = ({ failure }: Outcome): boolean => failure !== null && bug.finds.test(failure);
  const seeds = [bug.lastFoundBy, ...Array.from({ length: bug.seeds }, (_, at) => at + 1)].map(String);
  const outcomes = await withBug(bug, (root) => runBatch({ subject, seeds, root, processes: 1, stopAt: isFound }));
  const found = outcomes.find(isFound);
  const others = outcomes.flatMap(({ seed, failure }) => (failure === null ? [] : [`${seed}: ${failure}`]));
  assert.ok(found, `not found in ${bug.seeds} seeds; they found ${others.join('\n') || 'nothing'}`);
  console.log(`${bug.name}: seed ${found.seed}, ${found.failure}`);
}
