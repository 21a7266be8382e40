import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { afterEachRead } from '../testing/read-hook.ts';
import { del, pull, put, range, StoreUnderTest, span, UNCACHED_OPTIONS } from '../testing/store-under-test.ts';
import type { WatchBatch } from '../types.ts';
import { historyKey } from './layout/row-keys.ts';

const OPTIONS = { ...UNCACHED_OPTIONS, maxHeldEvents: 2 };

function keysUnder(prefix: string, count: number) {
  return Array.from({ length: count }, (_, n) => `${prefix}${n}`);
}

async function storeWith(keys: readonly string[]) {
  const subject = await StoreUnderTest.create(OPTIONS);
  await subject.applyAll(keys.map((key) => put(key, 'v')));
  await subject.store.writeBack();
  return subject;
}

test('an entry has the same result whenever a range tombstone is converted during its reads', async () => {
  const keys = keysUnder('a', 6);
  for (let settledAtRead = 1, reads = 1; reads >= settledAtRead - 1; settledAtRead += 1) {
    const subject = await storeWith(keys);
    const { revision } = subject.store;
    await subject.apply(del('a', 'b'));
    reads = 0;
    afterEachRead(subject.engine, () => (++reads === settledAtRead ? subject.store.settle() : undefined));
    const result = await subject.apply(
      { kind: 'Txn', compares: [], success: [put('z', 'v'), range('a', 'b', { revision })], failure: [] },
      { idempotency: { key: 'once', fingerprint: Buffer.alloc(32) } },
    );
    assert.ok(result.kind === 'Txn' && result.results[1]?.kind === 'Range');
    assert.deepEqual(
      result.results[1].items.map(({ key }) => String(key)),
      keys,
      `converted after read ${settledAtRead}`,
    );
    assert.ok(reads > 0);
  }
});

test('a watch gets all events of a large delete, although a scan of history began before they were written', async () => {
  // A watch on a few keys would look them up instead of scanning.
  const [first, second] = [keysUnder('a', 2500), keysUnder('b', 250)];
  const subject = await storeWith([...first, ...second]);
  const { store } = subject;
  const watch = (key: string, end: string) =>
    store.watch({ ...span(key, end), startRevision: 0, returnPrevious: false });
  const [early, late] = [watch('a', 'b'), watch('b', 'c')];
  await subject.apply(del('a', 'b'));
  await store.settle();
  await subject.apply(del('b', 'c'));
  const through = store.revision;
  const lateBatches = pull(late, { through });
  const hasScanned = Promise.withResolvers<void>();
  const mayContinue = Promise.withResolvers<void>();
  const pages = subject.engine.pages.bind(subject.engine);
  subject.engine.pages = async function* (...wanted) {
    const isHistory = wanted[0].from[0] === historyKey(0, 0)[0];
    for await (const page of pages(...wanted)) {
      yield page;
      if (!isHistory) continue;
      hasScanned.resolve();
      await mayContinue.promise;
    }
  };
  const earlyBatches = pull(early, { through });
  await hasScanned.promise;
  await store.settle();
  // The engine has no timers, so the second watch has asked for a scan by the next iteration of the event loop.
  await setImmediate();
  mayContinue.resolve();
  const keysOf = (batches: WatchBatch[]) => batches.flatMap(({ events }) => events.map(({ item }) => String(item.key)));
  assert.deepEqual(keysOf(await lateBatches), second.toSorted());
  assert.deepEqual(keysOf(await earlyBatches), first.toSorted());
});

/** A store whose lease 7 has every second key, so that revoking it prewrites the delete events. */
async function storeWithScatteredLease() {
  const subject = await StoreUnderTest.create(OPTIONS);
  await subject.apply({ kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 });
  await subject.applyAll(
    Array.from({ length: 80 }, (_, n) => put(`k${10 + n}`, 'v', { lease: n % 2 === 0 ? 7n : 0n })),
  );
  await subject.store.writeBack();
  return subject;
}

test('readers see nothing of a large delete that is still writing ahead of its batch, and do not wait for it', async () => {
  const subject = await storeWithScatteredLease();
  const { engine, store } = subject;
  const { revision } = store;
  const seen: number[] = [];
  engine.beforeWrite = async () => {
    if (store.revision === revision) seen.push((await store.reads.leaseKeys(7n)).length, (await allLeaseKeys()).length);
  };
  const allLeaseKeys = async () => (await store.reads.leaseKeyPages(null, (keys) => keys)).flat();
  await subject.apply({ kind: 'LeaseRevoke', id: 7n });
  assert.ok(seen.length > 4, 'the delete took several writes');
  assert.deepEqual(new Set(seen), new Set([40]));
  assert.deepEqual([await allLeaseKeys(), store.keyCount, engine.openSnapshots], [[], 40, 0]);
});

test('background work fails, instead of waiting forever, if a large delete fails between its writes', async () => {
  const subject = await storeWithScatteredLease();
  const { engine, store } = subject;
  await subject.apply({ kind: 'Compact', revision: store.revision });
  let compacted: Promise<unknown> | undefined;
  engine.beforeWrite = async () => {
    if (!store.isWrittenBack) return;
    compacted = store.background.compactStep(10);
    await setImmediate();
    engine.scan = () => Promise.reject(new Error('broken'));
  };
  await assert.rejects(subject.apply({ kind: 'LeaseRevoke', id: 7n }), /broken/);
  await assert.rejects(compacted!, /broken/);
});
