import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../../test/fast-check.ts';
import { keys } from '../../testing/arbitraries.ts';
import {
  historyKey,
  indexKey,
  indexRange,
  indexRangeOfKey,
  keyOfIndex,
  positionOfHistory,
  revisionOfIndex,
} from './row-keys.ts';

const anyKey = fc.oneof(
  keys,
  fc.uint8Array({ minLength: 1, maxLength: 6 }).map((bytes) => Buffer.from(bytes)),
);
const revisions = fc.oneof(fc.integer({ min: 1, max: 9 }), fc.maxSafeNat());

test('index rows sort by key, and then by descending revision', async () => {
  await fc.assert(
    fc.property(anyKey, anyKey, revisions, revisions, (key, other, revision, otherRevision) => {
      const order = Buffer.compare(indexKey(key, revision), indexKey(other, otherRevision));
      const expected = key.compare(other) || Math.sign(otherRevision - revision);
      assert.equal(order, expected);
    }),
    { numRuns: 1000 },
  );
});

test('an index row key decodes to its key and revision, and a history row key to its position', async () => {
  await fc.assert(
    fc.property(anyKey, revisions, fc.nat(), (key, revision, sub) => {
      const row = indexKey(key, revision);
      assert.deepEqual(keyOfIndex(row), key);
      assert.equal(revisionOfIndex(row), revision);
      assert.deepEqual(positionOfHistory(historyKey(revision, sub)), { revision, sub });
    }),
  );
});

test('an index range contains exactly the rows of its keys', async () => {
  await fc.assert(
    fc.property(anyKey, anyKey, anyKey, revisions, revisions, (from, to, key, revision, newest) => {
      const row = indexKey(key, revision);
      const isWithin = (range: { from: Uint8Array; to: Uint8Array }): boolean =>
        row.compare(range.from) >= 0 && row.compare(range.to) < 0;
      const isOpen = to.equals(Buffer.from([0]));
      const isKeyIn = key.compare(from) >= 0 && (isOpen || key.compare(to) < 0);
      assert.equal(isWithin(indexRange({ key: from, rangeEnd: to })), isKeyIn);
      assert.equal(isWithin(indexRangeOfKey(from, newest)), key.equals(from) && revision <= newest);
    }),
    { numRuns: 1000 },
  );
});
