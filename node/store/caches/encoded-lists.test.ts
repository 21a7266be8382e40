import assert from 'node:assert/strict';
import test from 'node:test';
import { SplicedBytes, toBuffer } from '../../admission/spliced-bytes.ts';
import { range } from '../testing/store-under-test.ts';
import type { HeldPage } from '../types.ts';
import { EncodedLists } from './encoded-lists.ts';

const BYTES = SplicedBytes.of(Buffer.alloc(2, 'b'), [{ offset: 1, value: Buffer.alloc(100_000, 'v') }]);
const PAGE: HeldPage = { bytes: BYTES, itemCount: 0, payloadBytes: 0, lastKey: Buffer.from('k') };
const encode = (): Buffer => Buffer.alloc(0);

test('the values that a page references count toward the limit', () => {
  const lists = new EncodedLists(250_000);
  const ranges = ['a', 'b', 'c'].map((key) => range(key, 'z'));
  for (const one of ranges) lists.set(one, [], encode, PAGE);
  assert.deepEqual(
    ranges.map((one) => lists.get(one, [], encode) !== null),
    [false, true, true],
  );
});

test('a page that is often repeated becomes one buffer, and is charged once', () => {
  const lists = new EncodedLists(150_000);
  lists.set(range('a', 'z'), [], encode, PAGE);
  const hits = Array.from({ length: 10 }, () => lists.get(range('a', 'z'), [], encode)!.bytes);
  assert.equal(hits[0], BYTES);
  assert.deepEqual(hits.at(-1), toBuffer(BYTES));
});
