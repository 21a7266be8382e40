import assert from 'node:assert/strict';
import test from 'node:test';
import type { EngineOperation } from '../../engine/engine.ts';
import { appliedRowKey } from '../../engine/layout/meta.ts';
import { THRESHOLDS } from '../../engine/thresholds.ts';
import { Leaf } from '../../memory/ranges/leaf.ts';
import { Store } from '../../store.ts';
import type { MemoryEngine } from '../../testing/memory-engine.ts';
import {
  applyAll,
  copyOf,
  del,
  entry,
  put,
  range,
  rowsInCommon,
  STORE_OPTIONS,
  StoreUnderTest,
} from '../../testing/store-under-test.ts';
import { batchesOf } from '../../testing/watch-batches.ts';
import type { Command } from '../../types.ts';
import { nextBatch } from '../../watch/next-batch.ts';

const OPTIONS = { ...STORE_OPTIONS, maxHeldEvents: 10 };
const REVOKE: Command = { kind: 'LeaseRevoke', id: 7n };
const OTHER_KEYS = Array.from({ length: 20 }, (_, n) => `k0${1200 + 10 * n}-`);

/** A store with 1500 keys on one lease. The last of them are interleaved with other keys. */
async function leased(options = OPTIONS): Promise<StoreUnderTest> {
  const subject = await StoreUnderTest.create(options);
  await subject.apply({ kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 });
  const numbered = Array.from({ length: 1500 }, (_, n) => `k${String(n).padStart(5, '0')}`);
  await subject.applyAll(numbered.map((key) => put(key, 'x', { lease: 7n })));
  await subject.applyAll(OTHER_KEYS.map((key) => put(key, '1')));
  await subject.store.writeBack();
  return subject;
}

test('a lease with very many keys ends in one revision, and its deletes are written in chunks', async () => {
  const subject = await leased({ ...OPTIONS, maxHeldEvents: 400, minRunKeys: 1500 });
  const { engine, store } = subject;
  const { revision } = store;
  const writes: (readonly EngineOperation[])[] = [];
  const write = engine.write.bind(engine);
  engine.write = (operations) => {
    writes.push(operations);
    return write(operations);
  };
  const watch = store.watch({ ...range('k00998', 'k01001'), startRevision: 0, returnPrevious: false });
  // The second put moves the lease's first key, and the third creates a new key among the others.
  const results = await subject.applyAll([
    put('k00000', 'y'),
    put('k00999+', 'y', { lease: 7n }),
    REVOKE,
    put('k00001', 'z'),
  ]);
  assert.deepEqual(results[2], { kind: 'Leases', revision: revision + 3, affected: [7n] });
  assert.deepEqual(await subject.values(range('a', 'zz')), [
    'k00000=y',
    'k00001=z',
    ...OTHER_KEYS.map((key) => `${key}=1`),
  ]);
  assert.ok(writes.length > 3 && writes.every(({ length }) => length <= 4000));
  for await (const batch of batchesOf(watch)) {
    if (batch.revision < revision + 3) continue;
    const keys = batch.events.map(({ kind, item }) => `${kind} ${item.key}`);
    assert.deepEqual(keys, ['Delete k00998', 'Delete k00999', 'Delete k00999+', 'Delete k01000']);
    break;
  }
  assert.equal(store.lease(7n), null);
  await store.settle();
  assert.equal((await engine.get(appliedRowKey))![0], 1, 'the state is one that earlier releases may open');
  assert.equal(store.stats().keyCount, 2 + OTHER_KEYS.length);
});

test('a lease with many contiguous keys ends as cheaply as a small one, and its events follow in small steps', async () => {
  const subject = await StoreUnderTest.create({ ...OPTIONS, rangeCacheBytes: 0 });
  await subject.apply({ kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 });
  const numbered = Array.from({ length: 2500 }, (_, n) => `k${String(n).padStart(5, '0')}`);
  await subject.applyAll([put('j', '1'), ...numbered.map((key) => put(key, 'x', { lease: 7n })), put('l', '1')]);
  await subject.store.writeBack();
  const { engine, store } = subject;
  const sizes: number[] = [];
  const write = engine.write.bind(engine);
  engine.write = (operations) => {
    sizes.push(operations.length);
    return write(operations);
  };
  const watch = store.watch({ ...range('k00998', 'k01001'), startRevision: 0, returnPrevious: false });
  const result = await subject.apply(REVOKE);
  await store.writeBack();
  assert.deepEqual(result, { kind: 'Leases', revision: store.revision, affected: [7n] });
  assert.ok(sizes.length === 1 && sizes[0]! < 10, `${sizes} rows were written`);
  assert.deepEqual(await subject.values(range('a', 'zz')), ['j=1', 'l=1']);
  // If the lease is granted again, it has none of these keys.
  await subject.apply({ kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 });
  await subject.apply(put('k01000', 'y', { lease: 7n }));
  assert.deepEqual((await store.reads.leaseKeys(7n)).map(String), ['k01000']);
  assert.equal(store.isSettled, false);
  await store.settle();
  const batch = await nextBatch(watch);
  assert.deepEqual(
    batch!.events.map(({ item }) => `${item.key}`),
    ['k00998', 'k00999', 'k01000'],
  );
});

