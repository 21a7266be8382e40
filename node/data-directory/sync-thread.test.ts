import assert from 'node:assert/strict';
import { mkdtempDisposable, open, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../../test/harness/until.ts';
import { SyncThread } from './sync-thread.ts';

test('the thread writes at the given position, reports errors, and declines large writes', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-sync-'));
  const path = join(directory.path, 'file');
  await using file = await open(path, 'w');
  await using readOnly = await open(path, 'r');
  const thread = SyncThread.start()!;
  await until('the thread to start', () => thread.tryWrite(file.fd, [], 0)?.then(() => true));

  await assert.rejects(thread.tryWrite(readOnly.fd, [Buffer.from('x')], 0)!, { code: 'EBADF' });
  assert.equal(thread.tryWrite(file.fd, [Buffer.alloc(100_000), Buffer.alloc(100_000)], 0), null);
  for (let n = 0; n < 200; n += 2) await thread.tryWrite(file.fd, [Buffer.of(n), Buffer.of(n + 1)], n);
  assert.deepEqual([...(await readFile(path))], [...Array(200).keys()]);
});
