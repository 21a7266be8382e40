// @test {"suite": "packaging", "needs": ["debian-12"]}

import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { runCommand } from '../run-command.ts';
import { type ArchiveEntry, filesBelow } from './entries.ts';
import { tarOf } from './tar.ts';

const modifiedAt = new Date('2026-01-02T03:04:05Z');

test('the same files produce the same archive, regardless of their order, times and owners', async (t) => {
  const directory = createTestDirectory(t);
  mkdirSync(path.join(directory, 'deep/deeper'), { recursive: true });
  writeFileSync(path.join(directory, 'deep/deeper/program'), 'runs', { mode: 0o700 });
  writeFileSync(path.join(directory, 'text'), 'ümlaut', { mode: 0o600 });
  const entries: readonly ArchiveEntry[] = [
    ...filesBelow(directory, 'app'),
    { path: 'data', content: 'Folder', owner: 7 },
    { path: 'note', content: { text: 'short' } },
  ];
  const archive = await tarOf(entries, modifiedAt);
  writeFileSync(path.join(directory, 'text'), 'ümlaut');
  chmodSync(path.join(directory, 'text'), 0o664);
  assert.deepEqual(await tarOf([...entries].reverse(), modifiedAt), archive);

  writeFileSync(path.join(directory, 'archive.tar'), archive);
  const list = runCommand('tar', [
    '--list',
    '--verbose',
    '--numeric-owner',
    '--utc',
    '--file',
    `${directory}/archive.tar`,
  ]);
  assert.deepEqual(
    list
      .trimEnd()
      .split('\n')
      .map((line) => line.replaceAll(/ +/g, ' ')),
    [
      'drwxr-xr-x 0/0 0 2026-01-02 03:04 app',
      'drwxr-xr-x 0/0 0 2026-01-02 03:04 app/deep',
      'drwxr-xr-x 0/0 0 2026-01-02 03:04 app/deep/deeper',
      '-rwxr-xr-x 0/0 4 2026-01-02 03:04 app/deep/deeper/program',
      '-rw-r--r-- 0/0 7 2026-01-02 03:04 app/text',
      'drwxr-xr-x 7/7 0 2026-01-02 03:04 data',
      '-rw-r--r-- 0/0 5 2026-01-02 03:04 note',
    ],
  );
});

test('a duplicate or missing file fails the archive', async () => {
  const entry: ArchiveEntry = { path: 'a', content: { copyOf: '/absent' } };
  await assert.rejects(tarOf([entry, entry], modifiedAt), /a: duplicate path in the archive/);
  await assert.rejects(tarOf([entry], modifiedAt), /ENOENT.*\/absent/);
});
