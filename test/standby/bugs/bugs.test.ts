import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runBatch } from '../../simulation/batch.ts';
import { withBug } from '../../simulation/bugs/tree-with-bug.ts';
import type { Outcome } from '../../simulation/serve-seeds.ts';
import { bugs } from './table.ts';

for (const bug of bugs) {
  test(`the simulation finds replication that ${bug.name}`, async () => {
    const isFound = ({ failure }: Outcome): boolean => failure !== null && bug.finds.test(failure);
    const seeds = [bug.lastFoundBy, ...Array.from({ length: bug.seeds }, (_, at) => at + 1)].map(String);
    const outcomes = await withBug(bug, (root) =>
      runBatch({ subject: 'Standby', seeds, root, processes: 1, stopAt: isFound }),
    );
    const found = outcomes.find(isFound);
    const others = outcomes.flatMap(({ seed, failure }) => (failure === null ? [] : [`${seed}: ${failure}`]));
    assert.ok(found, `not found in ${bug.seeds} seeds; they found ${others.join('\n') || 'nothing'}`);
    console.log(`${bug.name}: seed ${found.seed}, ${found.failure}`);
  });
}
