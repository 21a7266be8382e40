import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { EngineReader } from './engine.ts';
import { afterEachRead } from './testing/read-hook.ts';
import { del, pull, put, range, STORE_OPTIONS, StoreUnderTest, span } from './testing/store-under-test.ts';
import type { WatchBatch } from './types.ts';

const OPTIONS = { ...STORE_OPTIONS, maxHeldEvents: 2 };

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
  const [first, second] = [keysUnder('a', 2500), keysUnder('b', 5)];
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
  let rows = 0;
  const slices = <Reader extends EngineReader>(reader: Reader) => {
    const pages = reader.pages.bind(reader);
    reader.pages = async function* (...wanted) {
      for await (const page of pages(...wanted)) {
        yield page;
        rows += page.length;
        if (rows !== page.length) continue;
        hasScanned.resolve();
        await mayContinue.promise;
      }
    };
    return reader;
  };
  const takeSnapshot = subject.engine.snapshot.bind(subject.engine);
  slices(subject.engine).snapshot = () => slices(takeSnapshot());
  const earlyBatches = pull(early, { through });
  await hasScanned.promise;
  await store.settle();
  await setImmediate();
  mayContinue.resolve();
  const keysOf = (batches: WatchBatch[]) => batches.flatMap(({ events }) => events.map(({ item }) => String(item.key)));
  assert.deepEqual(keysOf(await lateBatches), second);
  assert.deepEqual(keysOf(await earlyBatches), first.toSorted());
});
