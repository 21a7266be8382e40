// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { Pacer } from '../../admission/pacer.ts';
import { RangeCache } from '../memory/ranges/range-cache.ts';
import { afterEachRead } from '../testing/read-hook.ts';
import { del, put, range, STORE_OPTIONS, StoreUnderTest, UNCACHED_OPTIONS } from '../testing/store-under-test.ts';
import type { Command, KeyValue, Range, Txn } from '../types.ts';

const txn = (...success: Txn['success']): Txn => ({ kind: 'Txn', compares: [], success, failure: [] });
const under = (name: string, extra: Partial<Range> = {}): Range => range(`${name}/`, `${name}0`, extra);
const ownerOf = (name: string): Range => under(name, { limit: 1, sort: { target: 'Create', descending: false } });
const lock = (name: string): Command[] => [txn(put(`${name}/me`, ''), ownerOf(name)), del(`${name}/me`)];

function pacerWith(pace: Pacer['pace']): Pacer {
  const ignore = (): void => {};
  return {
    rowsScanned: 0,
    pace,
    tryHold: () => true,
    countUnpacedRows: ignore,
    release: ignore,
    endTurn: ignore,
    onEnd: () => ignore,
  };
}

async function storeWith(keys: number, valueBytes: number, options = STORE_OPTIONS): Promise<StoreUnderTest> {
  const subject = await StoreUnderTest.create(options);
  await subject.applyAll(Array.from({ length: keys }, (_, n) => put(`k/${n}`, 'v'.repeat(valueBytes))));
  return subject;
}

/** A store that is larger than its cache, which is full of the keys below `a/`. */
async function largeStoreWith(keys: number, valueBytes: number, rangeCacheBytes = 2 << 20): Promise<StoreUnderTest> {
  const subject = await storeWith(keys, valueBytes, UNCACHED_OPTIONS);
  await subject.applyAll(Array.from({ length: 50 }, (_, n) => put(`a/${n}`, 'v'.repeat(60_000))));
  subject.store.resizeCache(rangeCacheBytes);
  await subject.loadCache();
  assert.ok(subject.store.cacheStats().keyCount < 50);
  return subject;
}

/** Every iterator and lookup needs a snapshot. */
function countEngineCalls(t: TestContext, { engine }: StoreUnderTest): () => number {
  const methods = (['snapshot', 'scan', 'pages', 'write'] as const).map((name) => t.mock.method(engine, name));
  return () => methods.reduce((calls, { mock }) => calls + mock.callCount(), 0);
}

/** Each step that measures the store or fills the cache opens one view. */
async function viewsOpenedBy(t: TestContext, { engine }: StoreUnderTest, run: () => Promise<void>): Promise<number> {
  const { mock } = t.mock.method(engine, 'snapshot');
  await run();
  const count = mock.callCount();
  mock.restore();
  return count;
}

type Load = [name: string, keys: number, valueBytes: number, run: (subject: StoreUnderTest) => Promise<unknown>];

const LOADS: Load[] = [
  ['a free lock', 0, 0, (subject) => subject.applyAll(lock('k'))],
  ['a lock with 200 waiters', 200, 0, (subject) => subject.applyAll(lock('k'))],
  [
    "a waiter's predecessor",
    200,
    0,
    (subject) =>
      subject.values(under('k', { limit: 1, sort: { target: 'Create', descending: true }, maxCreateRevision: 99 })),
  ],
  [
    'the last key',
    200,
    0,
    (subject) => subject.values(under('k', { limit: 1, sort: { target: 'Key', descending: true } })),
  ],
  ['a count in a write', 200, 0, (subject) => subject.apply(txn(put('k/0', ''), under('k', { countOnly: true })))],
  [
    'a queue of 1,000',
    1000,
    600,
    async (subject) => {
      const { items } = await subject.store.reads.range(
        under('k', { limit: 1, sort: { target: 'Mod', descending: false } }),
      );
      await subject.applyAll([del(String(items[0]!.key)), put(`k/new${subject.store.revision}`, 'job')]);
    },
  ],
  [
    'a small prefix delete with previous values',
    0,
    0,
    (subject) => subject.applyAll([txn(put('k/a', ''), ownerOf('k')), { ...del('k/', 'k0'), returnPrevious: true }]),
  ],
  ['a get of 32 KiB', 1, 32 << 10, (subject) => subject.values(range('k/0'))],
  ['a get of 4 KB in a transaction', 1, 4000, ({ store }) => store.reads.txn(txn(range('k/0')))],
  [
    'a get after a put of 4 KB',
    0,
    0,
    async (subject) => {
      await subject.apply(put('k', 'w'.repeat(4000)));
      await subject.values(range('k'));
    },
  ],
  [
    'a list of 2 KB values that grows',
    50,
    2000,
    async (subject) => {
      await subject.apply(put(`k/new${subject.store.revision}`, 'w'.repeat(2000)));
      await subject.values(under('k'));
    },
  ],
];

