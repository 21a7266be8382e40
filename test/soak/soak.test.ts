// @test {"runsAlone": true, "releaseOnly": true}
// A single request timeout fails this test.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { seed } from '../seed.ts';

test('a short soak test on a small store has no findings', () => {
  const args = [
    join(import.meta.dirname, 'main.ts'),
    `--seed=${seed}`,
    '--keys=10000',
    '--episodes=1,2,3,4,5,6,7,8,9,10',
  ];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
  assert.match(stdout, /^10 episodes made [1-9]/m);
});
