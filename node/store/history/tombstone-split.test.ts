// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { countConversions } from '../testing/engine-counters.ts';
import { countSerialWaits } from '../testing/serial-waits.ts';
import { copyOf, del, put, range, rowsInCommon, STORE_OPTIONS, StoreUnderTest } from '../testing/store-under-test.ts';
import type { Command, Put, Txn, TxnOperation } from '../types.ts';

const keyOf = (n: number): string => `k${String(n).padStart(5, '0')}`;
const LARGE = { ...STORE_OPTIONS, maxHeldEvents: 1000, blockSizes: { split: 8, full: 32, max: 64 } };

function txn(success: readonly TxnOperation[]): Txn {
  return { kind: 'Txn', compares: [], success, failure: [] };
}

/** A store whose 10,000 keys were just deleted. */
async function storeAfterLargeDelete(): Promise<StoreUnderTest> {
  const subject = await StoreUnderTest.create(LARGE);
  await subject.applyAll(Array.from({ length: 10_000 }, (_, n) => put(keyOf(n), 'v')));
  await subject.apply(del('k', 'l'));
  await subject.store.writeBack();
  return subject;
}

/** Puts in descending order, of which none is served by the split for an earlier one. */
function putsEvery(gap: number, count: number, from = 9000): Put[] {
  return Array.from({ length: count }, (_, n) => put(keyOf(from - gap * n), 'again'));
}

function countEvents({ engine }: StoreUnderTest): number {
  return engine.rows.filter(({ key }) => `${key}`.startsWith('h')).length;
}

/** Applies the commands for 12 and for 128 puts to copies of the store. */
async function assertConstantWaits(
  { engine }: StoreUnderTest,
  commandsFor: (count: number) => Command[],
): Promise<void> {
  const waits: number[] = [];
  for (const count of [12, 128]) {
    const subject = await StoreUnderTest.create();
    await subject.restartFrom(await copyOf(engine), LARGE);
    const { keyCount } = subject.store;
    waits.push(await countSerialWaits(subject.engine, () => subject.applyAll(commandsFor(count))));
    assert.equal((await subject.values(range('k', 'l'))).length, keyCount + count);
  }
  assert.ok(waits[1]! <= waits[0]!, `${waits.join(' and ')} waits`);
}

test('128 puts into a deleted range wait no more often than 12, in one transaction or in separate entries', async () => {
  const subject = await storeAfterLargeDelete();
  for (const gap of [1, 7, 70]) {
    await assertConstantWaits(subject, (count) => [txn(putsEvery(gap, count))]);
    await assertConstantWaits(subject, (count) => putsEvery(gap, count));
  }
});

test('128 puts under as many tombstones wait no more often than 12', async () => {
  const subject = await storeAfterLargeDelete();
  await subject.applyAll(putsEvery(60, 128, 9030));
  await subject.store.writeBack();
  await assertConstantWaits(subject, (count) => [txn(putsEvery(60, count))]);
});

test('128 puts into a range that was deleted twice wait no more often than 12', async () => {
  const subject = await storeAfterLargeDelete();
  await subject.applyAll([...Array.from({ length: 1100 }, (_, n) => put(keyOf(20_000 + n), 'v')), del('k', 'l')]);
  await subject.store.writeBack();
  await assertConstantWaits(subject, (count) => [txn(putsEvery(60, count))]);
});

test('the puts of a transaction share the keys that are converted early', async () => {
  const subject = await storeAfterLargeDelete();
  await subject.apply(txn(putsEvery(70, 100)));
  await subject.store.writeBack();
  assert.equal(countEvents(subject), 10_000 + 200 + 100);
});

test('puts in key order find their keys converted by the split for earlier ones', async (t) => {
  const subject = await storeAfterLargeDelete();
  const splits = countConversions(t, subject.engine);
  for (let from = 0; from < 200; from += 10) {
    await subject.apply(txn(Array.from({ length: 10 }, (_, n) => put(keyOf(from + n), 'again'))));
  }
  assert.equal(splits(), 1);
});

