import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { createDirectoryAtomically } from './atomic-directory.ts';

test('an interrupted release leaves no files, and a finished one is complete', async (t) => {
  const directory = mkdtempSync(path.join(os.tmpdir(), 'quorate-whole-'));
  t.after(() => rmSync(directory, { recursive: true }));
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
