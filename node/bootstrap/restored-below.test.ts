import assert from 'node:assert/strict';
import { mkdirSync, rmdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { DIRECTORY_FORMAT, RECORD_NAME } from '../data-directory/directory-record.ts';
import { encodeRecord } from '../data-directory/record-file.ts';
import { assertNoRestoreBelow } from './restored-below.ts';

function writeMember(directory: string, name: string, restoredAtMs?: number): void {
  const record = { founders: [{ name, incarnation: 'i' }], restoredAtMs };
  const identity = { incarnation: 'i', grant: { kind: 'Founder', record } };
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, RECORD_NAME), encodeRecord({ identity }, DIRECTORY_FORMAT));
}

test("the error names a restored directory one or two levels below, preferably the member's own", async (t) => {
  const volume = createTestDirectory(t);
  for (const name of ['m1', 'm2']) writeMember(join(volume, 'new', name), name, 1);
  for (const dataDir of [volume, join(volume, 'new')]) {
    await assert.rejects(assertNoRestoreBelow(dataDir, 'm2'), /--name m2 --data-dir \S+\/new\/m2\./);
    await assert.rejects(assertNoRestoreBelow(dataDir, 'other'), /--name (m\d) --data-dir \S+\/new\/\1\./);
  }
});

test('other members, deeper restores and unreadable directories are ignored', async (t) => {
  const volume = createTestDirectory(t);
  writeMember(join(volume, 'bootstrapped'), 'm1');
  writeMember(join(volume, 'a/b/c'), 'm1', 1);
  mkdirSync(join(volume, 'lost+found'), { mode: 0 });
  writeFileSync(join(volume, 'a', RECORD_NAME), 'not a record');
  // Root can read any directory, but not through a loop of links.
  symlinkSync(RECORD_NAME, join(volume, 'a/b', RECORD_NAME));
  try {
    await assertNoRestoreBelow(volume, 'm1');
  } finally {
    // Only root could remove it recursively.
    rmdirSync(join(volume, 'lost+found'));
  }
  await assertNoRestoreBelow(join(volume, 'missing'), 'm1');
});
