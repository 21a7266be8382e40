import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import fc from '../../../test/fast-check.ts';
import { rowsOfSnapshotFile } from '../../data-directory/state-rows.ts';
import { systemDisk } from '../../data-directory/system-disk.ts';
import { isPassword } from '../../etcd/services/auth/password.ts';
import { REVISION_GAP } from '../../formats/revision-clock.ts';
import { certificatesNeedRoot } from '../../store/cluster/auth/token-key.ts';
import { restoredRows } from '../../store/engine/initial-state.ts';
import { Store } from '../../store/store.ts';
import { MemoryEngine } from '../../store/testing/memory-engine.ts';
import { INITIAL_MEMBERS, pull, range, STORE_OPTIONS } from '../../store/testing/store-under-test.ts';
import { isOfEtcd, withEtcdSnapshot } from './etcd-snapshot.ts';
import { convertEtcdSnapshot } from './from-etcd.ts';
import { type ConversionSummary, loadEtcdDatabase } from './load-database.ts';

/**
 * An `etcdctl snapshot save` of etcd 3.7.4 with overwritten keys, deleted keys, a key with a lease, and a value larger
 * than a page. It was compacted at revision 9 and has authentication enabled.
 */
const SNAPSHOT = new URL('testing/etcd-3.7.snapshot.gz', import.meta.url);

let directory: string;
let content: Buffer;

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'quorate-etcd-'));
  content = gunzipSync(await readFile(SNAPSHOT));
});

after(() => rm(directory, { recursive: true, force: true }));

async function convert(
  bytes: Buffer,
  keepsRevisions = false,
): Promise<{ readonly moved: ConversionSummary; readonly file: string }> {
  const [from, file] = [join(directory, 'from'), join(directory, 'to')];
  await rm(file, { force: true });
  await writeFile(from, bytes);
  return {
    file,
    moved: await convertEtcdSnapshot(from, file, { keepsRevisions, scratchDirectory: join(directory, 'scratch') }),
  };
}

async function restored(file: string): Promise<Store> {
  const engine = new MemoryEngine();
  for await (const rows of rowsOfSnapshotFile(systemDisk, file)) {
    await engine.write(rows.map((row) => ({ kind: 'Put', ...row })));
  }
  await engine.write(await restoredRows(engine, { clusterId: 'c2', membership: INITIAL_MEMBERS }));
  return Store.open(engine, STORE_OPTIONS);
}

test('a converted snapshot continues from etcd with its keys, history, leases and users', async () => {
  const { file, moved } = await convert(content, true);
  const counts = { keyCount: 8, leaseCount: 1, userCount: 3, keysOfGoneLeases: 0, largestValueBytes: 10_000 };
  assert.deepEqual(moved, { revision: 57, ...counts });
  const store = await restored(file);
  assert.equal(store.revision, 57);
  const read = async (revision: number): Promise<string[]> =>
    (await store.reads.range(range('a', 'd', { revision }))).items.map(
      ({ key, value, createRevision, modRevision, version, lease }) =>
        `${key}=${value} ${[createRevision, modRevision, version, lease]}`,
    );
  assert.deepEqual(await read(0), ['a=2 9,10,2,7', 'b=2 14,14,1,0', 'compacted=4 2,6,5,0']);
  assert.deepEqual(await read(12), ['a=2 9,10,2,7', 'b=1 12,12,1,0', 'compacted=4 2,6,5,0']);
  const { items } = await store.reads.range(range('large'));
  assert.equal(items[0]!.value.toString(), 'x'.repeat(10_000));
  const watch = store.watch({ key: Buffer.from('b'), rangeEnd: null, startRevision: 11, returnPrevious: true });
  const batches = await pull(watch, { count: 3 });
  assert.deepEqual(
    batches.flatMap(({ revision, events }) =>
      events.map(({ kind, previous }) => `${revision} ${kind} ${previous?.value}`),
    ),
    ['12 Put undefined', '13 Delete 1', '14 Put undefined'],
  );
  assert.deepEqual(await store.reads.leaseKeys(7n), [Buffer.from('a')]);
  const { isEnabled, users, roles } = store.auth;
  assert.ok(isEnabled);
  assert.ok(certificatesNeedRoot(store.auth), 'the certificates of limited etcd users must not administer');
  assert.deepEqual(
    users.map(({ name, roles: held }) => [name, ...held]),
    [['ann', 'reader'], ['by-certificate'], ['root', 'root']],
  );
  assert.equal(users[1]!.passwordHash, null);
  assert.ok(await isPassword('hidden', users[0]!.passwordHash));
  assert.deepEqual(roles, [{ name: 'reader', permissions: [{ right: 'Read', key: 'YQ==', rangeEnd: 'Yg==' }] }]);
});

