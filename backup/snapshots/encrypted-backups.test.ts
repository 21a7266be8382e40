import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { Catalog, clustersAt } from '../catalog/catalog.ts';
import type { BackupRecord } from '../catalog/record.ts';
import { DirectoryDestination } from '../destination/directory.ts';
import { ObjectOffline, StoreUnavailable } from '../destination/types.ts';
import { archiveLog } from '../log/archiver.ts';
import type { ArchivedCluster } from '../log/member-logs.ts';
import { assertMayWrite, withEncrypted } from './encrypted-backups.ts';
import { backedUpStore } from './testing/backed-up-store.ts';

const keys = [Buffer.alloc(32, 1)];
const REFUSAL = /is encrypted, but no key was given: set --encryption-key-file.* use another directory or prefix/;

async function encryptedDestination(t: TestContext) {
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() });
  const store = await backedUpStore(t);
  const plain = await store.take();
  t.mock.timers.tick(1000);
  const newest = await store.take({ keys });
  t.mock.timers.tick(1000);
  const pathOf = (end: string): string => join(store.scratchDirectory, `../backups/c1/snapshots/${newest.id}.${end}`);
  const removeField = async (): Promise<void> => {
    const { encrypted: _, ...older } = JSON.parse(await readFile(pathOf('json'), 'utf8')) as BackupRecord;
    await writeFile(pathOf('json'), JSON.stringify(older));
  };
  return { ...store, plain, newest, pathOf, removeField };
}

test('a backup without a key is refused after an encrypted one, and any key is accepted', async (t) => {
  const { catalog, take, plain, newest } = await encryptedDestination(t);
  assert.deepEqual([plain.encrypted, newest.encrypted], [false, true]);
  await assert.rejects(take(), REFUSAL);
  assert.deepEqual(await catalog.records(), [plain, newest]);
  await take({ keys: [Buffer.alloc(32, 2)] });
});

test('an archiver without a key exits before it reads the log, whichever cluster it belongs to', async (t) => {
  const { destination } = await encryptedDestination(t);
  const stop = new AbortController();
  const client = { cluster: async () => stop.abort() } as unknown as ArchivedCluster;
  const takeBackup = (): never => assert.fail();
  await assert.rejects(
    archiveLog({ client, destination, readKeys: async () => [], takeBackup, onMessage: () => {}, signal: stop.signal }),
    REFUSAL,
  );
});

test("without the field or a readable record, the snapshot's header decides", async (t) => {
  const { take, pathOf, removeField } = await encryptedDestination(t);
  await removeField();
  await assert.rejects(take(), REFUSAL);
  await writeFile(pathOf('json'), '{');
  await assert.rejects(take(), REFUSAL);
});

test('a damaged or archived object blocks no backup, but an outage is not taken for one', async (t) => {
  const { destination, pathOf, removeField } = await encryptedDestination(t);
  await removeField();
  await writeFile(pathOf('snapshot'), 'damaged');
  await assertMayWrite(destination, []);
  let error: Error = new ObjectOffline('object');
  t.mock.method(destination, 'read', () => ({ [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(error) }) }));
  await assertMayWrite(destination, []);
  error = new StoreUnavailable('the store is down');
  await assert.rejects(assertMayWrite(destination, []), error);
});

test('a destination that has stopped using encryption keeps accepting plain backups', async (t) => {
  const { destination, newest, take } = await encryptedDestination(t);
  const later = { ...newest, id: '1-21000101T000000Z', cluster_id: 'c2', encrypted: false };
  await new Catalog(destination, 'c2').add(later);
  assert.equal((await take()).encrypted, false);
});

test('finds the encrypted one among the stored samples of format 1', async () => {
  const destination = new DirectoryDestination(join(import.meta.dirname, 'testing/format-1'));
  const catalog = new Catalog(destination, (await clustersAt(destination))[0]!);
  const records = await Promise.all((await catalog.records()).map((record) => withEncrypted(catalog, record)));
  assert.deepEqual(
    records.map(({ encrypted }) => encrypted),
    [false, true],
  );
});

test('a record stays without the field if its snapshot cannot be read', async (t) => {
  const { catalog, newest, pathOf } = await encryptedDestination(t);
  const { encrypted: _, ...older } = newest;
  await writeFile(pathOf('snapshot'), 'damaged');
  assert.deepEqual(await withEncrypted(catalog, older), older);
});
