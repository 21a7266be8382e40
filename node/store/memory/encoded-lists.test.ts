import assert from 'node:assert/strict';
import test from 'node:test';
import { SplicedBytes, toBuffer } from '../../admission/spliced-bytes.ts';
import { range } from '../testing/store-under-test.ts';
import type { HeldPage } from '../types.ts';
import { EncodedLists } from './encoded-lists.ts';

const BYTES = SplicedBytes.of(Buffer.alloc(2, 'b'), [{ offset: 1, value: Buffer.alloc(100_000, 'v') }]);
const PAGE: HeldPage = { bytes: BYTES, itemCount: 0, payloadBytes: 0, lastKey: Buffer.from('k') };
const encode = (): Buffer => Buffer.alloc(0);

test('a page is kept as one buffer from its first repetition on', () => {
  const lists = new EncodedLists(150_000);
  const list = range('a', 'z');
  lists.set(list, [], encode, PAGE);
  assert.equal(lists.get(list, [], encode), null);
  lists.set(list, [], encode, PAGE);
  assert.deepEqual(lists.get(list, [], encode)?.bytes, toBuffer(BYTES));
});

test('lists that would evict each other before they repeat keep no page', () => {
  const lists = new EncodedLists(250_000);
  const ranges = ['a', 'b', 'c'].map((key) => range(key, 'z'));
  for (const list of [...ranges, ...ranges]) lists.set(list, [], encode, PAGE);
  for (const list of ranges) assert.equal(lists.get(list, [], encode), null);
});
