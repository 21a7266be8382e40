// @test {"suite": "integration"}

/** Tests watches under the member's limits on memory and CPU time. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { type Clock, systemClock } from '../../../platform/runtime/clock.ts';
import fc from '../../../test/fast-check.ts';
import { collectGarbage } from '../../../test/harness/collect-garbage.ts';
import { until } from '../../../test/harness/until.ts';
import type { Admission } from '../../admission/admission.ts';
import { testAdmission, testClient } from '../../admission/testing/test-admission.ts';
import { del, pull, put, STORE_OPTIONS, StoreUnderTest, span } from '../testing/store-under-test.ts';
import type { Command, Watch, WatchOptions } from '../types.ts';
import { nextBatch } from './next-batch.ts';

/** Retries without delay. */
const fastClock: Clock = {
  ...systemClock,
  after: (_delayMs, callback) => {
    const immediate = globalThis.setImmediate(callback);
    return { cancel: () => clearImmediate(immediate) };
  },
};

/** Returns a function that opens watches on one stream of a new client. */
function streamOf(subject: StoreUnderTest, admission: Admission): (options?: Partial<WatchOptions>) => Watch {
  const account = admission.watches.newAccount(testClient(admission));
  return (options) =>
    subject.store.watch({ ...span('k', 'l'), startRevision: 0, returnPrevious: false, account, ...options });
}

function putAll(count: number, value: string): Command {
  return {
    kind: 'Txn',
    compares: [],
    success: Array.from({ length: count }, (_, n) => put(`k${n}`, value)),
    failure: [],
  };
}

