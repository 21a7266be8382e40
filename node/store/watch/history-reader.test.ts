// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { StoreOptions } from '../store.ts';
import { del, pull, pullFrom, put, STORE_OPTIONS, StoreUnderTest, span } from '../testing/store-under-test.ts';
import { batchesOf } from '../testing/watch-batches.ts';
import type { Watch, WatchBatch } from '../types.ts';
import { nextBatch } from './next-batch.ts';

/** Reopens the store to empty its recent events, and counts the engine reads from then on. */
async function reopened(
  subject: StoreUnderTest,
  afterRead: () => Promise<unknown> = async () => {},
  options: StoreOptions = STORE_OPTIONS,
): Promise<{ walks: number; rows: number }> {
  await subject.reopen(options);
  const { engine } = subject;
  const read = { walks: 0, rows: 0 };
  const pages = engine.pages.bind(engine);
  engine.pages = async function* (...wanted) {
    read.walks += 1;
    for await (const rows of pages(...wanted)) {
      read.rows += rows.length;
      await afterRead();
      yield rows;
    }
  };
  return read;
}

function watchFrom(subject: StoreUnderTest, startRevision: number, key: string, end: string | null = null): Watch {
  return subject.store.watch({ ...span(key, end), startRevision, returnPrevious: false });
}

function eventsOf(batches: readonly WatchBatch[]): string[] {
  return batches.flatMap(({ revision, events }) => events.map(({ item }) => `${revision}:${item.key}`));
}

async function putMany(subject: StoreUnderTest, count: number): Promise<void> {
  await subject.applyAll(Array.from({ length: count }, (_, n) => put(`k${n % 500}`, 'v')));
}

test('a watch on a key that is unchanged, or has changed only recently, returns without reading history', async (t) => {
  const subject = await StoreUnderTest.create({ ...STORE_OPTIONS, recentEvents: 4 });
  const keys = ['quiet', 'changed', 'deleted'];
  await subject.applyAll(keys.map((key) => put(key, '1')));
  await putMany(subject, 20);
  await subject.applyAll([put('changed', '2'), del('deleted')]);
  const reads = (['get', 'getMany', 'scan', 'pages'] as const).map((name) => t.mock.method(subject.engine, name));
  const watches = keys.map((key) => watchFrom(subject, 5, key));
  const missed = await Promise.all(watches.map((watch) => pull(watch, { through: 26 })));
  assert.deepEqual(missed.map(eventsOf), [[], ['25:changed'], ['26:deleted']]);
  for (const { mock } of reads) assert.equal(mock.callCount(), 0);
  await subject.apply(put('quiet', '2'));
  assert.deepEqual(eventsOf(await pull(watches[0]!, { count: 1 })), ['27:quiet']);
});

test('history is read once for all lagging watches', async () => {
  const subject = await StoreUnderTest.create();
  await putMany(subject, 3000);
  const read = await reopened(subject);
  const watches = Array.from({ length: 500 }, (_, n) => watchFrom(subject, 2001 - n, `k${n}`));
  const all = await Promise.all(watches.map((watch) => pull(watch, { through: 3001 })));
  for (const [n, batches] of all.entries()) {
    const expected = [0, 500, 1000, 1500, 2000, 2500].map((start) => start + n + 2);
    assert.deepEqual(
      eventsOf(batches),
      expected.filter((revision) => revision >= 2001 - n).map((revision) => `${revision}:k${n}`),
    );
  }
  // The first watch starts alone, and the second scan serves all others.
  assert.ok(read.rows <= 1001 + 1500, `${read.rows} rows were read`);
  assert.equal(subject.store.stats().unsyncedWatcherCount, 0);
});

test('a watch catches up even if events are applied during every read', async () => {
  const subject = await StoreUnderTest.create();
  await putMany(subject, 100);
  const read = await reopened(subject, () => subject.apply(put('a', 'v')));
  const batches = await pull(watchFrom(subject, 2, 'a', 'b'), { through: 101 });
  assert.deepEqual([read.walks, eventsOf(batches)], [1, ['102:a']]);
  assert.equal(subject.store.stats().unsyncedWatcherCount, 0);
});

