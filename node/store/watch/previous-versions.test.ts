/** Tests a lookup of previous versions that fails because the engine is closed under it. */
import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { put, StoreUnderTest, span } from '../testing/store-under-test.ts';
import { nextBatch } from './next-batch.ts';

async function failLookup(t: TestContext, meanwhile: (subject: StoreUnderTest) => unknown) {
  const subject = await StoreUnderTest.create();
  await subject.apply(put('k', 'old'.repeat(1000)));
  await subject.apply(put('k', 'new'));
  // The store must not have the previous value in memory.
  await subject.reopen();
  const watch = subject.store.watch({
    ...span('k', null),
    startRevision: subject.store.revision,
    returnPrevious: true,
  });
  // Queue the event first, so that the next read is the lookup.
  await new Promise<void>((resolve) => void watch.poll(resolve));
  const fail = async (): Promise<never> => {
    await meanwhile(subject);
    throw new Error('the engine is closed');
  };
  t.mock.method(subject.engine, 'getMany', fail, { times: 1 });
  return nextBatch(watch);
}

test('the watch ends normally if the store is closed', async (t) => {
  assert.equal(await failLookup(t, ({ store }) => store.close()), null);
});

test('the lookup is repeated if a snapshot replaces the store', async (t) => {
  const batch = await failLookup(t, async (subject) => {
    const { store } = subject;
    store.holdWatches();
    await subject.reopen();
    subject.store.adoptWatches(store);
  });
  assert.equal(batch?.events[0]?.previous?.value.length, 3000);
});

test('any other failure reaches the consumer', (t) =>
  assert.rejects(
    failLookup(t, () => {}),
    /engine is closed/,
  ));
