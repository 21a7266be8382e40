import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { del, pull, pullFrom, put, STORE_OPTIONS, StoreUnderTest, span } from '../testing/store-under-test.ts';
import { batchesOf } from '../testing/watch-batches.ts';
import type { WatchBatch, WatchOptions } from '../types.ts';
import { nextBatch } from './next-batch.ts';

function watching(
  key: string,
  end: string | null,
  startRevision: number,
  extra: Partial<WatchOptions> = {},
): WatchOptions {
  return { ...span(key, end), startRevision, returnPrevious: false, ...extra };
}

function described(batches: readonly WatchBatch[]): string[] {
  return batches.map(
    ({ revision, events }) =>
      `${revision}:${events.map(({ kind, item, previous }) => `${kind} ${item.key}=${item.value}${previous ? ` was ${previous.value}` : ''}`).join(',')}`,
  );
}

test('the events of a revision arrive together, and a progress mark follows the catch-up', async () => {
  const subject = await StoreUnderTest.create();
  await subject.apply({
    kind: 'Txn',
    compares: [],
    success: [put('a', '1'), put('b', '2'), put('x', '3')],
    failure: [],
  });
  await subject.apply(put('x', '4'));
  const watch = subject.store.watch(watching('a', 'c', 1));
  assert.equal(watch.revision, 3);
  assert.deepEqual(described(await pull(watch, { through: 3 })), ['2:Put a=1,Put b=2', '3:']);
});

test('a watch on a future revision is silent until that revision', async () => {
  const subject = await StoreUnderTest.create();
  const iterator = batchesOf(subject.store.watch(watching('a', null, 4)));
  for (const value of ['1', '2', '3']) await subject.apply(put('a', value));
  assert.deepEqual(described(await pullFrom(iterator, { count: 1 })), ['4:Put a=3']);
});

test('a progress mark for a watch on a future revision is not earlier than its start', async () => {
  const subject = await StoreUnderTest.create();
  const watch = subject.store.watch(watching('a', null, 4));
  watch.requestProgress();
  for (const value of ['1', '2', '3']) await subject.apply(put('a', value));
  watch.requestProgress();
  assert.deepEqual(described(await pull(watch, { through: 4 })), ['3:', '4:Put a=3', '4:']);
});

test('a requested progress mark follows earlier events, and marks do not accumulate', async () => {
  const subject = await StoreUnderTest.create();
  const watch = subject.store.watch(watching('a', null, 0));
  watch.requestProgress();
  await subject.apply(put('a', '1'));
  await subject.apply(put('b', '1'));
  watch.requestProgress();
  watch.requestProgress();
  assert.deepEqual(described(await pull(watch, { through: 3 })), ['1:', '2:Put a=1', '3:']);
});

test('previous values, including large ones, are delivered on request, both live and from history', async () => {
  const subject = await StoreUnderTest.create();
  const large = 'x'.repeat(2000);
  const live = subject.store.watch(watching('a', null, 0, { returnPrevious: true }));
  for (const command of [put('a', '1'), put('a', large), put('a', '3'), del('a'), put('a', '5')])
    await subject.apply(command);
  live.requestProgress();
  const expected = [
    '2:Put a=1',
    `3:Put a=${large} was 1`,
    `4:Put a=3 was ${large}`,
    '5:Delete a= was 3',
    '6:Put a=5',
    '6:',
  ];
  assert.deepEqual(described(await pull(live, { through: 6 })), expected);
  const past = subject.store.watch(watching('a', null, 2, { returnPrevious: true }));
  assert.deepEqual(described(await pull(past, { through: 6 })), expected);
});

test('puts or deletes can be filtered out', async () => {
  const subject = await StoreUnderTest.create();
  await subject.applyAll([put('a', '1'), del('a')]);
  const puts = subject.store.watch(watching('a', null, 1, { skipDeletes: true }));
  const deletes = subject.store.watch(watching('a', null, 1, { skipPuts: true }));
  assert.deepEqual(described(await pull(puts, { through: 3 })), ['2:Put a=1', '3:']);
  assert.deepEqual(described(await pull(deletes, { through: 3 })), ['3:Delete a=', '3:']);
});

