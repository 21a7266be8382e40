// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import test from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';

test('entries that touch every key are applied with a heap that cannot hold the keys', async (t) => {
  const directory = createTestDirectory(t);
  const script = fileURLToPath(new URL('./testing/large-entries.ts', import.meta.url));
  const { stdout } = await promisify(execFile)(process.execPath, [
    // With the default young generation, which is larger than this heap, every collection would be a full one.
    '--max-semi-space-size=2',
    '--max-old-space-size=32',
    script,
    directory,
    '60000',
  ]);
  assert.equal(stdout, '1\n');
});