test('a crash while a large lease ends is rolled back, and the entry is applied again', async () => {
  const versions = new Set<number | undefined>();
  for (let failing = 0; ; failing += 1) {
    const { engine, store } = await leased();
    const before = engine.rows;
    let writes = 0;
    engine.beforeWrite = async () => {
      if (writes++ === failing) throw new Error('the process ends here');
    };
    const revoke = entry(store.appliedIndex + 1, REVOKE);
    const isCutShort = await store.apply([revoke]).then(
      () => false,
      () => true,
    );
    if (!isCutShort) {
      assert.ok(failing >= 2, 'no chunk was written');
      assert.ok(versions.has(3), 'no crash happened while the keys were being removed');
      return;
    }
    const left = await copyOf(engine);
    versions.add((await left.get(appliedRowKey))![0]);
    const reopened = await Store.open(left, OPTIONS);
    assert.deepEqual(left.rows, before);
    await reopened.apply([revoke]);
    assert.equal(reopened.stats().keyCount, OTHER_KEYS.length);
  }
});

test('a crash while a lease ends does not restore keys under a pending range tombstone', async () => {
  const subject = await leased();
  const { engine, store } = subject;
  await subject.apply({ kind: 'LeaseGrant', id: 8n, ttlSeconds: 60 });
  const around = Array.from({ length: 20 }, (_, n) => `${n % 2 === 0 ? 'j' : 'l'}${n}`);
  await subject.applyAll([...around.map((key) => put(key, 'x', { lease: 8n })), put('j5', '1')]);
  await subject.apply(del('k', 'l'));
  await store.background.settleStep(10);
  const revoke = entry(store.appliedIndex + 1, { kind: 'LeaseRevoke', id: 8n });
  const left = await crashAfterBatch(engine, () => store.apply([revoke]));
  const reopened = await Store.open(left, OPTIONS);
  await applyAll(reopened, [revoke, entry(revoke.index + 1, REVOKE)]);
  await reopened.settle();
  assert.deepEqual([await reopened.reads.leaseKeys(7n), reopened.stats().leaseCount], [[], 0]);
});

test('earlier releases refuse the state left by a crash while a lease ends', async () => {
  const { engine, store } = await leased();
  const left = await crashAfterBatch(engine, () => store.apply([entry(store.appliedIndex + 1, REVOKE)]));
  assert.equal((await left.get(appliedRowKey))![0], 3);
  await Store.open(left, OPTIONS);
  assert.equal((await left.get(appliedRowKey))![0], 1);
});

test('interleaved leases expire in key order, whether or not their keys fit in memory', async () => {
  const rows = [];
  for (const maxHeldEvents of [2, 5000]) {
    const subject = await StoreUnderTest.create({ ...OPTIONS, maxHeldEvents });
    const leases = [1n, 2n, 3n].map((id, n) => ({ id, epoch: subject.store.appliedIndex + 1 + n }));
    await subject.applyAll(leases.map(({ id }) => ({ kind: 'LeaseGrant', id, ttlSeconds: 60 })));
    await subject.applyAll(Array.from({ length: 90 }, (_, n) => put(`k${n}`, 'x', { lease: BigInt(n % 4) })));
    await subject.applyAll([put('k5', 'moved', { lease: 3n }), { kind: 'LeaseExpire', leases }]);
    await subject.store.settle();
    await subject.store.writeBack();
    assert.equal(subject.store.keyCount, 23);
    rows.push(rowsInCommon(subject.engine));
  }
  assert.deepEqual(rows[0], rows[1]);
});

/** The engine's state if the process crashes after the first chunk is written. */
async function crashAfterBatch(engine: MemoryEngine, apply: () => Promise<unknown>): Promise<MemoryEngine> {
  let hasBatch = false;
  engine.beforeWrite = async () => {
    if (hasBatch) throw new Error('the process ends here');
    hasBatch = true;
  };
  await assert.rejects(apply(), /the process ends here/);
  return copyOf(engine);
}