async function usedBytes(): Promise<number> {
  for (let n = 0; n < 3; n += 1) await setImmediate(collectGarbage());
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

test('queued events reserve the memory that they hold, and do not pin their transactions', async () => {
  const [subject, admission] = [await StoreUnderTest.create(), testAdmission()];
  const open = streamOf(subject, admission);
  const watches = Array.from({ length: 100 }, (_, n) => open(span(`k${n}`, null)));
  for (let n = 0; n < 150; n += 1) await subject.apply(putAll(100, 'v'.repeat(20)));
  const [batch] = await pull(watches[0]!, { count: 1 });
  assert.equal(batch!.events[0]!.item.value.buffer.byteLength, 22);
  const [reservedBytes, before] = [admission.memory.usedBytes, await usedBytes()];
  for (const watch of watches) watch.close();
  const heldBytes = before - (await usedBytes());
  assert.ok(
    heldBytes <= reservedBytes && heldBytes > reservedBytes / 2,
    `${heldBytes} held, ${reservedBytes} reserved`,
  );
  assert.deepEqual([admission.memory.usedBytes, subject.store.stats().watcherCount], [0, 0]);
});

test('a queued previous value pins no other data', async () => {
  const subject = await StoreUnderTest.create();
  const watch = streamOf(subject, testAdmission())({ ...span('k1', null), returnPrevious: true });
  const values = ['a'.repeat(20), 'b'.repeat(2000), 'c'];
  for (const value of values) await subject.apply(putAll(10, value));
  const previous = (await pull(watch, { count: 3 })).flatMap(({ events }) =>
    events.flatMap((one) => one.previous ?? []),
  );
  assert.deepEqual(
    previous.map(({ key, value }) => [String(key), String(value), value.buffer.byteLength]),
    values.slice(0, 2).map((value) => ['k1', value, value.length]),
  );
});

test('unread watches are reported as slow, stay within the budget, and give way to other clients', async () => {
  let nowMs = 0;
  const admission = testAdmission({ budgetBytes: 1 << 20 }, { ...fastClock, nowMs: () => nowMs });
  const subject = await StoreUnderTest.create();
  const open = streamOf(subject, admission);
  for (let n = 0; n < 50; n += 1) open({ startRevision: n === 7 ? 2 : 3 });
  await subject.applyAll([put('k', 'v'), put('k', 'v')]);
  assert.equal(subject.store.stats().unsyncedWatcherCount, 0);
  nowMs += 1000;
  assert.equal(subject.store.stats().unsyncedWatcherCount, 50);
  for (let n = 0; n < 98; n += 1) await subject.apply(put('k', 'v'));
  assert.ok(admission.memory.usedBytes <= 1 << 20);
  nowMs += 1000;
  assert.ok(admission.memory.reserve(testClient(admission), 'request').tryAdd(900_000));
  const lagging = subject.store
    .laggingWatches(2)
    .map(({ revisionsBehind, queuedBytes }) => [revisionsBehind, queuedBytes]);
  assert.deepEqual(lagging, [
    [100, 0],
    [99, 0],
  ]);
});

test('a client with too many watches is refused, and other clients are not', async () => {
  const [subject, admission] = [await StoreUnderTest.create(), testAdmission({ budgetBytes: 1 << 20 })];
  const open = streamOf(subject, admission);
  const large = span('k'.repeat(100_000), null);
  const watches = Array.from({ length: 6 }, () => open(large));
  assert.throws(() => open(large), { code: 'overloaded', message: /open watches/ });
  assert.throws(() => Array.from({ length: 100 }, () => open()), { code: 'overloaded' });
  streamOf(subject, admission)().close();
  watches[0]!.close();
  open(large);
});

test("fan-out to one client's watches is deferred, while another client's watch stays up to date", async () => {
  let nowMs = 0;
  const admission = testAdmission({ budgetBytes: 1 << 30 }, { ...systemClock, nowMs: () => (nowMs += 0.25) });
  const subject = await StoreUnderTest.create();
  const open = streamOf(subject, admission);
  const many = Array.from({ length: 1500 }, () => open());
  const other = streamOf(subject, admission)();
  await subject.apply(putAll(100, 'v'));
  assert.equal(subject.store.stats().unsyncedWatcherCount, 1499);
  assert.equal((await other.poll(() => {}))?.events.length, 100);
  let delivered = 0;
  const counts = many.slice(0, 300).map(async (watch) => {
    const batch = await nextBatch(watch);
    delivered += 1;
    return batch?.events.length;
  });
  await setImmediate();
  assert.ok(delivered < 150, `${delivered} watches caught up in one iteration of the event loop`);
  assert.deepEqual(new Set(await Promise.all(counts)), new Set([100]));
});

test("a watch does not wait for another client's long scan of history", async () => {
  // The scheduler charges by this clock. A real one would also charge the short watch for a pause of the process.
  let nowMs = 0;
  const admission = testAdmission({}, { ...fastClock, nowMs: () => (nowMs += 0.25) });
  const subject = await StoreUnderTest.create();
  await subject.applyAll(Array.from({ length: 20_000 }, () => put('k', 'v')));
  await subject.reopen();
  const long = pull(streamOf(subject, admission)({ startRevision: 2, skipPuts: true }), { through: 20_001 });
  await nextBatch(streamOf(subject, admission)({ startRevision: 19_990 }));
  assert.ok(subject.store.laggingWatches(1)[0]!.revisionsBehind > 5000);
  await long;
});

test('a scan does not give way within its first revision, which it would have to read again', async (t) => {
  const [subject, admission] = [await StoreUnderTest.create(), testAdmission()];
  for (let n = 0; n < 9; n += 1) await subject.applyAll(Array.from({ length: 1000 }, (_, m) => put(`k${n}-${m}`, '')));
  await subject.apply(del('k', 'l'));
  await subject.apply(put('k0-0', 'v'));
  await subject.store.settle();
  await subject.reopen();
  let rows = 0;
  const pages = subject.engine.pages.bind(subject.engine);
  t.mock.method(subject.engine, 'pages', async function* (...wanted: Parameters<typeof pages>) {
    for await (const page of pages(...wanted)) {
      rows += page.length;
      yield page;
    }
  });
  const through = subject.store.revision;
  const watches = [through - 1, through].map((startRevision) =>
    streamOf(subject, admission)({ ...span('k0-0', null), startRevision }),
  );
  await Promise.all(watches.map((watch) => pull(watch, { through })));
  assert.ok(rows >= 9000 && rows < 10_000, `${rows} rows were read`);
});

test('refusals and evictions at any moment lose and repeat no event', async () => {
  const step = fc.record({ keys: fc.integer({ min: 1, max: 12 }), reads: fc.nat(6), event: fc.nat(7) });
  const options = { ...STORE_OPTIONS, maxQueuedBytesPerWatch: 4000, watchBatch: { events: 4, bytes: 600 } };
  const property = fc.property(fc.array(step, { minLength: 10, maxLength: 40 }), async (steps) => {
    let nowMs = 0;
    const admission = testAdmission({ budgetBytes: 40_000 }, { ...fastClock, nowMs: () => (nowMs += 100) });
    const subject = await StoreUnderTest.create(options);
    const open = streamOf(subject, admission);
    const readers = [true, true, false].map((mergesRevisions) => ({
      watch: open({ mergesRevisions, returnPrevious: true }),
      seen: [] as string[],
    }));
    const read = async ({ watch, seen }: (typeof readers)[number]): Promise<void> => {
      for (let batch = await watch.poll(() => {}); batch; batch = batch.isContinued ? await nextBatch(watch) : null) {
        seen.push(
          ...batch.events.map(({ item, previous }) => `${item.key}@${item.modRevision}<${previous?.modRevision}`),
        );
      }
    };
    const expected: string[] = [];
    const revisions: number[] = [];
    for (const { keys, reads, event } of steps) {
      await subject.apply(putAll(keys, 'v'.repeat(event * 50)));
      const { store } = subject;
      for (let n = 0; n < keys; n += 1) {
        expected.push(`k${n}@${store.revision}<${revisions[n]}`);
        revisions[n] = store.revision;
      }
      for (let n = 0; n < reads; n += 1) await read(readers[n % readers.length]!);
      if (event < 2) admission.memory.reserve(testClient(admission), 'request').tryAdd(1e6);
      if (event === 2) await setImmediate();
      if (event !== 3) continue;
      // A new store has no recent events in memory.
      store.holdWatches();
      await subject.reopen(options);
      subject.store.adoptWatches(store);
    }
    await until(
      'all events',
      async () => {
        for (let n = 0; n < 30; n += 1) await read(readers[n % readers.length]!);
        return readers.every(({ seen }) => seen.at(-1) === expected.at(-1));
      },
      { maxIntervalMs: 1 },
    );
    for (const { watch, seen } of readers) {
      assert.deepEqual(seen, expected);
      watch.close();
    }
    assert.deepEqual([admission.memory.usedBytes, admission.watches.open.used], [0, 0]);
  });
  await fc.assert(property, { numRuns: 40 });
});

test('a failed watch that is not read does not keep a replaced store in memory', async () => {
  const subject = await StoreUnderTest.create();
  await subject.applyAll([put('k', '1'), put('k', '2'), { kind: 'Compact', revision: 3 }]);
  const watch = streamOf(subject, testAdmission())({ startRevision: 2 });
  assert.equal(
    watch.poll(() => {}),
    undefined,
  );
  const replaced = new WeakRef(subject.store);
  await subject.reopen();
  subject.store.adoptWatches(replaced.deref()!);
  await setImmediate();
  collectGarbage();
  assert.ok(replaced.deref() === undefined, 'the replaced store is still in memory');
  await assert.rejects(async () => nextBatch(watch), { code: 'compacted' });
});

for (const returnPrevious of [false, true]) {
  test(`a refused batch ${returnPrevious ? 'with' : 'without'} previous values is withheld and freed`, async () => {
    const [subject, admission] = [await StoreUnderTest.create(), testAdmission()];
    await subject.applyAll([put('k', '1'), put('k', '2')]);
    // A new store must look up the previous value.
    await subject.reopen();
    const beforeBatch = (): void => assert.fail('revoked');
    const watch = streamOf(subject, admission)({ startRevision: 3, returnPrevious, beforeBatch });
    await assert.rejects(async () => nextBatch(watch), /revoked/);
    watch.close();
    assert.deepEqual([admission.memory.usedBytes, admission.watches.open.used], [0, 0]);
  });
}