test('a slightly lagging watch does not read the engine', async () => {
  const subject = await StoreUnderTest.create();
  const read = await reopened(subject);
  await putMany(subject, 1500);
  const batches = await pull(watchFrom(subject, 2, 'k7'), { through: 1501 });
  assert.deepEqual([read.rows, eventsOf(batches)], [0, ['9:k7', '509:k7', '1009:k7']]);
});

test('a consumer that stops pulling blocks no other watch and resumes where it stopped', async () => {
  const subject = await StoreUnderTest.create({ maxQueuedBytesPerWatch: 2000 });
  await putMany(subject, 3000);
  await subject.reopen({ maxQueuedBytesPerWatch: 2000 });
  const resting = batchesOf(watchFrom(subject, 2, 'k', 'l'));
  const first = await pullFrom(resting, { count: 1 });
  await pull(watchFrom(subject, 2, 'k1'), { through: 3001 });
  assert.equal(subject.store.stats().unsyncedWatcherCount, 1);
  const rest = await pullFrom(resting, { through: 3001 });
  assert.deepEqual(
    [...first, ...rest].map(({ revision }) => revision),
    [...Array.from({ length: 3000 }, (_, n) => n + 2), 3001],
  );
});

test('the history between a slow watch and one far ahead is skipped', async () => {
  const options = { ...STORE_OPTIONS, maxQueuedBytesPerWatch: 2000 };
  const subject = await StoreUnderTest.create(options);
  await subject.applyAll(Array.from({ length: 20_000 }, (_, n) => put(`k${n}`, 'v')));
  await subject.apply(del('k', 'l'));
  await subject.store.settle();
  const read = await reopened(subject, () => setImmediate(), options);
  const fast = batchesOf(watchFrom(subject, 20_002, 'k', 'l'));
  await pullFrom(fast, { count: 14 });
  // The scan for this watch ends once its queue is full.
  for (let rows = 0; rows < read.rows; await setImmediate()) rows = read.rows;
  const before = read.rows;
  const slow = batchesOf(watchFrom(subject, 20_002, 'k', 'l'));
  await Promise.all([pullFrom(slow, { count: 1 }), pullFrom(fast, { count: 5 })]);
  assert.ok(read.rows - before <= 12_000, `${read.rows - before} rows were read`);
});

test('a watch that joins just as the last one leaves is still served', async () => {
  const subject = await StoreUnderTest.create();
  await putMany(subject, 3000);
  await subject.reopen({ maxQueuedBytesPerWatch: 2000 });
  // Its queue fills long before the first slice has been delivered.
  await nextBatch(watchFrom(subject, 2, 'k', 'l'));
  const batches = await pull(watchFrom(subject, 2500, 'k7'), { through: 3001 });
  assert.deepEqual(eventsOf(batches), ['2509:k7']);
});

test('a revision that spans several reads is delivered with all its events', async () => {
  const subject = await StoreUnderTest.create();
  await putMany(subject, 500);
  await subject.applyAll(Array.from({ length: 2500 }, (_, n) => put(`m${n}`, 'v')));
  await subject.apply(del('k', 'n'));
  await subject.apply(put('m', 'v'));
  await reopened(subject);
  const [behind, near] = [2900, 3002].map((revision) =>
    pull(watchFrom(subject, revision, 'm', 'n'), { through: 3003 }),
  );
  const counts = (batches: readonly WatchBatch[]): number[] => batches.slice(-5).map(({ events }) => events.length);
  assert.deepEqual(counts(await behind!), [1000, 1000, 500, 1, 0]);
  assert.deepEqual(counts(await near!), [1000, 1000, 500, 1, 0]);
});

test('slightly lagging watches are not delayed by watches that are far behind', async () => {
  const subject = await StoreUnderTest.create();
  await subject.applyAll(Array.from({ length: 60_000 }, () => put('k', 'v')));
  const read = await reopened(subject);
  const far = pull(watchFrom(subject, 2, 'k'), { through: 60_001 });
  await pull(watchFrom(subject, 59_000, 'a'), { through: 60_001 });
  assert.ok(read.rows < 10_000, `${read.rows} rows were read`);
  await far;
});