test('a few other keys among those of a large lease do not make its end wait for the events', async () => {
  const subject = await StoreUnderTest.create({ ...OPTIONS, maxHeldEvents: 1000 });
  await subject.apply({ kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 });
  const numbered = Array.from({ length: 3000 }, (_, n) => `k${String(n).padStart(5, '0')}`);
  await subject.applyAll(numbered.map((key, n) => put(key, 'x', { lease: n % 300 === 0 ? 0n : 7n })));
  const { engine, store } = subject;
  await store.writeBack();
  let writtenRows = 0;
  const write = engine.write.bind(engine);
  engine.write = (operations) => {
    writtenRows += operations.length;
    return write(operations);
  };
  await subject.apply(REVOKE);
  await store.writeBack();
  assert.ok(writtenRows < 40, `${writtenRows} rows were written`);
  const kept = numbered.filter((_, n) => n % 300 === 0).map((key) => `${key}=x`);
  assert.deepEqual(await subject.values(range('a', 'z')), kept);
  assert.equal((await store.reads.range(range('a', 'z', { countOnly: true }))).count, kept.length);
});

for (const leaseCount of [1, 50]) {
  test(`the expiry of ${leaseCount} lease(s) with contiguous keys reads each key only a few times`, async (t) => {
    const subject = await StoreUnderTest.create({ ...OPTIONS, rangeCacheBytes: 0, blockSizes: THRESHOLDS.blockSizes });
    const { engine, store } = subject;
    await attachInOrder(subject, leaseCount, 500);
    const scan = t.mock.method(engine, 'scan');
    await subject.apply({ kind: 'LeaseExpire', leases: [...store.leases()] });
    const rows = (await Promise.all(scan.mock.calls.map(({ result }) => result!))).flat().length;
    assert.ok(rows >= 500 && rows < 5 * 500, `${rows} rows were read`);
    assert.equal(store.keyCount, 0);
  });
}

test('the end of a lease reads its keys once, and again only in blocks that have other keys', async (t) => {
  const blockSizes = { split: 10, full: 10, max: 20 };
  const subject = await StoreUnderTest.create({ ...OPTIONS, maxHeldEvents: 500, rangeCacheBytes: 0, blockSizes });
  const { engine, store } = subject;
  const keys = await attachInOrder(subject, 1, 4000);
  await subject.applyAll([505, 525, 2505, 3505].map((n) => put(keys[n]!, 'y')));
  await store.writeBack();
  const scan = t.mock.method(engine, 'scan');
  const write = t.mock.method(engine, 'write');
  await subject.apply({ kind: 'LeaseRevoke', id: 1n });
  await store.writeBack();
  const rows = (await Promise.all(scan.mock.calls.map(({ result }) => result!))).flat().length;
  assert.ok(rows >= 4000 && rows < 4400, `${rows} rows were read`);
  assert.equal(write.mock.callCount(), 1, 'the short run between two other keys needs no events either');
  assert.equal(store.keyCount, 4);
});

for (const [keyBytes, isLimited] of [
  [10, false],
  [10_000, true],
] as const) {
  test(`the scans for a lease ${isLimited ? 'have a' : 'need no'} byte limit beside a key of ${keyBytes} bytes`, async (t) => {
    const subject = await StoreUnderTest.create({ ...OPTIONS, rangeCacheBytes: 0 });
    const keys = await attachInOrder(subject, 1, 30);
    await subject.apply(put(keys[15]!.padEnd(keyBytes, '+'), 'y'));
    while (await subject.store.background.indexKeysStep(1000));
    const scan = t.mock.method(subject.engine, 'scan');
    await subject.apply({ kind: 'LeaseRevoke', id: 1n });
    assert.equal(
      scan.mock.calls.some(({ arguments: [, options] }) => options!.maxBytes !== undefined),
      isLimited,
    );
  });
}

test('the scans for a lease have a byte limit after a restart with only tombstoned keys', async (t) => {
  const subject = await StoreUnderTest.create({ ...OPTIONS, rangeCacheBytes: 0 });
  await subject.applyAll(Array.from({ length: 20 }, (_, n) => put(`j${n}`.padEnd(10_000, '+'), 'x')));
  await subject.apply(del('j', 'k'));
  await subject.reopen({ ...OPTIONS, rangeCacheBytes: 0 });
  await attachInOrder(subject, 1, 30);
  await subject.applyAll([put('a', 'x', { lease: 1n }), put('b', 'y')]);
  const scan = t.mock.method(subject.engine, 'scan');
  await subject.apply({ kind: 'LeaseRevoke', id: 1n });
  assert.ok(scan.mock.calls.some(({ arguments: [, options] }) => options!.maxBytes !== undefined));
});

