// @test {"suite": "core", "needs": []}

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { acceptedDifferences } from './accepted-differences.ts';

test('the manual lists exactly the accepted differences', async () => {
  const page = await readFile(new URL('../../../docs/reference/etcd-api.md', import.meta.url), 'utf8');
  const section = page.slice(page.indexOf('\n### Wire protocol'), page.indexOf('\n### Unhealthy members'));
  assert.deepEqual(
    section.match(/^- .*/gm),
    acceptedDifferences.map(({ behavior }) => `- ${behavior}`),
  );
});
