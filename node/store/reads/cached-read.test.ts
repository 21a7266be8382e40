// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { RangeCache } from '../caches/range-cache.ts';
import type { UnreadResponse } from '../execute/responses.ts';
import { del, entry, put, range, STORE_OPTIONS, StoreUnderTest } from '../testing/store-under-test.ts';
import type { Command, KeyValue, Range, Txn } from '../types.ts';

const txn = (...success: Txn['success']): Txn => ({ kind: 'Txn', compares: [], success, failure: [] });
const under = (name: string, extra: Partial<Range> = {}): Range => range(`${name}/`, `${name}0`, extra);
const ownerOf = (name: string): Range => under(name, { limit: 1, sort: { target: 'Create', descending: false } });
const lock = (name: string): Command[] => [txn(put(`${name}/me`, ''), ownerOf(name)), del(`${name}/me`)];

async function storeWith(keys: number, valueBytes: number, options = STORE_OPTIONS): Promise<StoreUnderTest> {
  const subject = await StoreUnderTest.create(options);
  await subject.applyAll(Array.from({ length: keys }, (_, n) => put(`k/${n}`, 'v'.repeat(valueBytes))));
  return subject;
}

/** Every iterator and lookup needs a snapshot. */
function countEngineCalls(t: TestContext, { engine }: StoreUnderTest): () => number {
  const methods = (['snapshot', 'scan', 'pages', 'write'] as const).map((name) => t.mock.method(engine, name));
  return () => methods.reduce((calls, { mock }) => calls + mock.callCount(), 0);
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
  test(`${name} needs the engine at most twice`, async (t) => {
    const subject = await storeWith(keys, valueBytes);
    await run(subject);
    await run(subject);
    const calls = countEngineCalls(t, subject);
    for (let n = 0; n < 5; n += 1) {
      await subject.apply(put('other', ''));
      await run(subject);
    }
    assert.equal(calls(), 0);
  });
}

test('locks with new names scan once each, begin no filling, and evict nothing', async (t) => {
  const subject = await storeWith(3, 0, { ...STORE_OPTIONS, rangeCacheBytes: 4000 });
  await subject.values(under('k'));
  const scans = t.mock.method(subject.engine, 'scan');
  const fillings = t.mock.method(RangeCache.prototype, 'beginFilling');
  for (let n = 0; n < 50; n += 1) await subject.applyAll(lock(`name${n}`));
  await subject.values(under('k'));
  assert.deepEqual([scans.mock.callCount(), fillings.mock.callCount()], [50, 0]);
});

test('a large sorted range is not cached', async (t) => {
  const subject = await storeWith(2049, 0);
  const fills = t.mock.method(RangeCache.prototype, 'fill');
  for (let n = 0; n < 3; n += 1) await subject.values(ownerOf('k'));
  assert.equal(fills.mock.callCount(), 0);
});

test('ranges that evict each other are rarely cached, and one that stays in use is cached in the end', async (t) => {
  const subject = await storeWith(1000, 0, { ...STORE_OPTIONS, rangeCacheBytes: 300_000 });
  const lastKey = { limit: 1, sort: { target: 'Key', descending: true } } as const;
  const halves = [range('k/0', 'k/5', lastKey), range('k/6', 'k0', lastKey)];
  const fills = t.mock.method(RangeCache.prototype, 'fill');
  for (let n = 0; n < 400; n += 1) await subject.values(halves[n % 2]!);
  assert.ok(fills.mock.callCount() < 25, `${fills.mock.callCount()} fills`);
  const other = range('k/5', 'k/6', lastKey);
  for (let n = 0; n < 200; n += 1) await subject.values(other);
  const calls = countEngineCalls(t, subject);
  await subject.values(other);
  assert.equal(calls(), 0);
});

test('a burst of waiters for an uncached lock begins one filling', async (t) => {
  const subject = await storeWith(0, 0);
  await subject.applyAll(lock('k'));
  const fillings = t.mock.method(RangeCache.prototype, 'beginFilling');
  await subject.applyAll(Array.from({ length: 50 }, (_, n) => txn(put(`k/${n}`, ''), ownerOf('k'))));
  assert.equal(fillings.mock.callCount(), 1);
});

