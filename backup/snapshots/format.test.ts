/** Reads the stored sample backups of every format from `testing/`. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { parseKeys } from '../archive/encryption.ts';
import { Catalog, clustersAt } from '../catalog/catalog.ts';
import { DirectoryDestination } from '../destination/directory.ts';
import { readBack } from './read-back.ts';
import { readBackup } from './read-snapshot.ts';

test('reads plain and encrypted backups of format 1', async (t) => {
  const scratch = createTestDirectory(t);
  const destination = new DirectoryDestination(join(import.meta.dirname, 'testing/format-1'));
  const [clusterId] = await clustersAt(destination);
  const catalog = new Catalog(destination, clusterId!, parseKeys('keys', '1'.padStart(64, '0')));
  const hashes: string[] = [];
  for (const record of await catalog.records()) {
    hashes.push((await readBack(readBackup(catalog, record), join(scratch, record.id))).keysHash);
  }
  assert.deepEqual(hashes, [
    'a76dd0e5483631495fa8313eb3d013d01d6fe8217b741772c3746d35c62098e2',
    '8d181306bf36914affc7bb78a40eb3cb1529869797bf76ce5c55b54fab2542d3',
  ]);
});