test('a split reads a bounded number of blocks at once, and fewer for long keys', async () => {
  for (const [suffix, maxScans] of [
    ['', 2 * 128],
    ['.'.repeat(4090), 2 * 8],
  ] as const) {
    const subject = await storeAfterLargeDelete();
    let [open, mostOpen] = [0, 0];
    const scan = subject.engine.scan.bind(subject.engine);
    subject.engine.scan = async (...wanted) => {
      mostOpen = Math.max(mostOpen, ++open);
      await setImmediate();
      open -= 1;
      return scan(...wanted);
    };
    const keys = Array.from({ length: suffix === '' ? 300 : 30 }, (_, n) => keyOf(32 * n + 5) + suffix);
    const puts = keys.map((key) => put(key, 'again'));
    await subject.apply(txn([0, 100, 200].map((from) => txn(puts.slice(from, from + 100)))));
    assert.equal((await subject.values(range('k', 'l'))).length, keys.length);
    // The first block, whose count is unknown, takes one more scan.
    assert.ok(mostOpen > 2 && mostOpen <= maxScans + 1, `${mostOpen} scans at once`);
  }
});

test('a split of several writes gives the history of an in-memory delete, wherever a crash interrupts it', async () => {
  const longKeyOf = (n: number): string => keyOf(n) + '.'.repeat(8000);
  const puts = txn(Array.from({ length: 14 }, (_, n) => put(longKeyOf(7 * n), 'again')));
  const deleted = async (maxHeldEvents: number): Promise<StoreUnderTest> => {
    const subject = await StoreUnderTest.create({ ...STORE_OPTIONS, maxHeldEvents });
    await subject.applyAll([...Array.from({ length: 100 }, (_, n) => put(keyOf(n), 'v')), del('k', 'l')]);
    await subject.store.writeBack();
    return subject;
  };
  const plain = await deleted(5000);
  await plain.apply(puts);
  await plain.store.writeBack();
  for (let failing = 0; ; failing += 1) {
    const subject = await deleted(10);
    let writes = 0;
    subject.engine.beforeWrite = async () => {
      if (writes++ === failing) throw new Error('the process ends here');
    };
    const [{ status }] = await Promise.allSettled([subject.apply(puts)]);
    await subject.restartFrom(await copyOf(subject.engine));
    assert.deepEqual(await subject.values(range('k', 'l')), []);
    await subject.apply(puts);
    await subject.store.settle();
    await subject.store.writeBack();
    assert.deepEqual(rowsInCommon(subject.engine), rowsInCommon(plain.engine));
    if (status === 'fulfilled') return assert.equal(failing, 4);
  }
});

test('the background needs no more steps for the small parts of a split tombstone than for their keys', async () => {
  const subject = await storeAfterLargeDelete();
  await subject.applyAll(putsEvery(20, 450));
  let steps = 1;
  while (await subject.store.background.settleStep(500)) steps += 1;
  assert.ok(steps <= 10_000 / 500 + 3, `${steps} steps`);
  assert.equal(countEvents(subject), 2 * 10_000 + 450);
});

test('the gaps between the parts of a split tombstone are scanned concurrently', async () => {
  const subject = await storeAfterLargeDelete();
  const puts = putsEvery(20, 450);
  // One gap is too long for its share of a page.
  const dense = Array.from({ length: 300 }, (_, n) => put(`${keyOf(5000)}/${1000 + n}`, 'again'));
  await subject.applyAll([...puts, ...dense]);
  await subject.reopen({ ...LARGE, rangeCacheBytes: 0 });
  const sorted = [...puts, ...dense]
    .map(({ key }) => `${key}`)
    .sort()
    .map((key) => `${key}=again`);
  for (const work of [
    async () => assert.deepEqual(await subject.values(range('k', 'l')), sorted),
    async () =>
      assert.deepEqual(
        await subject.values(range('k', 'l', { sort: { target: 'Key', descending: true } })),
        sorted.toReversed(),
      ),
    () => subject.apply(del('k', 'l')),
  ]) {
    const waits = await countSerialWaits(subject.engine, work);
    assert.ok(waits < 45, `${waits} waits`);
  }
  assert.equal(subject.store.keyCount, 0);
});
