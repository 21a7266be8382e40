import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { BackupError } from './error.ts';
import { ifDiskIsFull } from './full-disk.ts';

test('translates a full disk, whichever layer reports it', {
  skip: process.platform !== 'linux' && 'platform: needs /dev/full',
}, async () => {
  const ofSystem: unknown = await writeFile('/dev/full', 'x').catch((error: unknown) => error);
  const ofRocksDb = new Error('While appending to file: /x/000004.log: No space left on device');
  for (const error of [ofSystem, ofRocksDb]) {
    const worded = ifDiskIsFull(error, 'there is no room');
    assert.ok(worded instanceof BackupError);
    assert.equal(worded.message, 'there is no room');
  }
  const other = new Error('broken');
  assert.equal(ifDiskIsFull(other, 'there is no room'), other);
});
