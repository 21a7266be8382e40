import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { EntryKind } from '../../node/raft/types.ts';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { ArchivedLog } from '../catalog/archived-log.ts';
import { Catalog } from '../catalog/catalog.ts';
import { compared } from '../catalog/testing/records.ts';
import { DirectoryDestination } from '../destination/directory.ts';
import { pruneBackups } from './prune.ts';

/** Prunes backups at the indexes 1 to 5, each of which is followed by one archived entry. */
async function remainingAfter(t: TestContext, keep: number, pinned: readonly number[]) {
  const catalog = new Catalog(new DirectoryDestination(createTestDirectory(t)), 'c1');
  const log = new ArchivedLog(catalog);
  for (let index = 1; index <= 5; index++) {
    await catalog.add(compared({ revision: index, sequence: index }));
    await log.add([{ index: index + 1, term: 1, kind: EntryKind.Normal, data: Buffer.alloc(0) }]);
  }
  await pruneBackups(catalog, { keep, pinned: new Set(pinned.map((revision) => compared({ revision }).id)) });
  return {
    backups: (await catalog.records()).map(({ index }) => index),
    entries: (await log.spans()).map(({ first }) => first),
  };
}

test('pinned backups are neither counted nor pruned, and retain no log', async (t) => {
  assert.deepEqual(await remainingAfter(t, 2, [1, 4]), { backups: [1, 3, 4, 5], entries: [4, 5, 6] });
});

test('if all backups are pinned, only the log after the newest one remains', async (t) => {
  assert.deepEqual(await remainingAfter(t, 2, [1, 2, 3, 4, 5]), { backups: [1, 2, 3, 4, 5], entries: [6] });
});
