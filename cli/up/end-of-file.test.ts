import assert from 'node:assert/strict';
import { appendFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { endOfFile } from './end-of-file.ts';

test('reads the end of a file of any size', (t) => {
  const directory = createTestDirectory(t);
  const file = join(directory, 'm1.log');
  writeFileSync(file, 'short');
  assert.equal(endOfFile(file, 100), 'short');
  // A sparse file uses no disk space.
  truncateSync(file, 5_000_000_000);
  appendFileSync(file, 'last words');
  assert.equal(endOfFile(file, 10), 'last words');
});
