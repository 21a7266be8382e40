import assert from 'node:assert/strict';
import test from 'node:test';
import { del, entry, pull, put, range, StoreUnderTest, span, UNCACHED_OPTIONS } from '../testing/store-under-test.ts';
import type { Result, Txn } from '../types.ts';

/** Too large for the version cache and for the row of the current version. */
const large = (text: string) => text.repeat(2000);

/** A store with `a` at revision 2 and `b` at revision 3. */
async function stored() {
  const subject = await StoreUnderTest.create(UNCACHED_OPTIONS);
  await subject.applyAll([put('a', large('a')), put('b', large('b'))]);
  await subject.store.writeBack();
  return subject;
}

function update(key: string, modRevision: number, keyOnFailure = key): Txn {
  return {
    kind: 'Txn',
    compares: [{ ...span(key, null), target: 'Mod', comparison: 'Equal', number: modRevision }],
    success: [put(key, large('n'))],
    failure: [range(keyOnFailure)],
  };
}

function valueOnFailure(result: Result | null | undefined) {
  assert.ok(result?.kind === 'Txn' && result.results[0]?.kind === 'Range');
  return String(result.results[0].items[0]?.value);
}

test("the bounds of a write's ranges do not visit each key that its batch has changed", async (t) => {
  const subject = await StoreUnderTest.create(UNCACHED_OPTIONS);
  const txn = (success: Txn['success']): Txn => ({ kind: 'Txn', compares: [], success, failure: [] });
  const puts = Array.from({ length: 100 }, (_, n) => put(`k/${n}`, ''));
  const reads = txn(Array.from({ length: 100 }, () => range('k/', 'k0', { limit: 1 })));
  const { mock } = t.mock.method(Buffer.prototype, 'compare');
  await subject.store.apply([entry(2, txn(puts)), entry(3, reads)]);
  assert.equal(subject.store.appliedIndex, 3);
  assert.ok(mock.callCount() < 10_000, `${mock.callCount()} comparisons`);
});

test('a successful update does not read the value for its failure branch', async (t) => {
  const subject = await stored();
  const reads = t.mock.method(subject.engine, 'getMany');
  await subject.apply(update('a', 2));
  assert.deepEqual([subject.store.revision, reads.mock.callCount()], [4, 0]);
});

test('failed updates get written and unwritten values with one read and no write', async (t) => {
  const subject = await stored();
  await subject.apply(put('c', large('c')));
  const reads = t.mock.method(subject.engine, 'getMany');
  const results = await subject.applyAll([update('a', 1), update('b', 1), update('c', 1)]);
  assert.deepEqual(results.map(valueOnFailure), ['a', 'b', 'c'].map(large));
  assert.deepEqual([reads.mock.callCount(), subject.store.isWrittenBack], [1, false]);
});

test('an update that fails because of an earlier entry of its batch still gets its value', async () => {
  const subject = await stored();
  const results = await subject.applyAll([update('a', 2), update('a', 2, 'b')]);
  assert.equal(valueOnFailure(results[1]), large('b'));
});

test('the previous values for a watch take one read per batch', async (t) => {
  const subject = await stored();
  const watch = subject.store.watch({ ...span('a', 'z'), startRevision: 0, returnPrevious: true });
  const reads = t.mock.method(subject.engine, 'getMany');
  await subject.applyAll([update('a', 2), put('b', 'new')]);
  const batches = await pull(watch, { count: 2 });
  assert.deepEqual(
    batches.map(({ events }) => String(events[0]?.previous?.value)),
    ['a', 'b'].map(large),
  );
  assert.equal(reads.mock.callCount(), 1);
});

test('keys that were read ahead are not deleted again after a large delete of their transaction', async () => {
  const subject = await StoreUnderTest.create({ ...UNCACHED_OPTIONS, maxHeldEvents: 20 });
  await subject.applyAll(Array.from({ length: 30 }, (_, n) => put(`k${n + 10}`, '')));
  const result = await subject.apply({
    kind: 'Txn',
    compares: [],
    success: [del('k', 'l'), del('k10', 'k12')],
    failure: [],
  });
  assert.ok(result.kind === 'Txn');
  assert.deepEqual(
    result.results.map((one) => one.kind === 'DeleteRange' && one.deleted),
    [30, 0],
  );
});

for (const [name, keyCount, keyBytes, batchSize] of [
  ['a few short keys joins its batch', 5, 10, 2],
  ['too many keys starts a batch', 30, 10, 1],
  ['a few very long keys starts a batch', 5, 1 << 20, 1],
] as const) {
  test(`a delete that has read ${name}`, async () => {
    const subject = await StoreUnderTest.create({ ...UNCACHED_OPTIONS, maxHeldEvents: 20 });
    await subject.applyAll(Array.from({ length: keyCount }, (_, n) => put(`k${n}`.padEnd(keyBytes), '')));
    const next = subject.store.appliedIndex + 1;
    const results = await subject.store.apply([entry(next, put('a', '')), entry(next + 1, del('k', 'l'))]);
    assert.equal(results.length, batchSize);
  });
}