test('contiguous keys that exceed the byte limit of a scan still share one range tombstone', async (t) => {
  const subject = await StoreUnderTest.create({ ...OPTIONS, maxHeldEvents: 50, rangeCacheBytes: 0 });
  await subject.apply({ kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 });
  await subject.applyAll(
    Array.from({ length: 200 }, (_, n) => put(`${n}`.padStart(64 << 10, '0'), 'x', { lease: 7n })),
  );
  await subject.store.writeBack();
  const write = t.mock.method(subject.engine, 'write');
  await subject.apply(REVOKE);
  await subject.store.writeBack();
  assert.deepEqual([write.mock.callCount(), subject.store.keyCount], [1, 0]);
});

test('the expiry of many leases with scattered keys does not write once per key', async (t) => {
  const subject = await StoreUnderTest.create({ ...OPTIONS, rangeCacheBytes: 0 });
  const { engine, store } = subject;
  const keys = await attachInOrder(subject, 50, 500);
  await subject.applyAll(keys.map((key) => put(`${key}+`, 'y')));
  const write = t.mock.method(engine, 'write');
  await subject.apply({ kind: 'LeaseExpire', leases: [...store.leases()] });
  await store.settle();
  assert.ok(write.mock.callCount() < 50, `${write.mock.callCount()} writes`);
  assert.equal(store.keyCount, 500);
});

test('the end of a lease in a cached store reads only its first keys, and writes three rows for each scattered key', async (t) => {
  const subject = await StoreUnderTest.create({ ...STORE_OPTIONS, maxHeldEvents: 500 });
  const { engine, store } = subject;
  const keys = await attachInOrder(subject, 1, 4000);
  await subject.applyAll(keys.map((key) => put(`${key}+`, 'y')));
  await store.writeBack();
  const reads = [t.mock.method(engine, 'scan'), t.mock.method(engine, 'getMany')];
  const write = t.mock.method(engine, 'write');
  await subject.apply({ kind: 'LeaseRevoke', id: 1n });
  const readRows = (await Promise.all(reads.flatMap(({ mock }) => mock.calls.map(async ({ result }) => result)))).flat()
    .length;
  const writtenRows = write.mock.calls.flatMap(({ arguments: [operations] }) => operations).length;
  assert.ok(readRows <= 500 && writtenRows < 12_400, `${readRows} rows read, ${writtenRows} written`);
  assert.deepEqual([store.keyCount, await store.reads.leaseKeys(1n)], [4000, []]);
});

test('the end of a lease with few keys makes no pass over a cached store', async (t) => {
  const subject = await StoreUnderTest.create({ ...STORE_OPTIONS, maxHeldEvents: 5 });
  await attachInOrder(subject, 200, 2000);
  const leaseAt = t.mock.method(Leaf.prototype, 'leaseAt');
  await subject.apply({ kind: 'LeaseRevoke', id: 1n });
  assert.ok(leaseAt.mock.callCount() < 100, `${leaseAt.mock.callCount()} cached keys were read`);
  assert.equal(subject.store.keyCount, 1990);
});

test('a pass over a cached store holds no leaves afterward', async () => {
  const subject = await StoreUnderTest.create(OPTIONS);
  await attachInOrder(subject, 1, 500);
  await subject.apply({ kind: 'LeaseRevoke', id: 1n });
  subject.store.resizeCache(0);
  assert.partialDeepStrictEqual(subject.store.cacheStats(), { bytes: 0, keyCount: 0 });
});

/** Gives each lease an equal range of keys, and returns all keys. */
async function attachInOrder(subject: StoreUnderTest, leaseCount: number, keyCount: number): Promise<string[]> {
  for (let id = 1n; id <= leaseCount; id += 1n) await subject.apply({ kind: 'LeaseGrant', id, ttlSeconds: 60 });
  const keys = Array.from({ length: keyCount }, (_, n) => `k${String(n).padStart(5, '0')}`);
  await subject.applyAll(
    keys.map((key, n) => put(key, 'x', { lease: 1n + BigInt(n * leaseCount) / BigInt(keyCount) })),
  );
  return keys;
}
