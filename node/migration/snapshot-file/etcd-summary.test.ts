import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { createTestDirectory } from '../../../test/harness/temporary-directory.ts';
import { verifySnapshotFile } from '../../data-directory/snapshot-file.ts';
import { systemDisk } from '../../data-directory/system-disk.ts';
import { summarizeEtcdSnapshot } from './etcd-summary.ts';
import { convertEtcdSnapshot } from './from-etcd.ts';

test('the summary of an etcd snapshot matches its conversion and creates no files', async (t) => {
  const directory = createTestDirectory(t);
  const [file, made] = [join(directory, 'etcd'), join(directory, 'made')];
  const content = gunzipSync(await readFile(new URL('testing/etcd-3.7.snapshot.gz', import.meta.url)));
  await writeFile(file, content);
  const { header, rowCount, sizeBytes, hash } = await summarizeEtcdSnapshot(file);
  assert.deepEqual(await readdir(directory), ['etcd']);
  assert.deepEqual([sizeBytes, hash], [content.length, content.toString('hex', content.length - 32)]);
  assert.ok(rowCount > 8, `${rowCount}`);
  await convertEtcdSnapshot(file, made, { keepsRevisions: true, scratchDirectory: join(directory, 'scratch') });
  assert.deepEqual(header, (await verifySnapshotFile(systemDisk, made)).header);
});
