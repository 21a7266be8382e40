// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { obstacles } from './obstacles.ts';

test("the manual's common states are exactly those in which the simulation accepts a wait", () => {
  const page = readFileSync(new URL('../../../../docs/kubernetes/manual-intervention.md', import.meta.url), 'utf8');
  const section = page.split('\n## ').find((text) => text.startsWith('Common states'))!;
  const firstColumn = [...section.matchAll(/^\| (.+?) \|/gm)].map(([, cell]) => cell);
  assert.deepEqual(firstColumn, ['State', ...Object.keys(obstacles)]);
});