test('a watch can start at the compacted revision and gets its deletes, but cannot start earlier', async () => {
  const subject = await StoreUnderTest.create();
  await subject.applyAll([put('a', '1'), put('b', '1'), del('a'), put('c', '1'), { kind: 'Compact', revision: 4 }]);
  await subject.compactFully();
  await subject.reopen();
  const watch = subject.store.watch(watching('a', 'z', 4, { returnPrevious: true }));
  assert.deepEqual(described(await pull(watch, { through: 5 })), ['4:Delete a=', '5:Put c=1', '5:']);
  await assert.rejects(pull(subject.store.watch(watching('a', null, 3)), {}), {
    code: 'compacted',
    compactedRevision: 4,
  });
  assert.equal(subject.store.stats().watcherCount, 1);
});

test('a slow watch fails when its position is compacted', async () => {
  const subject = await StoreUnderTest.create({ maxQueuedBytesPerWatch: 300 });
  const watch = subject.store.watch(watching('a', null, 0));
  for (const value of ['1', '2', '3', '4']) await subject.apply(put('a', value));
  assert.equal(subject.store.stats().unsyncedWatcherCount, 1);
  await subject.apply({ kind: 'Compact', revision: 4 });
  await assert.rejects(pull(watch, {}), { code: 'compacted', compactedRevision: 4 });
  assert.deepEqual([subject.store.stats().watcherCount, subject.store.stats().unsyncedWatcherCount], [0, 0]);
});

test('compaction that runs while history is read takes no event from a watch', async () => {
  const subject = await StoreUnderTest.create();
  await subject.applyAll([put('a', '1'), put('a', '2'), put('a', '3')]);
  await subject.reopen(); // so that the events are only in the engine
  const { engine } = subject;
  const pages = engine.pages.bind(engine);
  const hasRead = Promise.withResolvers<void>();
  const shouldContinue = Promise.withResolvers<void>();
  engine.pages = async function* (...wanted) {
    for await (const rows of pages(...wanted)) {
      hasRead.resolve();
      await shouldContinue.promise;
      yield rows;
    }
  };
  const reading = pull(subject.store.watch(watching('a', null, 2)), { through: 4 });
  await hasRead.promise;
  await subject.apply({ kind: 'Compact', revision: 4 });
  await subject.compactFully();
  shouldContinue.resolve();
  const values = (await reading).flatMap(({ events }) => events.map(({ item }) => String(item.value)));
  assert.deepEqual(values, ['1', '2', '3']);
});

test('closing a watch ends it, whether its consumer is waiting or has not started', async () => {
  const subject = await StoreUnderTest.create();
  const waiting = subject.store.watch(watching('a', null, 0));
  const next = batchesOf(waiting).next();
  waiting.close();
  assert.deepEqual(await next, { value: undefined, done: true });
  const idle = subject.store.watch(watching('a', null, 1));
  idle.close();
  idle.close();
  assert.deepEqual(await pull(idle, {}), []);
  const left = subject.store.watch(watching('a', null, 0));
  await subject.apply(put('a', '1'));
  for await (const batch of batchesOf(left)) {
    assert.equal(batch.revision, 2);
    break;
  }
  assert.deepEqual([subject.store.stats().watcherCount, subject.store.stats().unsyncedWatcherCount], [0, 0]);
});

test('a revision larger than a history slice arrives as one batch if it fits', async () => {
  const subject = await StoreUnderTest.create({ ...STORE_OPTIONS, watchBatch: { events: 2500, bytes: 1 << 20 } });
  await subject.applyAll(Array.from({ length: 2500 }, (_, n) => put(`k${n}`, 'v')));
  await subject.apply(del('k', 'l'));
  const watch = subject.store.watch(watching('k', 'l', 2502));
  const [batch] = await pull(watch, { count: 1 });
  assert.equal(batch?.events.length, 2500);
});

