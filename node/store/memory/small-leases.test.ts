import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { THRESHOLDS } from '../engine/thresholds.ts';
import { del, put, range, StoreUnderTest, UNCACHED_OPTIONS } from '../testing/store-under-test.ts';
import type { Command, LeaseId } from '../types.ts';

const { maxKeys, maxKeyBytes } = THRESHOLDS.smallLeases;

const grant = (id: LeaseId): Command => ({ kind: 'LeaseGrant', id, ttlSeconds: 60 });
const revoke = (id: LeaseId): Command => ({ kind: 'LeaseRevoke', id });
const numberedKeys = (count: number): string[] => Array.from({ length: count }, (_, n) => `k${n}`);

/** Grants a lease and attaches the keys, each in its own batch. */
async function lease(subject: StoreUnderTest, id: LeaseId, keys: readonly string[]): Promise<void> {
  await subject.apply(grant(id));
  for (const key of keys) await subject.apply(put(key, 'x', { lease: id }));
}

/** Counts the iterators that `run` opens, and the engine writes that it waits for. */
async function countEngineCalls(t: TestContext, { engine }: StoreUnderTest, run: () => Promise<unknown>) {
  const [scan, pages, write] = [
    t.mock.method(engine, 'scan'),
    t.mock.method(engine, 'pages'),
    t.mock.method(engine, 'write'),
  ];
  await run();
  const counts = { iterators: scan.mock.callCount() + pages.mock.callCount(), writes: write.mock.callCount() };
  t.mock.restoreAll();
  return counts;
}

const NONE = { iterators: 0, writes: 0 };

for (const keyCount of [0, 1, maxKeys]) {
  test(`revoking a lease with ${keyCount} key(s) opens no iterator, and waits for no write`, async (t) => {
    const subject = await StoreUnderTest.create(UNCACHED_OPTIONS);
    await lease(subject, 1n, numberedKeys(keyCount));
    assert.deepEqual(await countEngineCalls(t, subject, () => subject.apply(revoke(1n))), NONE);
    assert.deepEqual([subject.store.keyCount, subject.store.leaseCount], [0, 0]);
  });
}

test('neither does an expiry of small leases, even if their keys are not cached and one has already ended', async (t) => {
  const recentVersions = { keysPerGeneration: 1, valueBytes: 1024 };
  const subject = await StoreUnderTest.create({ ...UNCACHED_OPTIONS, recentVersions });
  await lease(subject, 1n, ['a', 'c']);
  await lease(subject, 2n, ['b', 'd'.repeat(maxKeyBytes)]);
  await lease(subject, 3n, ['e']);
  await subject.store.writeBack();
  const leases = [...subject.store.leases()];
  await subject.applyAll([revoke(3n), put('f', 'x')]);
  assert.deepEqual(await countEngineCalls(t, subject, () => subject.apply({ kind: 'LeaseExpire', leases })), NONE);
  assert.deepEqual(await subject.values(range('a', 'z')), ['f=x']);
});

test('neither does listing or counting the keys of a small lease', async (t) => {
  const subject = await StoreUnderTest.create(UNCACHED_OPTIONS);
  await lease(subject, 1n, ['c', 'a', 'b']);
  await lease(subject, 2n, []);
  const { reads } = subject.store;
  const calls = await countEngineCalls(t, subject, async () => {
    assert.equal((await reads.leaseKeys(1n)).join(), 'a,b,c');
    assert.deepEqual([...(await reads.countLeaseKeys([1n, 2n], 2)).values()], [2, 0]);
  });
  assert.deepEqual(calls, NONE);
});

const SCANNED: Readonly<Record<string, (subject: StoreUnderTest) => Promise<unknown>>> = {
  'has too many keys': (subject) => lease(subject, 1n, numberedKeys(maxKeys + 1)),
  'has a long key': (subject) => lease(subject, 1n, ['k'.repeat(maxKeyBytes + 1)]),
  'precedes a restart, even if a client has read its keys': async (subject) => {
    await lease(subject, 1n, ['a']);
    await subject.reopen(UNCACHED_OPTIONS);
    await subject.apply(put('b', 'x', { lease: 1n }));
    await subject.store.reads.leaseKeys(1n);
  },
  'precedes a large delete': async (subject) => {
    await lease(subject, 1n, ['a', 'k0']);
    await subject.applyAll(numberedKeys(20).map((key) => put(`${key}+`, 'x')));
    await subject.apply(del('k', 'l'));
  },
};

for (const [reason, prepare] of Object.entries(SCANNED)) {
  test(`a lease is scanned if it ${reason}`, async (t) => {
    const subject = await StoreUnderTest.create({ ...UNCACHED_OPTIONS, maxHeldEvents: 10 });
    await prepare(subject);
    assert.ok((await countEngineCalls(t, subject, () => subject.apply(revoke(1n)))).iterators > 0);
    assert.equal(subject.store.keyCount, 0);
  });
}

test('a full cache evicts its oldest leases, and an ended lease frees its space', async (t) => {
  const smallLeases = { ...THRESHOLDS.smallLeases, maxBytes: 2500 };
  const subject = await StoreUnderTest.create({ ...UNCACHED_OPTIONS, smallLeases });
  const isCached = async (id: LeaseId): Promise<boolean> =>
    (await countEngineCalls(t, subject, () => subject.store.reads.countLeaseKeys([id], 1))).iterators === 0;
  await lease(subject, 1n, ['first']);
  for (let id = 2n; id < 50n; id += 1n) {
    await lease(subject, id, [`k${id}`]);
    await subject.apply(revoke(id));
  }
  assert.equal(await isCached(1n), true);
  for (let id = 2n; id <= 20n; id += 1n) await lease(subject, id, [`k${id}`]);
  assert.deepEqual([await isCached(1n), await isCached(10n), await isCached(11n)], [false, false, true]);
});
