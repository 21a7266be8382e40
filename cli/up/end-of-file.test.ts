import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { endOfFile } from './end-of-file.ts';

test('reads the end of a file of any size', (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-end-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'm1.log');
  writeFileSync(file, 'short');
  assert.equal(endOfFile(file, 100), 'short');
  // A sparse file uses no disk space.
  truncateSync(file, 5_000_000_000);
  appendFileSync(file, 'last words');
  assert.equal(endOfFile(file, 10), 'last words');
});
