import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { keys } from '../testing/arbitraries.ts';
import { includes, isEmpty } from './key-range.ts';
import { KeyRanges } from './key-ranges.ts';

const bytes = fc.oneof(
  keys,
  fc.uint8Array({ minLength: 1, maxLength: 3 }).map((key) => Buffer.from(key)),
);
const ranges = fc.record({ key: bytes, rangeEnd: fc.option(bytes) });

test('a union of ranges contains every key of each range', async () => {
  await fc.assert(
    fc.property(fc.array(ranges, { maxLength: 6 }), bytes, (all, key) => {
      const together = new KeyRanges(all);
      assert.equal(
        together.includes(key),
        all.some((range) => includes(range, key)),
      );
      assert.equal(together.isEmpty, all.every(isEmpty));
    }),
    { numRuns: 2000 },
  );
});

test('subtracting ranges leaves each remaining key exactly once, in order', async () => {
  await fc.assert(
    fc.property(ranges, fc.array(ranges, { maxLength: 6 }), bytes, (range, others, key) => {
      const without = new KeyRanges(others);
      const parts = without.partsWithout(range);
      const isLeft = includes(range, key) && !others.some((other) => includes(other, key));
      assert.equal(parts.filter((part) => includes(part, key)).length, isLeft ? 1 : 0);
      const starts = parts.map((part) => part.key);
      assert.deepEqual(starts, starts.toSorted(Buffer.compare));
      if (includes(range, key) && !isLeft) assert.ok(without.overlaps(range));
    }),
    { numRuns: 2000 },
  );
});

test('adjacent ranges do not overlap', () => {
  const [a, b, c, d] = ['a', 'b', 'c', 'd'].map((key) => Buffer.from(key)) as [Buffer, Buffer, Buffer, Buffer];
  const apart = new KeyRanges([
    { key: c, rangeEnd: d },
    { key: a, rangeEnd: b },
  ]);
  assert.equal(apart.overlaps({ key: b, rangeEnd: c }), false);
  assert.equal(apart.overlaps({ key: b, rangeEnd: d }), true);
  assert.equal(apart.overlaps({ key: d, rangeEnd: Buffer.alloc(1) }), false);
});
