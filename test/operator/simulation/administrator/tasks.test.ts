/** Runs each of the administrator's tasks. */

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

for (const task of taskNames) {
  test(`the cluster survives the administrator's task ${task}`, async () => {
    for (const seed of taskSeeds) await simulate(seed, { task });
  });
}

test('a scale-out blocks no repair under a quota or behind an expired certificate', async () => {
  for (const seed of [6, 26, 56, 70]) await simulate(seed, { task: 'endureLastingFaults' });
});

test('a disk that leaves a deleted node during a jump of the clock keeps its member', async () => {
  for (const seed of [119, 161]) await simulate(seed, { task: 'endureLastingFaults' });
});