test('a large revision arrives in several batches, and a slow watch resumes in the middle of it', async () => {
  const options = { maxQueuedBytesPerWatch: 2000, watchBatch: { events: 7, bytes: 1 << 20 } };
  const subject = await StoreUnderTest.create(options);
  await subject.applyAll(Array.from({ length: 100 }, (_, n) => put(`k${n}`, 'v')));
  const live = subject.store.watch(watching('k', 'l', 0));
  await subject.apply(del('k', 'l'));
  await subject.reopen(options);
  for (const watch of [live, subject.store.watch(watching('k', 'l', 102))]) {
    const batches = await pull(watch, { count: 15 });
    assert.deepEqual(
      batches.map(({ revision, events, isContinued }) => [revision, events.length, isContinued]),
      [...Array.from({ length: 14 }, () => [102, 7, true]), [102, 2, undefined]],
    );
    assert.equal(new Set(batches.flatMap(({ events }) => events.map(({ item }) => String(item.key)))).size, 100);
  }
});

test('previous values that are too large for one batch are split across several', async () => {
  const subject = await StoreUnderTest.create({ ...STORE_OPTIONS, watchBatch: { events: 1000, bytes: 50_000 } });
  await subject.applyAll(Array.from({ length: 100 }, (_, n) => put(`k${n}`, 'x'.repeat(5000))));
  await subject.apply(del('k', 'l'));
  await subject.reopen({ ...STORE_OPTIONS, watchBatch: { events: 1000, bytes: 50_000 } });
  const batches = await pull(subject.store.watch(watching('k', 'l', 102, { returnPrevious: true })), { through: 102 });
  assert.deepEqual(
    batches.map(({ events, isContinued }) => [events.length, isContinued]),
    [...Array.from({ length: 9 }, () => [10, true]), [10, undefined], [0, undefined]],
  );
  for (const { events } of batches) for (const { previous } of events) assert.equal(previous?.value.length, 5000);
});

test('a watch continues without a gap in the store installed from a snapshot', async () => {
  const behind = await StoreUnderTest.create();
  const ahead = await StoreUnderTest.create();
  const commands = [put('a', '1'), put('a', '2'), put('a', '3'), put('a', '4')];
  const synced = behind.store.watch(watching('a', null, 0));
  const future = behind.store.watch(watching('a', null, 4));
  await behind.applyAll(commands.slice(0, 1));
  await ahead.applyAll(commands.slice(0, 3));
  ahead.store.adoptWatches(behind.store);
  await ahead.applyAll(commands.slice(3));
  assert.deepEqual(described(await pull(synced, { through: 5 })), [
    '2:Put a=1',
    '3:Put a=2',
    '4:Put a=3',
    '5:Put a=4',
    '5:',
  ]);
  assert.deepEqual(described(await pull(future, { count: 2 })), ['4:Put a=3', '5:Put a=4']);
  assert.equal(behind.store.stats().watcherCount, 0);
  assert.equal(ahead.store.stats().watcherCount, 2);
});

/** A previous value that is too large to be loaded with its batch, so that the watch must look it up. */
const NOT_PREFETCHED = 'x'.repeat(2 ** 20 + 1);

test('a watch does not read the closed engine that a snapshot replaces', async () => {
  const behind = await StoreUnderTest.create();
  const ahead = await StoreUnderTest.create();
  const large = NOT_PREFETCHED;
  const commands = [put('a', large), put('a', large), put('a', '3')];
  await behind.applyAll(commands.slice(0, 1));
  await behind.store.writeBack();
  const [slow, made] = [2, 2].map((revision) => behind.store.watch(watching('a', null, revision)));
  const fast = behind.store.watch(watching('a', null, 0, { returnPrevious: true }));
  await behind.applyAll(commands.slice(1, 2));
  behind.store.holdWatches();
  await behind.store.writeBack();
  const [first, wanted] = [nextBatch(slow!), nextBatch(fast)];
  await behind.engine.close();
  const second = nextBatch(made!);
  const late = nextBatch(behind.store.watch(watching('a', null, 3)));
  await setImmediate();
  await ahead.applyAll(commands);
  ahead.store.adoptWatches(behind.store);
  for (const [batch, revision] of [
    [first, 2],
    [second, 2],
    [late, 3],
  ] as const) {
    assert.equal((await batch)?.revision, revision);
  }
  assert.equal(String((await wanted)?.events[0]?.previous?.value), large);
});

