import assert from 'node:assert/strict';
import test from 'node:test';
import { blocksTable } from '../../engine/layout/row-keys.ts';
import { Store } from '../../store.ts';
import { del, put, range, StoreUnderTest, UNCACHED_OPTIONS } from '../../testing/store-under-test.ts';

const OPTIONS = { ...UNCACHED_OPTIONS, blockSizes: { split: 2, full: 3, max: 4 } };

test('counts that an older release did not update are discarded, even if their total is still right', async () => {
  const subject = await StoreUnderTest.create(OPTIONS);
  const { engine, store } = subject;
  await subject.applyAll('abcdefghijklmnopqrst'.split('').map((key) => put(key, 'v')));
  await store.writeBack();
  while (await store.background.indexKeysStep(100));
  const stale = await engine.scan(blocksTable(), { limit: 1000 });
  await subject.applyAll([del('h'), put('z', 'v')]);
  await store.writeBack();
  await engine.write([
    { kind: 'DeleteRange', ...blocksTable() },
    ...stale.map((row) => ({ kind: 'Put' as const, ...row })),
  ]);
  const { reads } = await Store.open(engine, OPTIONS);
  assert.equal((await reads.range({ ...range('a', 'p'), countOnly: true })).count, 14);
});
