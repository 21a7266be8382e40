import assert from 'node:assert/strict';
import test from 'node:test';
import { MEMBER_DETAILS_FORMAT } from '../../formats/data-formats.ts';
import { REVISION_GAP, restoredRevision } from '../../formats/revision-clock.ts';
import { randomTokenKey, standInFor } from '../cluster/auth/token-key.ts';
import { Store } from '../store.ts';
import {
  bootstrappedEngine,
  del,
  INITIAL_MEMBERS,
  pull,
  put,
  range,
  STORE_OPTIONS,
  StoreUnderTest,
} from '../testing/store-under-test.ts';
import { keepRevisionsRow, recoveryOperations, restoredRows } from './initial-state.ts';
import { putAuth } from './layout/auth-row.ts';
import { readMeta } from './layout/meta.ts';

async function usedStore(): Promise<StoreUnderTest> {
  const subject = await StoreUnderTest.create();
  await subject.applyAll([
    { kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 },
    put('a', '1'),
    put('a', '2', { lease: 7n }),
    put('b', 'x'.repeat(2000)),
    put('c', '1'),
    del('c'),
    { kind: 'LeaseCheckpoint', leases: [{ id: 7n, remainingSeconds: 5 }] },
  ]);
  await subject.store.writeBack();
  return subject;
}

async function assertCarriedOn(subject: StoreUnderTest, before: number): Promise<void> {
  const { store } = subject;
  assert.equal(store.revision, before + REVISION_GAP);
  const items = (await store.reads.range(range('a', 'z'))).items;
  assert.deepEqual(
    items.map(({ key, value, lease }) => `${key} ${value.length} ${lease}`),
    ['a 1 7', 'b 2000 0'],
  );
  assert.deepEqual(await store.reads.leaseKeys(7n), [Buffer.from('a')]);
  assert.equal(store.lease(7n)?.remainingSeconds, 60, 'the lease may have been renewed since');
  const resumed = store.watch({
    key: Buffer.from('a'),
    rangeEnd: null,
    startRevision: before + 1,
    returnPrevious: false,
  });
  await assert.rejects(pull(resumed, {}), { code: 'compacted', compactedRevision: before + REVISION_GAP });
  const { hash } = await store.reads.hash(0);
  await subject.compactFully();
  assert.equal((await store.reads.hash(0)).hash, hash);
  assert.equal(subject.engine.rows.filter(({ key }) => key[0] === 0x68).length, 2);
  const result = await subject.apply(put('a', '3', { returnPrevious: true }));
  assert.ok(result.kind === 'Put');
  assert.deepEqual([result.revision, result.previous?.modRevision], [before + REVISION_GAP + 1, 3]);
}

test('a survivor is the only voter of a new cluster, with a revision far above any that it may have lost', async () => {
  const subject = await usedStore();
  const { revision, appliedIndex } = subject.store;
  await subject.engine.write(await recoveryOperations(subject.engine, { clusterId: 'c2', survivorId: 2 }));
  await subject.reopen();
  const { store } = subject;
  assert.deepEqual([store.clusterId, store.appliedIndex], ['c2', appliedIndex]);
  assert.deepEqual(store.membership, {
    configIndex: appliedIndex + 1,
    lastMemberId: 3,
    members: [INITIAL_MEMBERS.members[1]],
    voters: [2],
    leaving: null,
  });
  await assertCarriedOn(subject, revision);
});

test('a survivor must be a member', async () => {
  const { engine } = await usedStore();
  await assert.rejects(recoveryOperations(engine, { clusterId: 'c2', survivorId: 9 }), /member 9/);
});

test('a restored snapshot starts a new cluster with the same keys and leases', async () => {
  const subject = await usedStore();
  const { revision } = subject.store;
  const membership = { ...INITIAL_MEMBERS, members: INITIAL_MEMBERS.members.slice(0, 1), voters: [1], lastMemberId: 1 };
  await subject.engine.write(await restoredRows(subject.engine, { clusterId: 'c3', membership }));
  await subject.reopen();
  const { store } = subject;
  assert.deepEqual([store.clusterId, store.appliedIndex, store.appliedTerm], ['c3', 1, 1]);
  assert.deepEqual(store.membership, membership);
  await assertCarriedOn(subject, revision);
});