test('a long sort of cached keys waits for its turn, also in a write', async (t) => {
  const subject = await storeWith(1000, 0);
  const { store } = subject;
  await subject.values(under('k'));
  const pace = t.mock.fn(() => undefined);
  const context = { request: { rowsScanned: 0, pace, tryHold: () => true, release() {}, endTurn() {}, onEnd() {} } };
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

test('the rows of a fill are charged to its request', async () => {
  const { store } = await storeWith(2000, 500);
  const lastKey = under('k', { limit: 1, sort: { target: 'Key', descending: true } });
  await store.reads.range(lastKey);
  let [heldBytes, peakBytes] = [0, 0];
  const tryHold = (bytes: number): boolean => {
    heldBytes += bytes;
    peakBytes = Math.max(peakBytes, heldBytes);
    return true;
  };
  const release = (bytes: number): void => void tryHold(-bytes);
  await store.reads.range(lastKey, {
    request: { rowsScanned: 0, pace: () => undefined, tryHold, release, endTurn() {}, onEnd() {} },
  });
  assert.ok(peakBytes > 4 << 20, `${peakBytes}`);
  assert.equal(heldBytes, 0);
});

test('a response that fills the cache late includes its own batch and all later ones', async (t) => {
  const subject = await storeWith(2, 0);
  const { store } = subject;
  await subject.applyAll(lock('k'));
  const responses: UnreadResponse[] = [];
  const commands = [put('k/before', ''), ...lock('k'), del('k/0')];
  await store.apply(
    commands.map((command, n) => entry(store.appliedIndex + 1 + n, command)),
    { isWaitingFor: () => true, respond: (_, response) => responses.push(response) },
  );
  await subject.applyAll([del('k/1'), put('k/later', '')]);
  await responses[0]!.read({});
  const calls = countEngineCalls(t, subject);
  assert.deepEqual([await subject.values(under('k')), calls()], [['k/before=', 'k/later='], 0]);
});

test('a read after a large delete in its transaction does not see the cached keys', async () => {
  const subject = await storeWith(3, 0, { ...STORE_OPTIONS, maxHeldEvents: 1 });
  await subject.values(under('k'));
  const result = await subject.apply(txn(del('k/', 'k0'), ownerOf('k')));
  assert.ok(result.kind === 'Txn' && result.results[1]?.kind === 'Range');
  assert.equal(result.results[1].count, 0);
});

test('a large value is not returned for a later version of its key', async () => {
  const subject = await storeWith(1, 2000);
  await subject.values(range('k/0'));
  const tooLargeToCache = 'w'.repeat(40_000);
  await subject.apply(put('k/0', tooLargeToCache));
  assert.deepEqual(await subject.values(range('k/0')), [`k/0=${tooLargeToCache}`]);
});

test('a repeated list is encoded again only if its items or its encoding differ', async (t) => {
  const subject = await StoreUnderTest.create();
  await subject.apply(txn(...Array.from({ length: 120 }, (_, n) => put(`k/${1_000_000 + n}`, `${n}`))));
  const toText = (items: readonly KeyValue[]): string => items.map(({ key, value }) => `${key}=${value}`).join();
  const encode = t.mock.fn((items: readonly KeyValue[]) => Buffer.from(toText(items)));
  const assertEncodings = async (list: Range, count: number): Promise<void> => {
    const expected = (await subject.values(list)).join();
    encode.mock.resetCalls();
    const { encoded } = await subject.store.reads.range(list, { encode });
    assert.deepEqual([encoded?.[0]?.bytes, encode.mock.callCount()], [Buffer.from(expected), count]);
  };
  await assertEncodings(under('k'), 1);
  await subject.apply(put('other', ''));
  await assertEncodings(under('k'), 0);
  for (const other of [{ keysOnly: true }, { sort: { target: 'Key', descending: true } }] as const) {
    await assertEncodings(under('k', other), 1);
    await assertEncodings(under('k'), 1);
  }
  for (const change of [put('k/1000000', 'new'), del('k/1000119')]) {
    await subject.apply(change);
    await assertEncodings(under('k'), 1);
  }
  const { encoded } = await subject.store.reads.range(under('k'), { encode: () => Buffer.from('other') });
  assert.deepEqual(encoded?.[0]?.bytes, Buffer.from('other'));
});

test('a long list of cached large values is encoded in pages, also in a transaction', async () => {
  const subject = await storeWith(40, 30_000);
  const { reads } = subject.store;
  await subject.values(under('k'));
  for (let n = 0; n < 40; n += 1) await subject.values(range(`k/${n}`));
  const context = { encode: (items: readonly KeyValue[]) => Buffer.concat(items.map(({ value }) => value)) };
  assert.equal((await reads.range(under('k'), context)).encoded?.length, 5);
  const result = await reads.txn(txn(under('k')), context);
  assert.ok(result.kind === 'Txn' && result.results[0]?.kind === 'Range');
  assert.equal(result.results[0].encoded?.length, 5);
});
