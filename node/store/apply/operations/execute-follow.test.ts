import assert from 'node:assert/strict';
import test from 'node:test';
import { REVISION_GAP } from '../../../formats/revision-clock.ts';
import { certificatesNeedRoot, tokenKeyFrom } from '../../cluster/auth/token-key.ts';
import { type AuthState, NO_AUTH } from '../../commands/auth-state.ts';
import { rangeOf } from '../../commands/range-of.ts';
import { sourceOf } from '../../commands/replication-state.ts';
import { deletionOf } from '../../keys/key-event.ts';
import { replayOf } from '../../testing/replays.ts';
import { del, pull, put, range, StoreUnderTest } from '../../testing/store-under-test.ts';
import type { Follow, KeyEvent, Replay, Result } from '../../types.ts';
import { nextBatch } from '../../watch/next-batch.ts';

const SOURCE = 'c2';

const follow = (source: string | null, revision: number, more: Partial<Follow> = {}): Follow => ({
  kind: 'Follow',
  source,
  revision,
  mayLack: false,
  auth: null,
  ...more,
});

const putEvent = (key: string, modRevision: number, past: Partial<KeyEvent['item']> = {}): KeyEvent => ({
  kind: 'Put',
  item: {
    key: Buffer.from(key),
    value: Buffer.from('x'),
    createRevision: modRevision,
    modRevision,
    version: 1,
    lease: 0n,
    ...past,
  },
});

const replay = (previous: number, revision: number, ...events: readonly KeyEvent[]): Replay => ({
  ...replayOf(SOURCE, previous, revision),
  events,
});

async function follower(): Promise<StoreUnderTest> {
  const subject = await StoreUnderTest.create();
  await subject.apply(follow(SOURCE, 1));
  return subject;
}

const codeOf = (result: Result): string | null => (result.kind === 'Failed' ? result.code : null);

test('a standby rejects all other changes to its keys and leases', async () => {
  const subject = await follower();
  await subject.apply({ ...replay(1, 5, putEvent('a', 5)), leases: [{ id: 7n, ttlSeconds: 60 }] });
  await subject.reopen();
  for (const command of [
    put('a', 'y'),
    del('a'),
    { kind: 'Txn', compares: [], success: [], failure: [] },
    { kind: 'LeaseGrant', id: 8n, ttlSeconds: 60 },
    { kind: 'LeaseRevoke', id: 7n },
    { kind: 'LeaseExpire', leases: [{ id: 7n, epoch: 3 }] },
  ] as const) {
    assert.equal(codeOf(await subject.apply(command)), 'follower', command.kind);
  }
  assert.equal(subject.store.revision, 5);
  assert.equal(sourceOf(subject.store.replication), SOURCE);
  await subject.apply(follow(null, 5));
  assert.deepEqual(await subject.apply(put('a', 'y')), { kind: 'Put', revision: 6, previous: null });
  assert.deepEqual(await subject.apply(follow(null, 5)), { kind: 'Follow', revision: 6 }, 'the request is retried');
  assert.equal(codeOf(await subject.apply(replay(5, 7, putEvent('b', 7)))), 'follower');
});

test('a standby accepts only the next revision of its own source, and skips revisions that it already has', async () => {
  const subject = await follower();
  const first = replay(1, 4, putEvent('a', 4, { createRevision: 2, version: 3 }));
  assert.deepEqual(await subject.apply(first), { kind: 'Follow', revision: 4 });
  assert.deepEqual(await subject.apply(first), { kind: 'Follow', revision: 4 });
  assert.equal(codeOf(await subject.apply(replay(5, 6))), 'revision_mismatch');
  assert.equal(codeOf(await subject.apply(replay(4, 5, putEvent('a', 5)))), 'revision_mismatch');
  assert.equal(codeOf(await subject.apply({ ...replay(4, 5), source: 'c3' })), 'follower');
  assert.equal(codeOf(await subject.apply(replay(5, 4))), 'invalid_request');
  assert.equal(codeOf(await subject.apply(follow(null, 3))), 'revision_mismatch');
  assert.equal(subject.store.revision, 4);
  const [item] = (await subject.store.reads.range(range('a'))).items;
  assert.deepEqual([item?.createRevision, item?.modRevision, item?.version], [2, 4, 3]);
  assert.deepEqual(await subject.apply(replay(4, 9, deletionOf(Buffer.from('gone'), 9))), {
    kind: 'Follow',
    revision: 9,
  });
});

