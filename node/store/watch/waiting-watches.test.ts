import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { Store } from '../store.ts';
import { countConversions, countHistoryScans } from '../testing/engine-counters.ts';
import { del, put, STORE_OPTIONS, StoreUnderTest, span } from '../testing/store-under-test.ts';
import { batchesOf } from '../testing/watch-batches.ts';

const KEY_COUNT = 1000;
const KEYS_PER_STEP = 20;

const keyOf = (n: number): string => `k${String(n).padStart(4, '0')}`;
const keysFrom = (first: number, length: number): string[] => Array.from({ length }, (_, n) => keyOf(first + n));

async function storeAfterLargeDelete({ isRestarted = false } = {}): Promise<StoreUnderTest> {
  const blockSizes = { split: 16, full: 32, max: 2048 };
  const options = { ...STORE_OPTIONS, maxHeldEvents: KEYS_PER_STEP, blockSizes };
  const subject = await StoreUnderTest.create(options);
  await subject.applyAll(keysFrom(0, KEY_COUNT).map((key) => put(key, 'v')));
  while (await subject.store.background.indexKeysStep(1000));
  await subject.apply(del('k', 'l'));
  if (isRestarted) await subject.reopen(options);
  return subject;
}

/** Resolves when a watch on these keys has had their delete events, in order. */
async function expectDeletes(store: Store, first: number, count: number): Promise<void> {
  const keys = span(keyOf(first), count === 1 ? null : keyOf(first + count));
  const watch = store.watch({ ...keys, startRevision: store.revision, returnPrevious: false });
  const seen: string[] = [];
  for await (const { events } of batchesOf(watch)) {
    if (events.length === 0) break;
    seen.push(...events.map(({ item }) => `${item.key}`));
  }
  assert.deepEqual(seen, keysFrom(first, count));
}

/** Returns the number of steps. */
async function settleFully(store: Store): Promise<number> {
  let steps = 1;
  for (; await store.background.settleStep(KEYS_PER_STEP); steps += 1) await setImmediate();
  return steps;
}

test('narrow watches get their events of a large delete first, also behind wide watches', async () => {
  const { store } = await storeAfterLargeDelete();
  const wide = Array.from({ length: 20 }, (_, n) => expectDeletes(store, 40 * n, 200));
  await store.background.settleStep(KEYS_PER_STEP);
  // A converted key, a range that needs two splits, and the last key.
  const narrow = [expectDeletes(store, 3, 1), expectDeletes(store, 900, 30), expectDeletes(store, KEY_COUNT - 1, 1)];
  for (let step = 0; step < 4; step += 1) await store.background.settleStep(KEYS_PER_STEP);
  await Promise.all(narrow);
  assert.equal(store.isSettled, false);
  await Promise.all([settleFully(store), ...wide]);
});

test('a watch on a small range does not scan the delete events of other keys, also after a restart', async (t) => {
  for (const isRestarted of [false, true]) {
    const { store, engine } = await storeAfterLargeDelete({ isRestarted });
    const scans = countHistoryScans(t, engine);
    await Promise.all([expectDeletes(store, 900, 10), settleFully(store)]);
    assert.equal(scans(), 0, `isRestarted: ${isRestarted}`);
  }
});

test('a wide watch and a closed watch cause no splits', async (t) => {
  const { store, engine } = await storeAfterLargeDelete();
  const conversions = countConversions(t, engine);
  const closed = store.watch({ ...span(keyOf(900), null), startRevision: store.revision, returnPrevious: false });
  assert.equal(
    closed.poll(() => {}),
    undefined,
  );
  closed.close();
  const [, steps] = await Promise.all([expectDeletes(store, 0, KEY_COUNT), settleFully(store)]);
  assert.equal(conversions(), steps);
});

test('thousands of narrow watches share their splits', async (t) => {
  const { store, engine } = await storeAfterLargeDelete();
  const conversions = countConversions(t, engine);
  // In descending order, each split would convert a single key.
  const watches = Array.from({ length: 2 * KEY_COUNT }, (_, n) => expectDeletes(store, KEY_COUNT - 1 - (n >> 1), 1));
  const [steps] = await Promise.all([settleFully(store), ...watches]);
  const splits = conversions() - steps;
  assert.ok(splits > 0 && splits < (0.7 * KEY_COUNT) / KEYS_PER_STEP, `${splits} splits`);
});