test('a watch that missed few events reads few rows, however far behind it is', async () => {
  const subject = await StoreUnderTest.create();
  const quiet = ['q1', 'q2', 'q3'].map((key) => put(key, 'v'));
  await subject.applyAll([...quiet, ...Array.from({ length: 60_000 }, () => put('k', 'v')), put('q3', 'w'), del('q2')]);
  const read = await reopened(subject);
  const { revision } = subject.store;
  const watches = [watchFrom(subject, 5, 'q1'), watchFrom(subject, 5, 'q', 'r'), watchFrom(subject, 5, 'x')];
  const [one, some, none] = await Promise.all(watches.map((watch) => pull(watch, { through: revision })));
  assert.deepEqual(
    [one, some, none].map((batches) => eventsOf(batches!)),
    [[], [`${revision - 1}:q3`, `${revision}:q2`], []],
  );
  assert.equal(read.walks, 0);
});

test('a watch gets a put under a pending range tombstone immediately', async () => {
  const options = { ...STORE_OPTIONS, maxHeldEvents: 10 };
  const subject = await StoreUnderTest.create(options);
  await putMany(subject, 500);
  const watches = [watchFrom(subject, 0, 'k7'), watchFrom(subject, 0, 'k', 'l')];
  await subject.apply(del('k', 'l'));
  const [key, range] = watches.map((watch) => pull(watch, { count: 2 }));
  await setImmediate();
  await subject.apply(put('k7', 'w'));
  assert.deepEqual(eventsOf(await key!), ['502:k7', '503:k7']);
  assert.equal(subject.store.isSettled, false);
  await subject.store.settle();
  assert.deepEqual(eventsOf(await range!).length, 501);
});

test('a watch does not join a scan that began before the events of a large delete existed', async (t) => {
  const subject = await StoreUnderTest.create({ ...STORE_OPTIONS, maxHeldEvents: 10, recentEvents: 4 });
  await putMany(subject, 3000);
  const keys = Array.from({ length: 300 }, (_, n) => `d${100 + n}`);
  await subject.applyAll(keys.map((key) => put(key, 'v')));
  await subject.apply(del('d', 'e'));
  const { store, engine } = subject;
  const scan = { started: Promise.withResolvers<void>(), resumed: Promise.withResolvers<void>() };
  const pages = engine.pages.bind(engine);
  async function* pausedPages(...wanted: Parameters<typeof pages>) {
    scan.started.resolve();
    await scan.resumed.promise;
    yield* pages(...wanted);
  }
  t.mock.method(engine, 'pages', pausedPages, { times: 1 });
  const first = pull(watchFrom(subject, 2, 'k7'), { through: store.revision });
  await scan.started.promise;
  await store.settle();
  const second = pull(watchFrom(subject, 3, 'd', 'e'), { through: store.revision });
  // The engine has no timers, so the second watch has asked for a scan by the next iteration of the event loop.
  await setImmediate();
  scan.resumed.resolve();
  await first;
  const deletes = keys.map((key) => `${store.revision}:${key}`);
  assert.deepEqual(eventsOf(await second).slice(keys.length), deletes);
});

test('compaction during a scan fails only the watches that wait for a later scan of the compacted events', async () => {
  const subject = await StoreUnderTest.create();
  await putMany(subject, 3000);
  const watchK7 = (revision: number) => pull(watchFrom(subject, revision, 'k7'), { through: 3001 });
  let waiting: Promise<void> | undefined;
  await reopened(subject, async () => {
    if (waiting !== undefined) return;
    waiting = assert.rejects(watchK7(2), { code: 'compacted', compactedRevision: 2500 });
    await subject.apply({ kind: 'Compact', revision: 2500 });
    await subject.compactFully(1000);
  });
  assert.deepEqual(eventsOf(await watchK7(1500)), ['1509:k7', '2009:k7', '2509:k7']);
  await waiting;
  assert.equal(subject.store.compactedRevision, 2500);
});

test('a failed engine read fails the watches that wait for it', async () => {
  const subject = await StoreUnderTest.create();
  await putMany(subject, 10);
  await reopened(subject, () => Promise.reject(new Error('the disk is gone')));
  const ends = ['a', 'b'].map((key) => pull(watchFrom(subject, 2, key), {}));
  for (const end of ends) await assert.rejects(end, /the disk is gone/);
  assert.equal(subject.store.stats().watcherCount, 0);
});
