import assert from 'node:assert/strict';
import test from 'node:test';
import { put, StoreUnderTest } from '../testing/store-under-test.ts';

test('compaction requests only as many large events as fit in a page, but many small ones', async (t) => {
  const subject = await StoreUnderTest.found();
  for (let n = 0; n < 20; n += 1) await subject.apply(put('large', 'x'.repeat(1 << 20)));
  await subject.applyAll(Array.from({ length: 300 }, () => put('small', 'x')));
  await subject.apply({ kind: 'Compact', revision: subject.store.revision });
  const scan = t.mock.method(subject.engine, 'scan');
  await subject.compactFully(100);
  const limits = scan.mock.calls.flatMap(({ arguments: [, { limit, maxBytes }] }) => (maxBytes ? [limit] : []));
  assert.deepEqual(limits.slice(0, 7), [100, 4, 4, 4, 4, 4, 100]);
  assert.equal(subject.store.erasedEvents, 19 + 299);
});
