// @test {"sharesProcess": false}

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { collectGarbage } from '../../../test/harness/collect-garbage.ts';
import { del, put, STORE_OPTIONS, StoreUnderTest } from '../testing/store-under-test.ts';

async function storeWithKeys(): Promise<StoreUnderTest> {
  const subject = await StoreUnderTest.create({ ...STORE_OPTIONS, maxHeldEvents: 1 });
  await subject.applyAll(['a', 'b', 'c'].map((key) => put(key, 'v')));
  return subject;
}

test('the counts of a finished range tombstone, which can take megabytes, are released', async () => {
  const subject = await storeWithKeys();
  await subject.apply(del('a', 'z'));
  const counts = await subject.store.reads.dryRun(
    { kind: 'Txn', compares: [], success: [], failure: [] },
    {},
    async ({ view }) => new WeakRef((await view()).tombstones.all[0]!.counts.counts),
  );
  await subject.store.settle();
  for (let n = 0; n < 3; n += 1) {
    await setImmediate();
    collectGarbage();
  }
  assert.deepEqual([counts.deref(), subject.store.isSettled], [undefined, true]);
});

test('a put into a deleted range waits for one step, however many snapshots wait for the range', async () => {
  const subject = await StoreUnderTest.create({ ...STORE_OPTIONS, maxHeldEvents: 1000 });
  // Converting these keys takes four steps.
  await subject.applyAll(Array.from({ length: 4000 }, (_, n) => put(`k${n}`, 'v')));
  const { engine, store } = subject;
  await subject.apply(del('a', 'z'));
  await store.writeBack();
  const mayWrite = Promise.withResolvers<void>();
  engine.beforeWrite = () => mayWrite.promise;
  const settled = Array.from({ length: 10 }, () => store.settle());
  await setImmediate();
  const written = subject.apply(put('k999', 'again'));
  await setImmediate();
  mayWrite.resolve();
  await written;
  assert.equal(store.isSettled, false);
  await Promise.all(settled);
  assert.equal(store.isSettled, true);
});

test('compaction waits for the events of a range tombstone, so that it erases the deleted versions', async () => {
  const subject = await storeWithKeys();
  const { engine, store } = subject;
  await subject.applyAll([del('a', 'z'), put('z', 'v')]);
  await subject.apply({ kind: 'Compact', revision: store.revision });
  while (await store.background.compactStep(100));
  assert.equal(store.isSettled, false);
  await store.settle();
  while (await store.background.compactStep(100));
  assert.equal(engine.rows.filter(({ key }) => `${key}`.startsWith('h')).length, 1);
});

test('the history of a range has empty pages until a large delete has all its events', async () => {
  const subject = await StoreUnderTest.create({ ...STORE_OPTIONS, maxHeldEvents: 1, rowsPerStep: 2 });
  const keys = Array.from({ length: 20 }, (_, n) => `k${n + 10}`);
  await subject.applyAll(keys.map((key) => put(key, 'v')));
  await subject.apply(del('a', 'z'));
  const { reads, revision } = subject.store;
  const page = { limit: 100, maxBytes: 1 << 20, minRevision: revision, maxRevision: Number.POSITIVE_INFINITY };
  const pages = [await reads.rangeHistory(del('a', 'z'), { ...page, from: null })];
  assert.deepEqual([pages[0]!.changes, subject.store.isSettled], [[], false]);
  await subject.apply(put('a', 'after the first page'));
  for (let from = pages[0]!.next; from !== null; from = pages.at(-1)!.next)
    pages.push(await reads.rangeHistory(del('a', 'z'), { ...page, from }));
  assert.deepEqual(
    pages.flatMap(({ changes }) => changes.map(({ item }) => `${item.key}`)),
    keys.toReversed(),
  );
});

test('a page of history does not wait for a snapshot that needs all events of a large delete', async () => {
  const subject = await StoreUnderTest.create({ ...STORE_OPTIONS, maxHeldEvents: 1000, rowsPerStep: 1 });
  // The snapshot converts these keys in three steps.
  await subject.applyAll(Array.from({ length: 2100 }, (_, n) => put(`k${n}`, 'v')));
  await subject.apply(del('a', 'z'));
  const { store } = subject;
  const settled = store.settle();
  const page = { from: null, limit: 1, maxBytes: 1 << 20, minRevision: 1, maxRevision: store.revision };
  const { changes, next } = await store.reads.rangeHistory(del('a', 'z'), page);
  assert.deepEqual([changes, next], [[], { revision: store.revision + 1, sub: 0 }]);
  await settled;
  assert.equal(store.isSettled, true);
});