test('a held watch ends when it is closed', async () => {
  const subject = await StoreUnderTest.create();
  await subject.apply(put('a', NOT_PREFETCHED));
  await subject.store.writeBack();
  const watches = [0, 2].map((revision) =>
    subject.store.watch(watching('a', null, revision, { returnPrevious: true })),
  );
  await subject.apply(put('a', '2'));
  subject.store.holdWatches();
  const ends = watches.map(async (watch) => nextBatch(watch));
  subject.store.close();
  for (const end of await Promise.all(ends)) assert.ok(end === null);
});

test('a watch fails if an installed snapshot is compacted past its position', async () => {
  const behind = await StoreUnderTest.create();
  const ahead = await StoreUnderTest.create();
  const watch = behind.store.watch(watching('a', null, 0));
  await ahead.applyAll([put('a', '1'), put('a', '2'), { kind: 'Compact', revision: 3 }]);
  ahead.store.adoptWatches(behind.store);
  await assert.rejects(pull(watch, {}), { code: 'compacted' });
});

test('a compacted previous value is omitted whether or not its row has been erased', async () => {
  const subject = await StoreUnderTest.create();
  await subject.applyAll([put('a', '1'), put('a', '2'), put('a', '3'), { kind: 'Compact', revision: 3 }]);
  const watch = subject.store.watch(watching('a', null, 3, { returnPrevious: true }));
  assert.deepEqual(described(await pull(watch, { through: 4 })), ['3:Put a=2', '4:Put a=3 was 2', '4:']);
});

test('a watch on a future revision survives a snapshot that is compacted below it', async () => {
  const behind = await StoreUnderTest.create();
  const ahead = await StoreUnderTest.create();
  const watch = behind.store.watch(watching('a', null, 4));
  await ahead.applyAll([put('a', '1'), put('a', '2'), { kind: 'Compact', revision: 3 }]);
  ahead.store.adoptWatches(behind.store);
  const batches = pull(watch, { through: 4 });
  await ahead.apply(put('a', '3'));
  watch.requestProgress();
  assert.deepEqual(described((await batches).filter(({ events }) => events.length > 0)), ['4:Put a=3']);
});

test("all watches on a key share an event's batch, and only those that asked get the previous version", async () => {
  const subject = await StoreUnderTest.create();
  await subject.apply(put('a', '1'));
  const all = [false, false, true, true].map((returnPrevious) =>
    subject.store.watch(watching('a', null, 0, { returnPrevious })),
  );
  const skipping = subject.store.watch(watching('a', null, 0, { skipPuts: true }));
  await subject.apply(put('a', '2'));
  const [first, second, third, fourth] = await Promise.all(all.map(async (watch) => nextBatch(watch)));
  assert.deepEqual(described([first!, third!]), ['3:Put a=2', '3:Put a=2 was 1']);
  assert.equal(first!.events, second!.events);
  assert.equal(third!.events, fourth!.events);
  await subject.apply(del('a'));
  assert.deepEqual(described([(await nextBatch(skipping))!]), ['4:Delete a=']);
});

test('a watch returns a ready batch synchronously, waits otherwise, and reports the end', async () => {
  const subject = await StoreUnderTest.create();
  const watch = subject.store.watch(watching('a', null, 0));
  const waiting = nextBatch(watch);
  assert.ok(waiting instanceof Promise);
  await subject.apply(put('a', '1'));
  await subject.apply(put('a', '2'));
  assert.deepEqual(described([(await waiting)!]), ['2:Put a=1']);
  const atHand = nextBatch(watch);
  assert.ok(atHand !== null && !(atHand instanceof Promise));
  assert.deepEqual(described([atHand]), ['3:Put a=2']);
  const last = nextBatch(watch);
  watch.close();
  assert.equal(await last, null);
  assert.equal(nextBatch(watch), null);
});
