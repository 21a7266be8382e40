import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { DirectoryDestination } from '../destination/directory.ts';
import { pruneBackups } from '../snapshots/prune.ts';
import { Catalog, clustersAt } from './catalog.ts';
import { compared } from './testing/records.ts';

async function emptyDestination(t: TestContext): Promise<DirectoryDestination> {
  const directory = createTestDirectory(t);
  return new DirectoryDestination(directory);
}

async function unreadable(catalog: Catalog): Promise<string> {
  const messages: string[] = [];
  await catalog.records(({ message }) => messages.push(message));
  return messages.join('\n');
}

const content = (text: string): Readable => Readable.from([Buffer.from(text)]);

test('each cluster has its own directory, and its backups are ordered', async (t) => {
  const destination = await emptyDestination(t);
  const mine = new Catalog(destination, 'c1');
  const other = new Catalog(destination, 'c2');
  for (const revision of [100, 9, 20]) await mine.add(compared({ revision }));
  await other.add(compared({ cluster_id: 'c2' }));
  await destination.create('lost+found/x', content('not ours'));
  assert.deepEqual(await clustersAt(destination), ['c1', 'c2']);
  assert.deepEqual(
    (await mine.records()).map(({ revision }) => revision),
    [9, 20, 100],
  );
  await destination.create('c2/snapshots/moved.json', content(JSON.stringify(compared())));
  assert.match(await unreadable(other), /moved\.json belongs to a backup of another cluster, c1$/);
  assert.equal((await other.records()).length, 1);
});

test('a snapshot without a record is not listed, and is later found as abandoned', async (t) => {
  const catalog = new Catalog(await emptyDestination(t), 'c1');
  const record = compared({ taken_at: '2026-12-01T10:00:00.000Z' });
  for (const id of [record.id, '8-20261201T100000Z', '9-20261223T100000Z']) {
    await catalog.destination.create(catalog.snapshotName(id), content('x'));
  }
  await catalog.add(record);
  assert.deepEqual(await catalog.records(), [record]);
  assert.deepEqual(await catalog.unverifiedBefore(new Date('2026-12-20')), ['8-20261201T100000Z']);
});

test('reports a corrupt or newer record, and still lists the others', async (t) => {
  const catalog = new Catalog(await emptyDestination(t), 'c1');
  await catalog.destination.create('c1/snapshots/a.json', content('{"format":1}'));
  await catalog.destination.create('c1/snapshots/b.json', content('{"format":2}'));
  await catalog.add(compared());
  assert.match(
    await unreadable(catalog),
    /^c1\/snapshots\/a\.json is corrupt or is not a backup record.*\n.*b\.json was written by a newer version of Quorate/,
  );
  assert.deepEqual(await catalog.records(), [compared()]);
  await assert.rejects(pruneBackups(catalog, { keep: 1 }), /a\.json is corrupt or is not a backup record/);
});

test('omits a backup that is pruned during the listing', async (t) => {
  const catalog = new Catalog(await emptyDestination(t), 'c1');
  for (const revision of [1, 2]) await catalog.add(compared({ revision }));
  const { destination } = catalog;
  const listed = await destination.list('c1/snapshots');
  await catalog.remove(compared({ revision: 1 }).id);
  destination.list = async () => listed;
  assert.deepEqual(await catalog.records(), [compared({ revision: 2 })]);
});

test('adding a record succeeds when the request is retried after a lost response', async (t) => {
  const catalog = new Catalog(await emptyDestination(t), 'c1');
  const { destination } = catalog;
  const create = destination.create.bind(destination);
  destination.create = async (name, record) => {
    const sent = await text(record);
    await create(name, content(sent));
    await create(name, content(sent));
  };
  await catalog.add(compared());
  assert.deepEqual(await catalog.records(), [compared()]);
});
