/** Tests how authors interact with hashes, restores, standbys and tools from earlier releases. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { ByteReader } from '../codec/byte-reader.ts';
import { restoredRows } from '../engine/initial-state.ts';
import { historyKey } from '../engine/layout/row-keys.ts';
import { Store } from '../store.ts';
import { replayOf } from '../testing/replays.ts';
import { del, INITIAL_MEMBERS, put, STORE_OPTIONS, StoreUnderTest } from '../testing/store-under-test.ts';

const KEY = Buffer.from('a');
const WALL_MS = 1_766_000_000_000;

/** Formats each change of the key as text. */
async function blamed(store: Store): Promise<string[]> {
  const { changes } = await store.reads.history(KEY, { from: null, limit: 100, maxBytes: 1 << 20 });
  return changes.map(({ item, user, time }) => {
    const when = time === null ? 'some time' : `${time.isLatest ? 'before ' : ''}${time.wallMs - WALL_MS}`;
    return `${item.modRevision} ${user ?? 'nobody'} ${when}`;
  });
}

test('the state hash does not depend on authors', async () => {
  const [one, other] = [await StoreUnderTest.create(), await StoreUnderTest.create()];
  for (const command of [put('a', '1'), put('b', 'x'.repeat(2000)), put('a', '2')]) {
    await one.apply(command, { user: 'ann' });
    await other.apply(command);
  }
  for (const revision of [2, 3, 4]) {
    assert.equal((await one.store.reads.hash(revision)).hash, (await other.store.reads.hash(revision)).hash);
  }
});

test('authors and times survive a restore', async () => {
  const subject = await StoreUnderTest.create();
  await subject.apply({ kind: 'NoteTime', timeMs: 0, wallMs: WALL_MS });
  await subject.apply(put('a', '1'), { user: 'ann', timeMs: 1000 });
  await subject.apply(put('a', '2'), { user: 'deploy', timeMs: 2000 });
  assert.deepEqual(await blamed(subject.store), ['3 deploy 2000', '2 ann 1000']);
  await subject.store.writeBack();
  await subject.engine.write(await restoredRows(subject.engine, { clusterId: 'c2', membership: INITIAL_MEMBERS }));
  const restored = await Store.open(subject.engine, STORE_OPTIONS);
  assert.deepEqual(await blamed(restored), ['3 deploy 2000']);
});

test('a replayed change has no author, even if a user submitted the replay', async () => {
  const subject = await StoreUnderTest.create();
  await subject.apply({ kind: 'Follow', source: 'c2', revision: 1, mayLack: false, auth: null }, { user: 'root' });
  const item = { key: KEY, value: KEY, createRevision: 2, modRevision: 2, version: 1, lease: 0n };
  await subject.apply({ ...replayOf('c2', 1, 2), events: [{ kind: 'Put', item }] }, { user: 'root' });
  assert.deepEqual(await blamed(subject.store), ['2 nobody some time']);
});

test('a change without an author is dated by the next recorded time', async () => {
  const subject = await StoreUnderTest.create();
  await subject.apply(put('a', '1'), { timeMs: 1000 });
  await subject.apply({ kind: 'NoteTime', timeMs: 3000, wallMs: WALL_MS + 3000 }, { timeMs: 3000 });
  await subject.apply(put('a', '2'), { timeMs: 4000 });
  assert.deepEqual(await blamed(subject.store), ['3 nobody 4000', '2 nobody 3000']);
  await subject.apply({ kind: 'Compact', revision: 3 });
  await subject.apply({ kind: 'NoteTime', timeMs: 9000, wallMs: WALL_MS + 9000 }, { timeMs: 9000 });
  assert.deepEqual(await blamed(subject.store), ['3 nobody before 9000']);
});

test('a forged history position does not reveal another key', async () => {
  const subject = await StoreUnderTest.create();
  await subject.applyAll([put('a', '1'), put('secret', '2')]);
  const page = { from: { revision: 3, sub: 0 }, limit: 10, maxBytes: 1000 };
  assert.deepEqual((await subject.store.reads.history(KEY, page)).changes, []);
});

test('a release without authors can still read the history values that it compares in backups', async () => {
  const subject = await StoreUnderTest.create();
  await subject.apply(put('a', 'the value', { returnPrevious: true }), { user: 'ann' });
  await subject.apply(del('b'), { user: 'ann' });
  await subject.store.writeBack();
  // Decode as release 0.1.0 does: flags, key, create revision, version, value.
  const reader = new ByteReader((await subject.engine.get(historyKey(2, 0)))!);
  reader.u8();
  reader.bytes();
  assert.deepEqual([reader.varint(), reader.varint(), reader.rest().toString()], [2, 1, 'the value']);
});
