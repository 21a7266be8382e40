import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { createDirectoryAtomically } from './atomic-directory.ts';

test('an interrupted release leaves no files, and a finished one is complete', async (t) => {
  const directory = createTestDirectory(t);
  const target = path.join(directory, 'deep/release');
  const interrupted = createDirectoryAtomically(target, async (unfinished) => {
    writeFileSync(path.join(unfinished, 'a'), '');
    assert.deepEqual(readdirSync(path.dirname(target)), [path.basename(unfinished)]);
    throw new Error('no space');
  });
  await assert.rejects(interrupted, /no space/);
  assert.deepEqual(readdirSync(path.dirname(target)), []);

  mkdirSync(target);
  await createDirectoryAtomically(target, async (unfinished) => writeFileSync(path.join(unfinished, 'a'), ''));
  assert.deepEqual(readdirSync(target), ['a']);
  assert.equal(statSync(target).mode & 0o777, 0o755, 'others can read it');
  assert.deepEqual(readdirSync(path.dirname(target)), ['release']);
});
