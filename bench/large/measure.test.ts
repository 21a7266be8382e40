// @test {"suite": "integration", "releaseOnly": true}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Load } from './load.ts';
import { measureLarge } from './measure.ts';

test('a failure in one round fails the benchmark, so that `bench all` does not keep its result', async (t) => {
  t.mock.method(console, 'log', () => {});
  const run = t.mock.fn(async () => {});
  const load: Load = { name: 'empty', describe: () => 'does nothing', size: 1, startsWith: 'nothing', run };
  await measureLarge([load], 1, 1, false);
  assert.equal(process.exitCode, undefined);
  run.mock.mockImplementationOnce(() => Promise.reject(new Error('a key is missing')));
  await measureLarge([load], 1, 2, false);
  assert.equal(process.exitCode, 1);
  process.exitCode = undefined;
});
