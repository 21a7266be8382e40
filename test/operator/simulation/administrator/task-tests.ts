/** The tests that a cluster survives each of the administrator's tasks. */
import { test } from 'node:test';
import { drawFeatures } from '../features.ts';
import { simulate } from '../run.ts';
import { taskNames } from './tasks.ts';

function findSeed(matches: (features: ReturnType<typeof drawFeatures>) => boolean): number {
  for (let seed = 1; ; seed++) if (matches(drawFeatures(seed))) return seed;
}

/** These few seeds cover every feature that applies to a single task. */
const taskSeeds = [
  findSeed(({ wording }) => wording === 'Unknown'),
  findSeed(({ wording }) => wording === '1.30'),
  findSeed(({ wording, hasMountErrors }) => wording === '1.37' && hasMountErrors),
  findSeed(({ hasMutatingWebhook, hasMountErrors }) => hasMutatingWebhook && !hasMountErrors),
];

/** Runs each task with two of the seeds, which rotate from task to task. The other half has the other two. */
export function testTasks(half: 0 | 1): void {
  for (const [index, task] of taskNames.entries()) {
    const seeds = taskSeeds.filter((_, at) => Math.floor(((index + at) % 4) / 2) === half);
    test(`the cluster survives the administrator's task ${task}`, async () => {
      for (const seed of seeds) await simulate(seed, { task });
    });
  }
}
