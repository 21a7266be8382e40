/** Linux accepts writes to /dev/null, but fails to sync it. An operation on it succeeds only if it skips the sync. */
import assert from 'node:assert/strict';
import { open } from 'node:fs/promises';
import { test } from 'node:test';
import { until } from '../../test/harness/until.ts';
import { SyncThread } from './sync-thread.ts';
import { systemDisk } from './system-disk.ts';

const UNSYNCABLE = '/dev/null';
const SYNC_FAILED = { code: 'EINVAL' };
const onLinux = { skip: process.platform !== 'linux' };
const chunks = [Buffer.from('batch')];

test('every sync of the disk reaches the kernel, and reports its failure', onLinux, async (t) => {
  const file = await systemDisk.open(UNSYNCABLE, 'write');
  t.after(() => file.close());
  await file.write(chunks, 0);
  await assert.rejects(file.writeDurably(chunks, 0), SYNC_FAILED);
  await assert.rejects(file.sync(), SYNC_FAILED);
  await assert.rejects(systemDisk.syncDirectory(UNSYNCABLE), SYNC_FAILED);
});

test('a write on the sync thread reaches the kernel with its sync, and reports its failure', onLinux, async () => {
  await using file = await open(UNSYNCABLE, 'w');
  const thread = SyncThread.start()!;
  await assert.rejects(
    until('the thread to start', () => thread.tryWrite(file.fd, chunks, 0)?.then(() => true)),
    SYNC_FAILED,
  );
});