for (const [name, keys, valueBytes, run] of LOADS) {
  test(`${name} never needs the engine in a store that fits`, async (t) => {
    const subject = await storeWith(keys, valueBytes);
    await subject.store.writeBack();
    const calls = countEngineCalls(t, subject);
    for (let n = 0; n < 5; n += 1) await run(subject);
    assert.equal(calls(), 0);
  });

  test(`${name} needs the engine at most twice in a large store`, async (t) => {
    const subject = await largeStoreWith(keys, valueBytes);
    await run(subject);
    await run(subject);
    await subject.loadCache();
    const calls = countEngineCalls(t, subject);
    for (let n = 0; n < 5; n += 1) {
      await subject.apply(put('other', ''));
      await run(subject);
    }
    assert.equal(calls(), 0);
  });
}

test('locks with new names in a large store scan once each, and cause no fill', async (t) => {
  const subject = await largeStoreWith(0, 0);
  const scans = t.mock.method(subject.engine, 'scan');
  for (let n = 0; n < 50; n += 1) await subject.applyAll(lock(`name${n}`));
  await subject.loadCache();
  assert.equal(scans.mock.callCount(), 50);
});

test('a range that does not fit is not loaded, but its first page is', async (t) => {
  const subject = await largeStoreWith(1000, 3000);
  for (let n = 0; n < 3; n += 1) await subject.values(ownerOf('k'));
  assert.equal(await viewsOpenedBy(t, subject, () => subject.loadCache()), 0);
  const firstPage = under('k', { limit: 200 });
  await subject.store.reads.range(firstPage);
  const expected = await subject.store.reads.range(firstPage);
  await subject.loadCache();
  const calls = countEngineCalls(t, subject);
  assert.deepEqual([await subject.store.reads.range(firstPage), calls()], [expected, 0]);
});

test('ranges that evict each other are rarely loaded, and one that stays in use is loaded in the end', async (t) => {
  const subject = await largeStoreWith(1000, 100, 120_000);
  const halves = [range('k/0', 'k/5'), range('k/6', 'k0')];
  let fills = 0;
  const read = async (list: Range): Promise<void> => {
    await subject.values(list);
    fills += await viewsOpenedBy(t, subject, () => subject.loadCache());
  };
  for (let n = 0; n < 200; n += 1) await read(halves[n % 2]!);
  assert.ok(fills > 0 && fills < 30, `${fills} fills`);
  const other = range('k/5', 'k/6');
  for (let n = 0; n < 100; n += 1) await read(other);
  const calls = countEngineCalls(t, subject);
  await subject.values(other);
  assert.equal(calls(), 0);
});

test('a store that fits is loaded again after a restart, a large delete and a resize', async () => {
  const options = { ...STORE_OPTIONS, leafKeys: 8, maxHeldEvents: 50 };
  const subject = await storeWith(300, 2000, options);
  const assertLoads = async (): Promise<void> => {
    assert.ok(subject.store.cacheStats().keyCount < subject.store.keyCount);
    await subject.loadCache(70);
    assert.equal(subject.store.cacheStats().keyCount, subject.store.keyCount);
  };
  await subject.reopen(options);
  await assertLoads();
  await subject.apply(del('k/1', 'k/2'));
  assert.ok(subject.store.cacheStats().keyCount > 150, 'other leaves were dropped');
  await assertLoads();
  subject.store.resizeCache(100_000);
  await subject.loadCache();
  assert.ok(subject.store.cacheStats().bytes <= 100_000);
  subject.store.resizeCache(1 << 20);
  await assertLoads();
});

const SMALL_CACHE = { ...STORE_OPTIONS, rangeCacheBytes: 1 << 20 };
const largeValues = (count: number, value = 'v'.repeat(60_000)): Command[] =>
  Array.from({ length: count }, (_, n) => put(`a/${n}`, value));

async function assertLoadsWhole(subject: StoreUnderTest): Promise<void> {
  await subject.loadCache(10);
  assert.equal(subject.store.cacheStats().keyCount, subject.store.keyCount);
}

const SHRINKS: [name: string, commands: Command[], maxHeldEvents: number][] = [
  ['deleted', [del('a/', 'a0')], 100],
  ['removed by a large delete', [del('a/', 'a0')], 10],
  ['overwritten', largeValues(30, ''), 100],
];

