import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { keys } from '../testing/arbitraries.ts';
import { WatchIndex } from '../watch/watch-index.ts';
import { includes, isEmpty, overlap, prefixOf } from './key-range.ts';

const bytes = fc.oneof(
  keys,
  fc.uint8Array({ minLength: 1, maxLength: 3 }).map((key) => Buffer.from(key)),
);
const ranges = fc.record({ key: bytes, rangeEnd: fc.option(bytes) });

test('a prefix range contains exactly the keys with that prefix', async () => {
  await fc.assert(
    fc.property(ranges, bytes, (range, key) => {
      const prefix = prefixOf(range);
      if (prefix !== null) assert.equal(includes(range, key), key.subarray(0, prefix.length).equals(prefix));
    }),
    { numRuns: 2000 },
  );
  assert.deepEqual(prefixOf({ key: Buffer.from('a/'), rangeEnd: Buffer.from('a0') }), Buffer.from('a/'));
  assert.deepEqual(prefixOf({ key: Buffer.from([0]), rangeEnd: Buffer.from([0]) }), Buffer.alloc(0));
});

test('ranges overlap if they have a key in common', async () => {
  await fc.assert(
    fc.property(ranges, ranges, bytes, (one, other, key) => {
      const isApart = isEmpty(one) || isEmpty(other) || !overlap(one, other);
      assert.ok(!isApart || !(includes(one, key) && includes(other, key)));
      assert.equal(overlap(one, other), overlap(other, one));
    }),
    { numRuns: 2000 },
  );
});

test('the watch index finds exactly the watches whose range contains a key', async () => {
  await fc.assert(
    fc.property(fc.array(ranges, { maxLength: 20 }), fc.array(fc.boolean()), bytes, (all, removals, key) => {
      const index = new WatchIndex<{ keys: (typeof all)[number] }>();
      const watches = all.map((watched) => ({ keys: watched }));
      for (const watch of watches) index.add(watch);
      const left = watches.filter((watch, n) => {
        if (removals[n]) index.remove(watch);
        return !removals[n];
      });
      const found = new Set<unknown>();
      index.forEach(key.toString('latin1'), (watch) => found.add(watch));
      assert.deepEqual(found, new Set(left.filter((watch) => includes(watch.keys, key))));
    }),
    { numRuns: 300 },
  );
});
