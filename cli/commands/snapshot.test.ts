import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Command } from 'commander';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { define, parseInitialCluster } from './snapshot.ts';

test('status and restore do not quote a source that they cannot read', async (t) => {
  const directory = createTestDirectory(t);
  const missing =
    'the snapshot file does not exist: check its path. If it is a URL, download it first with quorate snapshot fetch';
  for (const [source, message] of [
    ['https://user:secret@backups/db', missing],
    ['user:secret@backups/db', missing],
    [
      `db?signature=${'secret'.repeat(50)}`,
      "cannot read the snapshot file: ENAMETOOLONG (check the file's path and permissions). If it is a URL, " +
        'download it first with quorate snapshot fetch',
    ],
    [directory, 'the snapshot is not a regular file: give the path of a file, or - for standard input'],
  ] as const) {
    for (const args of [['status'], ['restore', `--data-dir=${join(directory, 'restored')}`]]) {
      const command = new Command();
      define(command);
      await assert.rejects(command.parseAsync([...args, source], { from: 'user' }), { message });
    }
  }
});

test('parses --initial-cluster into names and peer addresses', () => {
  assert.deepEqual(parseInitialCluster('m1=10.0.0.1:2380, m2=[::1]:2380'), [
    { name: 'm1', peerAddress: '10.0.0.1:2380' },
    { name: 'm2', peerAddress: '[::1]:2380' },
  ]);
  for (const [wrong, message] of [
    ['m1', /'m1' must have the form NAME=HOST:PORT/],
    ['m1=host', /must have the form/],
    ['m1=a:1,m1=b:1', /'m1' is listed twice/],
    ['m1=a:1,m2=a:1', /'a:1' is listed twice/],
  ] as const) {
    assert.throws(() => parseInitialCluster(wrong), message);
  }
});
