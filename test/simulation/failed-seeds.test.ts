// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Subject } from './batch.ts';
import { failedSeeds } from './failed-seeds.ts';
import { assertSeedsPass } from './passing-seeds.ts';

test('the scenario of each failed seed exists', () => {
  const scenarios = Object.values(failedSeeds).flatMap((failures) =>
    failures.flatMap(({ scenario }) => scenario ?? []),
  );
  const missing = scenarios.filter((file) => !existsSync(join(import.meta.dirname, '../..', file)));
  assert.deepEqual(missing, []);
});

for (const [subject, failures] of Object.entries(failedSeeds)) {
  const seeds = failures.flatMap((failure) => failure.seeds);
  if (seeds.length === 0) continue;
  test(`the seeds that once failed pass: ${subject}`, async () => {
    await assertSeedsPass(seeds, subject as Subject);
  });
}