for (const [name, commands, maxHeldEvents] of SHRINKS) {
  test(`a store is loaded again once the values that overflowed the cache are ${name}`, async () => {
    const subject = await StoreUnderTest.create({ ...SMALL_CACHE, maxHeldEvents });
    await subject.applyAll(largeValues(30));
    await subject.applyAll(Array.from({ length: 300 }, (_, n) => put(`k/${n}`, 'small')));
    await subject.loadCache();
    assert.ok(subject.store.cacheStats().keyCount < subject.store.keyCount);
    await subject.applyAll(commands);
    await assertLoadsWhole(subject);
  });
}

test('after a restart, a store that fits is loaded although its first values are the largest', async () => {
  const subject = await storeWith(300, 10);
  await subject.applyAll(largeValues(10));
  await subject.reopen(SMALL_CACHE);
  await assertLoadsWhole(subject);
});

test('a store is loaded although its large values are deleted while they are measured', async () => {
  const subject = await storeWith(300, 10);
  await subject.applyAll(largeValues(30));
  await subject.reopen(SMALL_CACHE);
  afterEachRead(subject.engine, () => (subject.store.keyCount > 300 ? subject.apply(del('a/', 'a0')) : undefined));
  await subject.loadCache();
  await assertLoadsWhole(subject);
});

test('after a restart, a store that is too large fills the cache, and reports a size that holds it', async () => {
  const subject = await storeWith(600, 10_000);
  await subject.reopen(SMALL_CACHE);
  const { store } = subject;
  assert.equal(store.cacheStats().neededBytes, null);
  await subject.loadCache(20);
  const { bytes, neededBytes } = store.cacheStats();
  assert.ok(bytes > 0.85 * 2 ** 20 && bytes <= 2 ** 20, `${bytes} bytes are cached`);
  assert.ok(neededBytes! < 8 << 20, `${neededBytes} bytes are needed`);
  store.resizeCache(neededBytes!);
  await assertLoadsWhole(subject);
});

test('a large delete causes a scan of the whole store only if it removes much of it', async () => {
  const subject = await storeWith(600, 10_000);
  await subject.reopen({ ...SMALL_CACHE, maxHeldEvents: 10 });
  const { store } = subject;
  await subject.loadCache(20);
  const neededBytes = store.cacheStats().neededBytes!;
  const stepsAfter = async (command: Command): Promise<number> => {
    await subject.apply(command);
    while (await store.background.settleStep(1000));
    let steps = 0;
    while (await store.background.loadCacheStep(20)) steps += 1;
    return steps;
  };
  assert.equal(await stepsAfter(del('k/55', 'k/58')), 6);
  assert.equal(store.cacheStats().neededBytes, neededBytes);
  await stepsAfter(del('k/3', 'k/5'));
  assert.ok(Math.abs(store.cacheStats().neededBytes! / neededBytes - store.keyCount / 600) < 0.01);
});

test('a store that overflows the cache only with the overhead of its leaves is not loaded forever, and needs more', async () => {
  const subject = await storeWith(300, 10);
  await subject.reopen({ ...STORE_OPTIONS, leafKeys: 2, rangeCacheBytes: 50_000 });
  for (let steps = 0; await subject.store.background.loadCacheStep(1000); steps += 1) assert.ok(steps < 5);
  assert.ok(subject.store.cacheStats().neededBytes! > 50_000);
  subject.store.resizeCache(1 << 20);
  await assertLoadsWhole(subject);
});

test('a store stays cached while all of its keys are overwritten during a long list', async (t) => {
  const subject = await storeWith(2000, 300, SMALL_CACHE);
  const { store } = subject;
  const pace = t.mock.fn(async () => {
    if (pace.mock.callCount() !== 1) return;
    await subject.applyAll(Array.from({ length: 2000 }, (_, n) => put(`k/${n}`, 'w'.repeat(300))));
  });
  const request = pacerWith(pace);
  await assertLoadsWhole(subject);
  await store.reads.range(under('k'), { request });
  assert.ok(pace.mock.callCount() > 0);
  assert.equal(store.cacheStats().keyCount, store.keyCount);
});