test('a replayed etcd transaction may delete a key and put it again', async () => {
  const subject = await follower();
  await subject.apply(replay(1, 2, putEvent('a', 2)));
  await subject.apply(replay(2, 3, deletionOf(Buffer.from('a'), 3), putEvent('a', 3)));
  await subject.apply(
    replay(3, 4, putEvent('a', 4, { createRevision: 3, version: 2 }), deletionOf(Buffer.from('a'), 4)),
  );
  await subject.reopen();
  const versionAt = async (revision: number): Promise<unknown> => {
    const [item] = (await subject.store.reads.range(range('a', null, { revision }))).items;
    return item && [item.createRevision, item.modRevision, item.version];
  };
  assert.deepEqual([await versionAt(2), await versionAt(3), await versionAt(4)], [[2, 2, 1], [3, 3, 1], undefined]);
  await subject.apply({ kind: 'Compact', revision: 3 });
  await subject.compactFully();
  assert.deepEqual([await versionAt(3), await versionAt(4)], [[3, 3, 1], undefined]);
});

test('a large delete is replayed in little memory, and a watch gets every event', async () => {
  const subject = await follower();
  const keys = Array.from({ length: 2500 }, (_, n) => `k${String(n).padStart(4, '0')}`);
  await subject.apply(replay(1, 2, ...keys.map((key) => putEvent(key, 2)), putEvent('k0500x', 2)));
  const watch = subject.store.watch({
    key: Buffer.from('k'),
    rangeEnd: Buffer.from('l'),
    startRevision: 3,
    returnPrevious: false,
  });
  const gone = [...keys, 'never there'].map((key) => deletionOf(Buffer.from(key), 3));
  await subject.applyAll([replay(2, 3, ...gone), replay(3, 4, putEvent('k0000', 4))]);
  assert.deepEqual(await subject.values(range('k', 'l')), ['k0000=x', 'k0500x=x']);
  await subject.store.settle();
  watch.requestProgress();
  const events = (await pull(watch, { through: 4 })).flatMap((batch) => batch.events);
  assert.deepEqual(
    events.map(({ item }) => item.key.toString()),
    [...keys, 'k0000'],
  );
});

test('a lease that ended on the source ends on the standby once it has no keys', async () => {
  const subject = await follower();
  const leases = [{ id: 7n, ttlSeconds: 60 }];
  await subject.apply({ ...replay(1, 2, putEvent('a', 2, { lease: 7n }), putEvent('b', 2, { lease: 8n })), leases });
  assert.deepEqual(
    (await subject.store.reads.range(range('a', 'c'))).items.map(({ lease }) => lease),
    [7n, 0n],
  );
  await subject.apply({ ...replay(2, 2), endedLeases: [7n, 9n] });
  assert.notEqual(subject.store.lease(7n), null);
  await subject.apply({ ...replay(2, 3, deletionOf(Buffer.from('a'), 3)), endedLeases: [7n] });
  assert.equal(subject.store.lease(7n), null);
  assert.equal(subject.store.stats().leaseCount, 0);
});

test('a lease ends with the revision that deletes its many keys, even with tombstoned rows between them', async () => {
  const keys = Array.from({ length: 1001 }, (_, n) => `k${1000 + n}`);
  const deletions = (gone: readonly string[], revision: number): KeyEvent[] =>
    gone.map((key) => deletionOf(Buffer.from(key), revision));
  // Each member converts tombstoned rows at its own pace, which determines how it deletes the keys.
  for (const isSettled of [false, true]) {
    const subject = await follower();
    const between = keys.map((key) => `k1999${key}`);
    const leased = keys.map((key) => putEvent(key, 2, { lease: key < 'k1500' ? 0n : 7n }));
    const leases = [{ id: 7n, ttlSeconds: 60 }];
    await subject.apply({ ...replay(1, 2, ...leased, ...between.map((key) => putEvent(key, 2))), leases });
    await subject.apply(replay(2, 3, ...deletions(between, 3)));
    if (isSettled) await subject.store.settle();
    await subject.apply({ ...replay(3, 4, ...deletions(keys, 4)), endedLeases: [7n] });
    assert.equal(subject.store.lease(7n), null, `settled: ${isSettled}`);
  }
});

