import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readAndRelease } from '../engine/store-view.ts';
import { del, isolatedEngine, put, range, StoreUnderTest, UNCACHED_OPTIONS } from '../testing/store-under-test.ts';
import { AbsentRows } from './absent-rows.ts';
import { BloomFilter } from './bloom-filter.ts';

/** Counts the engine's point reads. */
function countTrips(tested: StoreUnderTest): () => number {
  const { engine } = tested;
  const getMany = engine.getMany.bind(engine);
  let trips = 0;
  engine.getMany = (...wanted) => {
    trips += 1;
    return getMany(...wanted);
  };
  return () => trips;
}

test('the first put of a key and a read of an absent key do not read the engine', async () => {
  const tested = await StoreUnderTest.create(UNCACHED_OPTIONS);
  const trips = countTrips(tested);
  const idempotency = { key: 'request-1', fingerprint: Buffer.alloc(32) };
  await tested.apply(put('other', 'x'), { idempotency });
  await tested.apply(put('new', 'x'), { idempotency: { ...idempotency, key: 'request-2' } });
  assert.deepEqual((await tested.store.reads.range(range('absent'))).items, []);
  assert.equal(trips(), 0);
});

test('a reopened store rebuilds its filter without losing keys in the meantime', async () => {
  const tested = await StoreUnderTest.create(UNCACHED_OPTIONS);
  for (let n = 0; n < 20; n += 1) await tested.apply(put(`key/${n}`, 'x'));
  await tested.reopen(UNCACHED_OPTIONS);
  const trips = countTrips(tested);
  assert.equal(await tested.store.background.indexKeysStep(7), true);
  await tested.apply(put('between', 'x'));
  assert.equal(trips(), 1, 'the engine is read until the filter is complete');
  await tested.apply(del('key/1'));
  while (await tested.store.background.indexKeysStep(7));
  const before = trips();
  await tested.apply(put('new', 'x'));
  assert.equal(trips(), before);
  for (let n = 2; n < 20; n += 1) {
    const result = await tested.apply(put(`key/${n}`, 'y', { returnPrevious: true }));
    assert.equal(result.kind === 'Put' && result.previous?.value.toString(), 'x');
  }
  const again = await tested.apply(put('between', 'y', { returnPrevious: true }));
  assert.equal(again.kind === 'Put' && again.previous?.value.toString(), 'x');
});

test('a key that is created and overwritten in one batch is found', async () => {
  const tested = await StoreUnderTest.create(UNCACHED_OPTIONS);
  // This key is too long for the store's other version caches.
  const key = 'k'.repeat(5000);
  await tested.applyAll([put(key, 'x'), put(key, 'y')]);
  await tested.store.writeBack();
  const again = await tested.apply(put(key, 'z', { returnPrevious: true }));
  assert.equal(again.kind === 'Put' && again.previous?.value.toString(), 'y');
});

test('a full filter grows without a scan, and a filter of mostly deleted rows is rebuilt', async () => {
  const { engine } = await StoreUnderTest.create(UNCACHED_OPTIONS);
  const isolated = await isolatedEngine(engine);
  const none = { keys: 0, sizeBytes: 0 };
  const rowsOf = (keyCount: number) => ({ revision: 1, keyCount, storedResults: [none, none] }) as const;
  const absent = new AbsentRows((read) => readAndRelease(isolated.hold(), read), rowsOf(0), 8);
  let scans = 0;
  const scan = engine.scan.bind(engine);
  engine.scan = (...args) => {
    scans += 1;
    return scan(...args);
  };
  for (let n = 1; n <= 100; n += 1) {
    absent.added(`key/${n}`);
    assert.equal(await absent.fillStep(rowsOf(n), 10), false);
  }
  assert.equal(scans, 0);
  assert.equal(absent.includes('key/1'), false);
  assert.equal(absent.includes('other'), true);
  while (await absent.fillStep(rowsOf(10), 10));
  assert.ok(scans > 0);
  assert.equal(absent.includes('key/1'), true, 'the engine has no such row');
});

test('a Bloom filter has no false negatives and at most 1% false positives', () => {
  const filter = new BloomFilter(1 << 10);
  const texts = 1 << 14;
  for (let n = 0; n < texts; n += 1) filter.add(`/registry/pods/default/web-${n}`);
  let wrong = 0;
  for (let n = 0; n < texts; n += 1) {
    assert.equal(filter.mayHave(`/registry/pods/default/web-${n}`), true);
    if (filter.mayHave(`/registry/pods/default/api-${n}`)) wrong += 1;
  }
  assert.ok(wrong < texts / 100, `${wrong} of ${texts} wrong`);
  assert.ok(Math.abs(filter.count - texts) < texts / 100);
});

test('a scan gives no size bound for a revision whose keys were deleted between its steps', async () => {
  const tested = await StoreUnderTest.create(UNCACHED_OPTIONS);
  await tested.applyAll([put('a', 'x'), put('b', 'x'.repeat(1000))]);
  const { store, engine } = tested;
  const none = { keys: 0, sizeBytes: 0 };
  const counts = { revision: store.revision, keyCount: 2, storedResults: [none, none] } as const;
  const absent = new AbsentRows(async (read) => {
    await store.writeBack();
    return readAndRelease((await isolatedEngine(engine)).hold(), read);
  }, counts);
  await absent.fillStep(counts, 1);
  await tested.apply(del('b'));
  while (await absent.fillStep(counts, 1));
  assert.equal(absent.largestItem.bytesAt(counts.revision, false), Number.POSITIVE_INFINITY);
  assert.equal(absent.largestItem.bytesAt(store.revision, false), 2);
});
