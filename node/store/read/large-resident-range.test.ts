// @test {"suite": "integration"}

/** A cached range can have a million keys in 15,000 leaves. A request must not visit them all for a few items. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { RevisionSource } from '../engine/sources/revision-source.ts';
import { Leaf } from '../memory/ranges/leaf.ts';
import { del, put, range, STORE_OPTIONS, StoreUnderTest, span } from '../testing/store-under-test.ts';
import type { Compare, Range, Txn } from '../types.ts';

const KEYS = 20_000;
const OPTIONS = { ...STORE_OPTIONS, rangeCacheBytes: 64 << 20 };
const txn = (success: Txn['success'], compares: Compare[] = []): Txn => ({
  kind: 'Txn',
  compares,
  success,
  failure: [],
});
const keyOf = (n: number): string => `k/${String(n).padStart(5, '0')}`;
const all = (extra: Partial<Range>): Range => range('k/', 'k0', extra);

async function storeWith(keys: number, suffix = ''): Promise<StoreUnderTest> {
  const subject = await StoreUnderTest.create(OPTIONS);
  const puts = Array.from({ length: keys }, (_, n) => put(keyOf(n) + suffix, ''));
  await subject.applyAll(Array.from({ length: keys / 100 }, (_, n) => txn(puts.slice(100 * n, 100 * (n + 1)))));
  assert.equal(subject.store.cacheStats().keyCount, keys);
  return subject;
}

async function assertRead({ store }: StoreUnderTest, read: Range, first: string | undefined, count: number) {
  const result = await store.reads.range(read);
  assert.deepEqual([result.items[0]?.key.toString(), result.count], [first, count]);
}

test('the head, the count and a later page of a long queue do not visit all of its leaves', async (t) => {
  const subject = await storeWith(KEYS);
  await subject.reopen(OPTIONS);
  const { store } = subject;
  const { revision } = store;
  // This counts the queue before it is cached.
  await store.reads.range(all({ limit: 1 }));
  await subject.loadCache();
  assert.equal(store.cacheStats().keyCount, KEYS);
  await subject.apply(del(keyOf(KEYS - 1)));
  const { mock } = t.mock.getter(Leaf.prototype, 'count');
  await assertRead(subject, all({ limit: 1 }), keyOf(0), KEYS - 1);
  await assertRead(subject, all({ limit: 200, revision }), keyOf(0), KEYS);
  await assertRead(subject, range(`${keyOf(199)}\0`, 'k0', { limit: 200, revision }), keyOf(200), KEYS - 200);
  await assertRead(subject, all({ countOnly: true }), undefined, KEYS - 1);
  // A count gives up after 4,096 keys.
  const keyCount = new Map(mock.calls.map((call) => [call.this, call.result!]))
    .values()
    .reduce((sum, count) => sum + count, 0);
  assert.ok(keyCount >= 400 && keyCount < 5000, `the leaves of ${keyCount} keys were visited`);
});

test('a page of a long queue has the keys of its revision, although its leaves have changed', async () => {
  const subject = await storeWith(KEYS);
  const { reads, revision } = subject.store;
  await reads.range(all({ limit: 1 }));
  await subject.apply(del(keyOf(0)));
  await assertRead(subject, all({ limit: 1 }), keyOf(1), KEYS - 1);
  assert.deepEqual(await subject.values(all({ limit: 2, revision })), [`${keyOf(0)}=`, `${keyOf(1)}=`]);
  // New keys must not displace those of a past page.
  await subject.applyAll([put('k/+1', ''), put('k/+2', ''), put('k/+3', '')]);
  assert.deepEqual(await subject.values(all({ limit: 2, revision })), [`${keyOf(0)}=`, `${keyOf(1)}=`]);
});

test('a page that skips its count does not visit the keys that were deleted after it', async (t) => {
  const subject = await storeWith(3000);
  const { revision } = subject.store;
  await subject.apply(del('k/', 'k0'));
  const counts = t.mock.method(RevisionSource.prototype, 'count');
  const { items, more } = await subject.store.reads.range(all({ limit: 10, revision, skipsCount: true }));
  assert.deepEqual([items.length, more, counts.mock.callCount()], [10, true, 0]);
  await assertRead(subject, all({ limit: 10, revision }), keyOf(0), 3000);
  assert.equal(counts.mock.callCount(), 1);
});

const REPEATED: [name: string, read: Range][] = [
  ['counts', all({ countOnly: true })],
  ['filters', range(keyOf(0), keyOf(900), { minModRevision: 1_000_000 })],
];

for (const [name, read] of REPEATED) {
  test(`a transaction with thousands of ${name} of cached keys lets other work run`, async (t) => {
    const subject = await storeWith(2000);
    const turns = t.mock.method(subject.engine, 'yieldTurn');
    // Distinct ranges exhaust the budget for reading ahead.
    const reads = Array.from({ length: 1280 }, (_, n) => ({ ...read, key: Buffer.from(`k/${'\0'.repeat(n)}`) }));
    const nested = Array.from({ length: 20 }, (_, n) => txn(reads.slice(64 * n, 64 * (n + 1))));
    assert.equal((await subject.store.reads.txn(txn(nested))).kind, 'Txn');
    assert.ok(turns.mock.callCount() >= 50, `${turns.mock.callCount()} turns`);
  });
}

test('a batch does not copy more than a few MiB of long cached keys ahead', async (t) => {
  const keyBytes = 8000;
  const subject = await storeWith(500, 'x'.repeat(keyBytes));
  const copies = t.mock.method(Buffer, 'from');
  for (const keys of [100, 500]) {
    copies.mock.resetCalls();
    const compares = Array.from({ length: 100 }, (_, n): Compare => {
      return { ...span('k/', `${keyOf(keys)}${n}`), target: 'Version', comparison: 'Greater', number: 0 };
    });
    const result = await subject.apply(txn([put('z', '')], compares));
    assert.ok(result.kind === 'Txn' && result.succeeded);
    const copied = copies.mock.calls.filter((call) => typeof call.arguments[0] === 'string');
    const bytes = copied.reduce((sum, { result }) => sum + result!.length, 0);
    assert.ok(bytes < 16 << 20, `${bytes} bytes`);
  }
});