test('a small request cannot copy a cached value many times', async (t) => {
  const { store } = await storeWith(1, 16_000);
  const key = Buffer.from('k/0');
  const many = <T>(one: T): T[] => Array.from({ length: 1000 }, () => one);
  const compare = { key, rangeEnd: null, comparison: 'NotEqual' } as const;
  const { mock } = t.mock.method(Buffer, 'allocUnsafe');
  const copiesOf = async (read: () => Promise<unknown>): Promise<number> => {
    mock.resetCalls();
    await read();
    return mock.calls.filter((call) => call.arguments[0] === 16_000).length;
  };
  const byRevision = { ...txn(), compares: many({ ...compare, target: 'Mod', number: 0 } as const) };
  assert.equal(await copiesOf(() => store.reads.txn(byRevision)), 0);
  assert.equal(await copiesOf(() => store.reads.newestVersions(many(key))), 0);
  const byValue = { ...txn(), compares: many({ ...compare, target: 'Value', value: key } as const) };
  assert.ok((await copiesOf(() => store.reads.txn(byValue))) < 600);
});

test('an idle store does not search its complete cache for gaps again', async (t) => {
  const subject = await storeWith(3, 0);
  await subject.loadCache();
  const { mock } = t.mock.method(RangeCache.prototype, 'firstGapIn');
  await subject.loadCache();
  assert.equal(mock.callCount(), 0);
});

test('a budget of 0 turns the cache off', async (t) => {
  const subject = await storeWith(3, 0, { ...STORE_OPTIONS, rangeCacheBytes: 0 });
  for (let n = 0; n < 3; n += 1) await subject.values(under('k'));
  const calls = countEngineCalls(t, subject);
  await subject.loadCache();
  assert.deepEqual([subject.store.cacheStats().bytes, calls()], [0, 0]);
});

test('a key that leaves the range cache does not return to an older version', async () => {
  const subject = await storeWith(1, 1);
  await subject.reopen(STORE_OPTIONS);
  await subject.values(range('k/0'));
  await subject.loadCache();
  await subject.apply(put('k/0', 'new'));
  subject.store.resizeCache(0);
  assert.deepEqual(await subject.values(range('k/0')), ['k/0=new']);
});

test('a long list is read from memory in slices, as of its start', async (t) => {
  const subject = await storeWith(2000, 1000);
  const { store } = subject;
  const expected = await subject.values(under('k'));
  await store.writeBack();
  const calls = countEngineCalls(t, subject);
  const pace = t.mock.fn(async () => {
    if (pace.mock.callCount() === 1) await subject.applyAll([del('k/999'), put('k/998', 'new')]);
  });
  const request = pacerWith(pace);
  const { items } = await store.reads.range(under('k'), { request });
  assert.deepEqual([items.map(({ key, value }) => `${key}=${value}`), calls()], [expected, 0]);
  assert.ok(pace.mock.callCount() > 1);
});

test('a list whose large value is compacted before its view opens starts again at the new revision', async () => {
  const subject = await storeWith(1, 70_000);
  const { store } = subject;
  const mayWrite = Promise.withResolvers<void>();
  subject.engine.beforeWrite = () => mayWrite.promise;
  const written = store.writeBack();
  await setImmediate();
  // The list's view waits for the write of this put, which waits for the one in progress.
  await subject.apply(put('other', ''));
  const listing = store.reads.range(under('k'));
  await setImmediate();
  await subject.applyAll([put('k/0', 'new'), { kind: 'Compact', revision: store.revision + 1 }]);
  mayWrite.resolve();
  const [{ revision, items }] = await Promise.all([listing, written]);
  assert.deepEqual([revision, `${items[0]!.value}`], [store.revision, 'new']);
});

test('a transaction that keeps many cached values does not copy them all into one write', async (t) => {
  const subject = await storeWith(400, 60_000);
  await subject.store.writeBack();
  const writes = t.mock.method(subject.engine, 'write');
  const keeps = Array.from({ length: 400 }, (_, n) => put(`k/${n}`, '', { value: 'Keep' }));
  const nested = [0, 100, 200, 300].map((start) => txn(...keeps.slice(start, start + 100)));
  // The last put that is written ahead replaces a version of its own batch.
  await subject.applyAll([put('k/399', 'w'.repeat(60_000)), txn(...nested)]);
  await subject.store.writeBack();
  for (const call of writes.mock.calls) {
    const bytes = call.arguments[0].reduce((sum, one) => sum + (one.kind === 'Put' ? one.value.length : 0), 0);
    assert.ok(bytes < 17 << 20, `${bytes} bytes`);
  }
  await subject.loadCache();
  const { items } = await subject.store.reads.range(range('k/398', 'k/4'));
  assert.deepEqual(
    items.map(({ value, version }) => [value.toString('latin1', 0, 1), value.length, version]),
    [
      ['v', 60_000, 2],
      ['w', 60_000, 3],
    ],
  );
});

