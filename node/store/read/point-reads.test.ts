import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { del, put, range, STORE_OPTIONS, StoreUnderTest } from '../testing/store-under-test.ts';
import type { RangeResult } from '../types.ts';

const KEYS = Array.from({ length: 64 }, (_, n) => `k${n}`);

async function withOldKeys(): Promise<{ subject: StoreUnderTest; revision: number }> {
  const subject = await StoreUnderTest.create({ ...STORE_OPTIONS, maxHeldEvents: 1000 });
  await subject.applyAll(KEYS.map((key) => put(key, 'old')));
  return { subject, revision: subject.store.revision };
}

async function spyOnReads(t: TestContext, { engine, store }: StoreUnderTest) {
  await store.writeBack();
  return { scans: t.mock.method(engine, 'scan').mock, lookUps: t.mock.method(engine, 'getMany').mock };
}

function valuesOf(results: readonly unknown[]): string[] {
  return (results as RangeResult[]).map(({ items }) => items.map(({ value }) => value).join());
}

for (const how of ['concurrent gets', 'the gets of a transaction']) {
  test(`${how} of changed keys at a past revision share their round trips, and open no iterator`, async (t) => {
    const { subject, revision } = await withOldKeys();
    await subject.applyAll(KEYS.map((key) => put(key, 'new')));
    const { scans, lookUps } = await spyOnReads(t, subject);
    const { reads } = subject.store;
    const gets = KEYS.map((key) => range(key, null, { revision }));
    const result =
      how === 'concurrent gets'
        ? { results: await Promise.all(gets.map((get) => reads.range(get))) }
        : await reads.txn({ kind: 'Txn', compares: [], success: gets, failure: [] });
    assert.ok('results' in result);
    assert.deepEqual(
      valuesOf(result.results),
      KEYS.map(() => 'old'),
    );
    assert.equal(scans.callCount(), 0);
    assert.ok(lookUps.callCount() <= 7, `${lookUps.callCount()} round trips`);
  });
}

test('a get at a past revision loads at most one of the large values that were put since', async (t) => {
  const { subject, revision } = await withOldKeys();
  const large = 'x'.repeat(100_000);
  await subject.applyAll([put('k0', large), put('k0', large), put('k0', 'small'), put('k1', large)]);
  const { lookUps } = await spyOnReads(t, subject);
  const results = await Promise.all(
    ['k0', 'k1'].map((key) => subject.store.reads.range(range(key, null, { revision }))),
  );
  assert.deepEqual(valuesOf(results), ['old', 'old']);
  const rows = (await Promise.all(lookUps.calls.map(({ result }) => result!))).flat();
  assert.equal(rows.filter((row) => row!.length > large.length).length, 1);
});

test('a get at a past revision sees a range tombstone only from its revision on', async () => {
  const subject = await StoreUnderTest.create({ ...STORE_OPTIONS, maxHeldEvents: 1 });
  await subject.applyAll(KEYS.map((key) => put(key, 'old')));
  const { store } = subject;
  const before = store.revision;
  await subject.apply(del('k', 'l'));
  await subject.apply(put('z', 'v'));
  assert.equal(store.isSettled, false);
  const gets = [before, before + 1].map((revision) => store.reads.range(range('k1', null, { revision })));
  assert.deepEqual(valuesOf(await Promise.all(gets)), ['old', '']);
});

test('an unreadable revision fails only its own get', async () => {
  const { subject, revision } = await withOldKeys();
  await subject.applyAll([put('k0', 'new'), { kind: 'Compact', revision }]);
  const outcomes = [revision - 1, revision, revision + 2].map((at) =>
    subject.store.reads.range(range('k0', null, { revision: at })).then(
      (result) => valuesOf([result])[0],
      ({ code }) => code,
    ),
  );
  assert.deepEqual(await Promise.all(outcomes), ['compacted', 'old', 'future_revision']);
});