test('promotion resets every lease to its full TTL, and reuses no revision if some may be missing', async () => {
  const subject = await follower();
  await subject.apply({ ...replay(1, 2, putEvent('a', 2)), leases: [{ id: 7n, ttlSeconds: 60 }] });
  await subject.apply({ kind: 'LeaseCheckpoint', leases: [{ id: 7n, remainingSeconds: 5 }] });
  assert.deepEqual(await subject.apply(follow(null, 2, { mayLack: true })), {
    kind: 'Follow',
    revision: REVISION_GAP + 2,
  });
  assert.equal(subject.store.lease(7n)?.remainingSeconds, 60);
  assert.equal(subject.store.compactedRevision, REVISION_GAP + 2);
  const watch = subject.store.watch({ key: Buffer.from('a'), rangeEnd: null, startRevision: 4, returnPrevious: false });
  await assert.rejects(async () => nextBatch(watch), { code: 'compacted' });
  assert.deepEqual(await subject.apply(put('a', 'y')), { kind: 'Put', revision: REVISION_GAP + 3, previous: null });
});

test("the source's users and roles replace those of the standby", async () => {
  const subject = await StoreUnderTest.create();
  const auth: AuthState = { ...NO_AUTH, revision: 9, roles: [{ name: 'r', permissions: [] }] };
  await subject.apply(follow(SOURCE, 1, { auth }));
  await subject.reopen();
  assert.deepEqual(subject.store.auth, auth);
  const late: Follow = { ...follow(SOURCE, 1, { auth: { ...auth, revision: 10 } }), revision: null };
  await subject.apply(late);
  assert.equal(subject.store.auth.revision, 10);
  await subject.apply(follow(null, 1));
  assert.equal(codeOf(await subject.apply(late)), 'follower', 'a promoted cluster must not follow again');
  assert.equal(sourceOf(subject.store.replication), null);
});

test('a copy of the users keeps the certificate policy of a standby that has authentication enabled', async () => {
  const secret = Buffer.alloc(32, 7);
  const copied: AuthState = { ...NO_AUTH, isEnabled: true, revision: 9, tokenKey: tokenKeyFrom(secret) };
  for (const [isEnabled, tokenKey, needsRoot] of [
    [true, 'AA==', false],
    [true, tokenKeyFrom(Buffer.alloc(32)), true],
    [false, '', true],
  ] as const) {
    const subject = await follower();
    await subject.apply(follow(SOURCE, 1, { auth: { ...NO_AUTH, isEnabled, revision: 5, tokenKey } }));
    for (const change of [
      { kind: 'Attach', source: SOURCE, epoch: 1 },
      { kind: 'SetUsers', epoch: 1, previous: 5, auth: copied },
    ] as const) {
      assert.equal(
        codeOf(
          await subject.apply(
            { kind: 'Replicate', wallMs: 0, change },
            { proposer: { kind: 'User', authRevision: 5 } },
          ),
        ),
        null,
      );
    }
    const { auth } = subject.store;
    assert.deepEqual([auth.revision, certificatesNeedRoot(auth)], [9, needsRoot]);
    assert.ok(auth.tokenKey.endsWith(secret.toString('base64')));
  }
});

test('a copy of the users replaces the token key only if the users differ', async () => {
  const usersOf = (role: string, tokenKey: string): AuthState => ({
    ...NO_AUTH,
    revision: 5,
    tokenKey,
    roles: [{ name: role, permissions: [] }],
  });
  const subject = await follower();
  await subject.apply(follow(SOURCE, 1, { auth: usersOf('old', 'AA==') }));
  await subject.apply({ kind: 'Replicate', wallMs: 0, change: { kind: 'Attach', source: SOURCE, epoch: 1 } });
  const afterCopying = async (auth: AuthState): Promise<AuthState> => {
    await subject.apply({ kind: 'Replicate', wallMs: 0, change: { kind: 'SetUsers', epoch: 1, previous: 5, auth } });
    return subject.store.auth;
  };
  assert.deepEqual(await afterCopying(usersOf('old', 'BB==')), usersOf('old', 'AA=='));
  assert.deepEqual(await afterCopying(usersOf('new', 'BB==')), usersOf('new', 'BB=='));
});

test('during a copy, a key is absent at the revisions before its first copied version', async () => {
  const subject = await follower();
  await subject.apply(replay(1, 4, putEvent('a', 4)));
  await subject.apply({ ...replay(4, 6, putEvent('b', 6, { createRevision: 2, version: 3 })), compactedRevision: 9 });
  const all = { key: Buffer.from('a'), rangeEnd: Buffer.from('z') };
  const keysAt = async (revision: number) =>
    (await subject.store.reads.range(rangeOf(all, revision))).items.map(({ key }) => key.toString());
  assert.deepEqual([await keysAt(4), await keysAt(6)], [['a'], ['a', 'b']]);
  assert.deepEqual((await subject.store.reads.range(rangeOf({ key: Buffer.from('b'), rangeEnd: null }, 4))).items, []);
});