test('the revision is bumped by default, so that clients cannot confuse the two clusters', async () => {
  const store = await restored((await convert(content)).file);
  assert.equal(store.revision, 57 + REVISION_GAP);
  assert.equal((await store.reads.range(range('a'))).items[0]!.modRevision, 10);
});

test('converting the same file always produces the same bytes', async () => {
  const first = await readFile((await convert(content)).file);
  assert.ok(first.equals(await readFile((await convert(content)).file)));
});

test('loading a database directly produces the rows of the converted snapshot', async () => {
  const pages: unknown[] = [];
  for await (const page of rowsOfSnapshotFile(systemDisk, (await convert(content, true)).file)) pages.push(page);
  const engine = new MemoryEngine();
  await withEtcdSnapshot(join(directory, 'from'), (snapshot) =>
    loadEtcdDatabase(snapshot, engine, { keepsRevisions: true, omitsValues: false }),
  );
  assert.deepEqual(engine.rows, pages.flat());
});

test('loading fails if a write of history fails', async ({ mock }) => {
  await writeFile(join(directory, 'from'), content);
  const engine = new MemoryEngine();
  mock.method(engine, 'write', () => Promise.reject(new Error('no space left')), { times: 1 });
  const loading = withEtcdSnapshot(join(directory, 'from'), (snapshot) =>
    loadEtcdDatabase(snapshot, engine, { keepsRevisions: true, omitsValues: false }),
  );
  await assert.rejects(loading, /no space left/);
});

test('a damaged snapshot is rejected and leaves no files behind', async () => {
  const refused = async (bytes: Buffer, message: RegExp): Promise<void> => {
    await assert.rejects(convert(bytes), { name: 'SnapshotDamaged', message });
    assert.deepEqual(await readdir(directory), ['from']);
  };
  await refused(content.subarray(0, -32), /a copy of etcd's member\/snap\/db .* Save a snapshot with etcdctl/);
  await refused(Buffer.from('no snapshot'), /is no snapshot of etcd/);
  const writtenTo = Buffer.from(content);
  writtenTo.writeBigUInt64LE(writtenTo.readBigUInt64LE(4096 + 64) + 2n, 4096 + 64);
  await refused(writtenTo, /a program has written to it, as etcdutl hashkv does/);
  await fc.assert(
    fc.property(fc.nat(content.length - 1), (length) => refused(content.subarray(0, length), /./)),
    { numRuns: 50 },
  );
  await fc.assert(
    fc.property(fc.nat(content.length * 8 - 1), (bit) => {
      const flipped = Buffer.from(content);
      flipped[bit >> 3]! ^= 1 << (bit & 7);
      return refused(flipped, /./);
    }),
    { numRuns: 50 },
  );
});

test('the scratch directory is private', async () => {
  let isMade = false;
  const made = convert(content).finally(() => {
    isMade = true;
  });
  const modes = new Set<number>();
  while (!isMade) {
    const scratch = await stat(join(directory, 'scratch')).catch(() => null);
    if (scratch !== null) modes.add(scratch.mode & 0o777);
  }
  await made;
  assert.deepEqual([...modes], [0o700]);
});

test('a Quorate snapshot is not detected as an etcd snapshot', async () => {
  const { file } = await convert(content);
  assert.deepEqual([await isOfEtcd(join(directory, 'from')), await isOfEtcd(file)], [true, false]);
});
