import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../test/fast-check.ts';
import { type Bytes, SplicedBytes } from './spliced-bytes.ts';

const part = fc.uint8Array({ maxLength: 6 }).map((bytes) => Buffer.from(bytes));

test('any slice copies the same bytes as a slice of the joined parts, and no others', async () => {
  const cuts = fc.array(fc.tuple(fc.nat(), fc.nat(40)), { maxLength: 3 });
  await fc.assert(
    fc.property(fc.array(fc.tuple(part, part)), part, cuts, (pairs, last, slices) => {
      let offset = 0;
      const insertions = pairs.map(([before, value]) => {
        offset += before.length;
        return { offset, value };
      });
      let actual: Bytes = SplicedBytes.of(Buffer.concat([...pairs.map(([before]) => before), last]), insertions);
      let expected: Bytes = Buffer.concat([...pairs.flat(), last]);
      for (const [start, length] of slices) {
        const from: number = start % (expected.length + 1);
        [actual, expected] = [actual.subarray(from, from + length), expected.subarray(from, from + length)];
      }
      const copyOf = (bytes: Bytes): unknown => {
        const target = Buffer.alloc(expected.length + 20, '-');
        return [bytes.length, bytes.copy(target, 10), target];
      };
      assert.deepEqual(copyOf(actual), copyOf(expected));
    }),
  );
});