test('a later page reads only the changed keys from the engine', async (t) => {
  const subject = await storeWith(500, 2000);
  const page = under('k', { revision: subject.store.revision, limit: 400 });
  const expected = await subject.values(page);
  await subject.applyAll([put('k/1', 'new'), del('k/2'), put('k/new', '')]);
  const scans = t.mock.method(subject.engine, 'scan');
  const lookups = t.mock.method(subject.engine, 'getMany');
  assert.deepEqual(await subject.values(page), expected);
  assert.equal(scans.mock.callCount(), 0);
  assert.ok(lookups.mock.calls.flatMap((call) => call.arguments[0]).length < 10);
});

test('a long sort of cached keys waits for its turn, also in a write', async (t) => {
  const subject = await storeWith(1000, 0);
  const { store } = subject;
  await subject.values(under('k'));
  const pace = t.mock.fn(() => undefined);
  const context = {
    request: pacerWith(pace),
  };
  const calls = countEngineCalls(t, subject);
  await store.reads.range(ownerOf('k'), context);
  assert.equal(pace.mock.callCount(), 0);
  const firstTen = { ...ownerOf('k'), limit: 10 };
  await store.reads.range(firstTen, context);
  await store.reads.txn(txn(firstTen), context);
  assert.deepEqual([pace.mock.callCount(), calls()], [2, 0]);
  await subject.apply(txn(put('other', ''), firstTen));
  assert.notEqual(calls(), 0);
});

test('a read after a large delete in its transaction does not see the cached keys', async () => {
  const subject = await storeWith(3, 0, { ...STORE_OPTIONS, maxHeldEvents: 1 });
  await subject.values(under('k'));
  const result = await subject.apply(txn(del('k/', 'k0'), ownerOf('k')));
  assert.ok(result.kind === 'Txn' && result.results[1]?.kind === 'Range');
  assert.equal(result.results[1].count, 0);
});

test('a large value is not returned for a later version of its key', async () => {
  const subject = await largeStoreWith(1, 2000);
  await subject.values(range('k/0'));
  const tooLargeToCache = 'w'.repeat(40_000);
  await subject.apply(put('k/0', tooLargeToCache));
  assert.deepEqual(await subject.values(range('k/0')), [`k/0=${tooLargeToCache}`]);
});

test('a repeated list is encoded again only if its items or its encoding differ', async (t) => {
  const subject = await StoreUnderTest.create(STORE_OPTIONS);
  await subject.apply(txn(...Array.from({ length: 120 }, (_, n) => put(`k/${1_000_000 + n}`, `${n}`))));
  const toText = (items: readonly KeyValue[]): string => items.map(({ key, value }) => `${key}=${value}`).join();
  const encode = t.mock.fn((items: readonly KeyValue[]) => Buffer.from(toText(items)));
  const assertEncodings = async (list: Range, count: number): Promise<void> => {
    const expected = (await subject.values(list)).join();
    encode.mock.resetCalls();
    const { encoded } = await subject.store.reads.range(list, { encode });
    assert.deepEqual([encoded?.[0]?.bytes, encode.mock.callCount()], [Buffer.from(expected), count]);
  };
  const assertCachedOnRepetition = async (): Promise<void> => {
    for (const count of [1, 1, 0]) await assertEncodings(under('k'), count);
  };
  await assertCachedOnRepetition();
  await subject.apply(put('other', ''));
  await assertEncodings(under('k'), 0);
  for (const other of [{ keysOnly: true }, { sort: { target: 'Key', descending: true } }] as const) {
    await assertEncodings(under('k', other), 1);
    await assertCachedOnRepetition();
  }
  for (const change of [put('k/1000000', 'new'), del('k/1000119')]) {
    await subject.apply(change);
    await assertCachedOnRepetition();
  }
  const { encoded } = await subject.store.reads.range(under('k'), { encode: () => Buffer.from('other') });
  assert.deepEqual(encoded?.[0]?.bytes, Buffer.from('other'));
});

test('a long list of cached large values is encoded in pages, also in a transaction', async (t) => {
  const subject = await storeWith(40, 30_000);
  const { reads } = subject.store;
  const scans = t.mock.method(subject.engine, 'scan');
  const context = { encode: (items: readonly KeyValue[]) => Buffer.concat(items.map(({ value }) => value)) };
  assert.equal((await reads.range(under('k'), context)).encoded?.length, 5);
  const result = await reads.txn(txn(under('k')), context);
  assert.ok(result.kind === 'Txn' && result.results[0]?.kind === 'Range');
  assert.equal(result.results[0].encoded?.length, 5);
  assert.equal(scans.mock.callCount(), 0);
});
