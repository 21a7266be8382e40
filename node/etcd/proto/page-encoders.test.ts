import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { SplicedBytes, toBuffer } from '../../admission/spliced-bytes.ts';
import type { KeyValue } from '../../store/types.ts';
import { encodeKeyValues } from './key-value-codec.ts';
import { encodeItems } from './page-encoders.ts';
import { ProtoWriter } from './writer.ts';

function itemOf(value: Buffer): KeyValue {
  return { key: Buffer.from('key'), value, createRevision: 1, modRevision: 300, version: 2, lease: 7n };
}

test('a page has the same bytes whether its values are referenced or copied', async () => {
  const size = fc.oneof(fc.nat(3000), fc.constant(200_000));
  await fc.assert(
    fc.property(fc.array(fc.tuple(size, fc.nat(1))), (values) => {
      const items = values.map(([bytes, offset], n) => itemOf(Buffer.alloc(bytes, n).subarray(offset)));
      const writer = new ProtoWriter();
      encodeKeyValues(writer, 2, items);
      assert.ok(toBuffer(encodeItems(items, 'KeyValues')).equals(writer.finish()));
    }),
  );
});

test('a page references large values, unless they would keep much more memory than it has', () => {
  const leaf = Buffer.alloc(10_000);
  const pageOf = (count: number) =>
    encodeItems(
      Array.from({ length: count }, (_, n) => itemOf(leaf.subarray(2000 * n, 2000 * (n + 1)))),
      'KeyValues',
    );
  assert.ok(encodeItems([itemOf(Buffer.alloc(2000))], 'KeyValues') instanceof SplicedBytes);
  assert.ok(pageOf(3) instanceof SplicedBytes);
  assert.ok(Buffer.isBuffer(pageOf(2)));
});
