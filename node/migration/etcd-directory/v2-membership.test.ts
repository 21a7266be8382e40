import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createTestDirectory } from '../../../test/harness/temporary-directory.ts';
import { crc32c } from './crc32c.ts';
import type { EtcdMembership } from './members.ts';
import { scanSinceSnapshot } from './source.ts';
import { message, WalWriter } from './testing/wal-writer.ts';
import { hasV2Keys, readV2Membership } from './v2-membership.ts';
import { EntryType, type Wal } from './wal.ts';
import { listSegments } from './wal-records.ts';

const [ADD, UPDATE] = [0, 2];
const STALE = { id: 'a', name: '', peerUrls: ['http://old:2380'], clientUrls: [], isLearner: false };
const CURRENT = { ...STALE, name: 'm1', peerUrls: ['https://new:2380'], clientUrls: ['https://new:2379'] };
const ATTRIBUTES = JSON.stringify({ name: CURRENT.name, clientURLs: CURRENT.clientUrls });

function change(type: number, peerURLs: readonly string[]): Buffer {
  return message({ 2: type, 3: 0xa, 4: JSON.stringify({ peerURLs }) });
}

function publication(attributes: string): Buffer {
  return message({ 1: 7, 2: 'PUT', 3: '/0/members/a/attributes', 4: attributes });
}

function snapFile(keys: object = {}, attributes = ATTRIBUTES): Buffer {
  const raftAttributes = { Value: JSON.stringify({ peerURLs: CURRENT.peerUrls }) };
  const members = { Children: { a: { Children: { raftAttributes, attributes: { Value: attributes } } } } };
  const cluster = { Children: { members, removed_members: { Children: { b: {} } } } };
  const snapshot = message({ 1: JSON.stringify({ Root: { Children: { 0: cluster, 1: { Children: keys } } } }) });
  return message({ 1: crc32c(snapshot, 0), 2: snapshot });
}

async function filesOf(t: TestContext, writer: WalWriter, snap: Buffer | null): Promise<[string, Wal]> {
  const snapDirectory = createTestDirectory(t);
  await writeFile(join(snapDirectory, '0000000000000000-0000000000000000.wal'), writer.commit(3).cut());
  if (snap !== null) await writeFile(join(snapDirectory, '0000000000000000-0000000000000003.snap'), snap);
  return [snapDirectory, await scanSinceSnapshot({ snapDirectory, segments: await listSegments(snapDirectory) }, 3)];
}

async function read(
  t: TestContext,
  writer: WalWriter,
  snap: Buffer | null,
  clusterVersion = '3.5.0',
): Promise<EtcdMembership | null> {
  const [snapDirectory, wal] = await filesOf(t, writer, snap);
  const membership = { members: [STALE], removedIds: [] };
  return readV2Membership(snapDirectory, { clusterVersion, consistentIndex: 3, membership }, wal);
}

test("names and URLs that etcd 3.5's database lacks are read from the WAL", async (t) => {
  const writer = new WalWriter()
    .snapshot(0)
    .entry(1, change(ADD, STALE.peerUrls), EntryType.ConfChange)
    .entry(2, publication(ATTRIBUTES))
    .entry(3, change(UPDATE, CURRENT.peerUrls), EntryType.ConfChange);
  assert.deepEqual(await read(t, writer, null), { members: [CURRENT], removedIds: [] });
});

test('the snapshot file replaces the entries before it', async (t) => {
  const writer = new WalWriter().entry(1, publication('{"name":"earlier"}')).snapshot(3);
  assert.deepEqual(await read(t, writer, snapFile()), { members: [CURRENT], removedIds: ['b'] });
});

test('a restored backup of Quorate has no cluster version, and its members are in the snapshot file', async (t) => {
  assert.deepEqual(await read(t, new WalWriter().snapshot(3), snapFile(), ''), {
    members: [CURRENT],
    removedIds: ['b'],
  });
});

test('a restored member that has never run is named by the entry that added it', async (t) => {
  const add = (id: number, name: string): Buffer => message({ 2: ADD, 3: id, 4: JSON.stringify({ name }) });
  const writer = new WalWriter()
    .entry(1, add(0xc, 'other'), EntryType.ConfChange)
    .entry(2, add(0xa, 'm1'), EntryType.ConfChange)
    .snapshot(3);
  assert.deepEqual((await read(t, writer, snapFile({}, '{}')))?.members, [{ ...CURRENT, clientUrls: [] }]);
});

test('the database is the only source since etcd 3.6, and without an intact snapshot file', async (t) => {
  assert.equal(await read(t, new WalWriter().snapshot(3), snapFile(), '3.6.0'), null);
  const altered = snapFile();
  altered.write('old', altered.indexOf('new'));
  for (const snap of [null, Buffer.alloc(0), snapFile().subarray(0, 40), altered])
    assert.equal(await read(t, new WalWriter().snapshot(3), snap), null);
});

test('keys of the v2 API are found in the snapshot file and in the entries after it', async (t) => {
  const has = async (writer: WalWriter, snap: Buffer | null) => hasV2Keys(...(await filesOf(t, writer, snap)));
  const put = message({ 1: 7, 2: 'PUT', 3: '/1/key', 4: 'value' });
  const directory = (Children: object) => ({ directory: { Children } });
  assert.ok(await has(new WalWriter().snapshot(0).entry(1, put), null));
  assert.ok(await has(new WalWriter().snapshot(3), snapFile(directory({ key: { Value: '', Children: null } }))));
  assert.ok(!(await has(new WalWriter().entry(1, put).snapshot(3), snapFile(directory({})))));
  assert.ok(!(await has(new WalWriter().snapshot(0).entry(1, publication(ATTRIBUTES)), null)));
});
