import assert from 'node:assert/strict';
import test from 'node:test';
import { put, range, StoreUnderTest } from '../testing/store-under-test.ts';
import type { RaiseRevision } from '../types.ts';
import { nextBatch } from '../watch/next-batch.ts';

const RAISED = 22_000_000_000_000;
const raise = (revision: number): RaiseRevision => ({ kind: 'RaiseRevision', revision });
const KEY_A = { key: Buffer.from('a'), rangeEnd: null, returnPrevious: false };

test('raising the revision keeps keys and leases, and compacts the history', async () => {
  const subject = await StoreUnderTest.create();
  await subject.applyAll([
    { kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 },
    { ...put('a', 'x'), lease: 7n },
  ]);
  assert.deepEqual(await subject.apply(raise(RAISED)), {
    kind: 'Compact',
    revision: RAISED,
    compactedRevision: RAISED,
  });
  const { items } = await subject.store.reads.range(range('a'));
  assert.deepEqual(
    items.map(({ modRevision, lease }) => [modRevision, lease]),
    [[2, 7n]],
  );
  await assert.rejects(subject.store.reads.range({ ...range('a'), revision: 2 }), { code: 'compacted' });
  assert.deepEqual(await subject.apply(put('b', 'y')), { kind: 'Put', revision: RAISED + 1, previous: null });
});

test('a late duplicate neither compacts nor ends a watch', async () => {
  const subject = await StoreUnderTest.create();
  await subject.apply(raise(RAISED));
  const watch = subject.store.watch({ ...KEY_A, startRevision: 0 });
  await subject.applyAll([put('a', 'x'), put('a', 'y'), raise(RAISED)]);
  assert.deepEqual([subject.store.revision, subject.store.compactedRevision], [RAISED + 2, RAISED]);
  assert.equal((await nextBatch(watch))?.revision, RAISED + 1);
});

test('watches that reconnected before the raise fail as compacted, also from a lost revision', async () => {
  const subject = await StoreUnderTest.create();
  const watches = [0, 500].map((startRevision) => subject.store.watch({ ...KEY_A, startRevision }));
  const endings = watches.map((watch) =>
    assert.rejects(async () => nextBatch(watch), { code: 'compacted', compactedRevision: RAISED }),
  );
  await subject.applyAll([raise(RAISED), put('a', 'x')]);
  await Promise.all(endings);
});

test('a standby keeps the revisions of its source', async () => {
  const subject = await StoreUnderTest.create();
  await subject.apply({ kind: 'Follow', source: 'c2', revision: 1, mayLack: false, auth: null });
  assert.partialDeepStrictEqual(await subject.apply(raise(RAISED)), { kind: 'Failed', code: 'follower' });
});

test('a revision that would use up the exact integers is refused', async () => {
  const subject = await StoreUnderTest.create();
  const result = await subject.apply(raise(Number.MAX_SAFE_INTEGER));
  assert.partialDeepStrictEqual(result, { kind: 'Failed', code: 'invalid_request' });
});
