import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { verifySnapshot } from '../../node/restore/restore-snapshot.ts';
import { temporaryDirectory } from '../../test/harness/temporary-directory.ts';
import { convertInPlace } from './snapshot-conversion.ts';

const SNAPSHOT = new URL('../../node/migration/snapshot-file/testing/etcd-3.7.snapshot.gz', import.meta.url);

test('converts a fetched etcd snapshot in place, once', async () => {
  await using directory = await temporaryDirectory();
  const file = join(directory.path, 'fetched');
  await writeFile(file, gunzipSync(await readFile(SNAPSHOT)));
  await convertInPlace(file, true);
  const { header, hash } = await verifySnapshot(file);
  assert.equal(header.revision, 57);
  await convertInPlace(file, false);
  assert.equal((await verifySnapshot(file)).hash, hash);
  await assert.rejects(
    convertInPlace(file, true),
    /--preserve-revisions applies only to etcd snapshots, and .*fetched is not one/,
  );
  assert.deepEqual(await readdir(directory.path), ['fetched']);
});
