// @test {"releaseOnly": true}

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { WORKLOADS } from './workload.ts';

test('ordinary workloads of the usual size see no refusal, disconnection or lost lease', () => {
  const args = [join(import.meta.dirname, 'main.ts'), '--scale=1'];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
  assert.equal(stdout.match(/^PASSED /gm)?.length, WORKLOADS.length);
});
