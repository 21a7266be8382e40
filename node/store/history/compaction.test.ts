import assert from 'node:assert/strict';
import test from 'node:test';
import { del, put, StoreUnderTest } from '../testing/store-under-test.ts';

test('compaction requests only as many large events as fit in a page, but many small ones', async (t) => {
  const subject = await StoreUnderTest.create();
  for (let n = 0; n < 20; n += 1) await subject.apply(put('large', 'x'.repeat(1 << 20)));
  await subject.applyAll(Array.from({ length: 300 }, () => put('small', 'x')));
  await subject.apply({ kind: 'Compact', revision: subject.store.revision });
  const scan = t.mock.method(subject.engine, 'scan');
  await subject.compactFully(100);
  const limits = scan.mock.calls.flatMap(({ arguments: [, { limit, maxBytes }] }) => (maxBytes ? [limit] : []));
  assert.deepEqual(limits.slice(0, 7), [100, 4, 4, 4, 4, 4, 100]);
  assert.equal(subject.store.compaction.erasedEvents, 19 + 299);
});

/** A store that has erased its history up to revision 3, and has applied a compaction at revision 6. */
async function compactedTwice(oldValue: string, newValue: string) {
  const subject = await StoreUnderTest.create();
  await subject.applyAll([put('a', '1'), put('old', oldValue), { kind: 'Compact', revision: 3 }]);
  await subject.compactFully();
  await subject.applyAll([put('a', newValue), del('a'), put('b', '1'), { kind: 'Compact', revision: 6 }]);
  return subject;
}

test('the checksum covers exactly the events between two compactions, whatever the step size', async () => {
  const checksumOf = async (oldValue: string, newValue: string, maxRows: number) => {
    const subject = await compactedTwice(oldValue, newValue);
    await subject.compactFully(maxRows);
    return subject.store.compaction.checksumAt(6);
  };
  const checksum = await checksumOf('x', 'x', 100);
  assert.equal(checksum?.afterRevision, 3);
  assert.deepEqual(await checksumOf('y', 'x', 1), checksum);
  assert.notDeepEqual(await checksumOf('x', 'y', 100), checksum);
});

test('an unfinished or interrupted compaction has no checksum', async () => {
  const subject = await compactedTwice('x', 'x');
  assert.equal(subject.store.compaction.checksumAt(6), null);
  await subject.store.background.compactStep(2);
  assert.equal(subject.store.compaction.checksumAt(6), null);
  await subject.reopen();
  await subject.compactFully();
  assert.equal(subject.store.compaction.checksumAt(6), null);
});
