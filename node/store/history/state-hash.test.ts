import assert from 'node:assert/strict';
import { test } from 'node:test';
import { historyKey } from '../engine/layout/row-keys.ts';
import { del, put, StoreUnderTest } from '../testing/store-under-test.ts';

test('events of a revision that the store has not reached are not hashed', async () => {
  const subject = await StoreUnderTest.create();
  await subject.applyAll([put('a', '1'), put('b', '2'), put('a', '3')]);
  await subject.store.writeBack();
  const { engine, store } = subject;
  const [first, newest] = [await store.reads.hash(2), await store.reads.hash(0)];

  const other = await StoreUnderTest.create();
  await other.applyAll([put('a', '1'), put('b', '2'), put('a', '3'), del('a', 'c')]);
  await other.store.writeBack();
  const next = store.revision + 1;
  for (const sub of [0, 1]) {
    const key = historyKey(next, sub);
    await engine.write([{ kind: 'Put', key, value: (await other.engine.get(key))! }]);
  }

  assert.deepEqual(await store.reads.hash(0), newest);
  assert.deepEqual(await store.reads.hash(2), first);
});