test("a restored cluster does not keep its source's private signing key", async () => {
  const engine = await bootstrappedEngine();
  const { auth, cluster } = await readMeta(engine);
  const tokenKey = randomTokenKey((count) => Buffer.alloc(count, 7));
  await engine.write([putAuth({ ...auth, tokenKey })]);
  await engine.write(await restoredRows(engine, cluster));
  assert.equal((await readMeta(engine)).auth.tokenKey, standInFor(tokenKey));
});

test('a restore raises the format if its members have several peer URLs', async () => {
  const engine = await bootstrappedEngine(3);
  const members = INITIAL_MEMBERS.members.map((member) => ({ ...member, peerUrls: ['http://a:1', 'http://b:1'] }));
  await engine.write(await restoredRows(engine, { clusterId: 'c3', membership: { ...INITIAL_MEMBERS, members } }));
  assert.equal((await readMeta(engine)).cluster.format, MEMBER_DETAILS_FORMAT);
});

test('initial members of two versions reach the same revision', async () => {
  const engine = await bootstrappedEngine(3);
  const { revision } = await Store.open(engine, STORE_OPTIONS);
  await engine.write(await restoredRows(engine, { clusterId: 'c3', membership: INITIAL_MEMBERS }));
  const restored = await Store.open(engine, STORE_OPTIONS);
  assert.equal(restored.revision, revision + 1_000_000, 'which is what version 0.1.0 adds');
});

test('a restored cluster starts in format 6 if an initial member has several peer URLs', async () => {
  const engine = await bootstrappedEngine(5);
  const members = INITIAL_MEMBERS.members.map((member) => ({ ...member, peerUrls: ['http://a:1', 'http://b:1'] }));
  await engine.write(await restoredRows(engine, { clusterId: 'c3', membership: { ...INITIAL_MEMBERS, members } }));
  const restored = await Store.open(engine, STORE_OPTIONS);
  assert.equal(restored.format, 6);
  assert.deepEqual(restored.membership.members, members);
});

const NOW_MS = Date.UTC(2027, 0);
const WRONG_CLOCKS_MS = [0, Date.UTC(2000, 0), Date.UTC(2020, 0, 2), Date.UTC(2099, 0), Number.MAX_SAFE_INTEGER];

test('a restore starts above the writes of earlier restores, whichever snapshots they used', () => {
  const first = restoredRevision(5000, NOW_MS) + 1_000_000;
  const ofRestored = restoredRevision(first - 500, NOW_MS + 60_000);
  assert.ok(ofRestored > first);
  assert.ok(restoredRevision(7, NOW_MS + 120_000) > ofRestored + 1_000_000);
});

test('a wrong clock leaves a full gap, and keeps repeated restores apart', () => {
  for (const clockMs of WRONG_CLOCKS_MS) {
    for (const revision of [7, 99_999_999, restoredRevision(7, NOW_MS), restoredRevision(7, Date.UTC(2100, 0))]) {
      const first = restoredRevision(revision, clockMs - 60_000);
      assert.ok(Number.isSafeInteger(first) && first >= revision + REVISION_GAP, `${revision} at ${clockMs}`);
      assert.ok(restoredRevision(revision, clockMs) > first + 1_000_000, `${revision} at ${clockMs}`);
    }
  }
});

test('revisions stay exact after 4,000 restores of restored clusters, with any clock', () => {
  for (const clockMs of [NOW_MS, ...WRONG_CLOCKS_MS]) {
    let revision = 1;
    for (let left = 4000; left > 0; left--) revision = restoredRevision(revision + 1, clockMs - left * 1000);
    assert.ok(Number.isSafeInteger(revision), `${revision} at ${clockMs}`);
  }
});

test('the time of a restore does not affect a snapshot that keeps its revisions', async () => {
  const engine = await bootstrappedEngine(5);
  await engine.write([keepRevisionsRow()]);
  await engine.write(await restoredRows(engine, { clusterId: 'c3', membership: INITIAL_MEMBERS }, NOW_MS));
  assert.equal((await readMeta(engine)).applied.revision, 1);
});
