import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { SplicedBytes, toBuffer } from '../../admission/spliced-bytes.ts';
import { itemsToJson, keyValueToJson, parseLeaseId } from './json.ts';

const item = (key: Buffer, value: Buffer, lease = 0n) => ({
  key,
  value,
  createRevision: 2,
  modRevision: 3,
  version: 2,
  lease,
});
const revisions = { create_revision: 2, mod_revision: 3, version: 2 };

test('UTF-8 is encoded as text, and other bytes as base64', () => {
  assert.deepEqual(keyValueToJson(item(Buffer.from('ключ'), Buffer.from('')), true), {
    key: 'ключ',
    value: '',
    ...revisions,
  });
  assert.deepEqual(keyValueToJson(item(Buffer.from([0xff]), Buffer.from([0xc3])), true), {
    key_base64: '/w==',
    value_base64: 'ww==',
    ...revisions,
  });
});

test('an unrequested value and a zero lease are omitted', () => {
  assert.deepEqual(keyValueToJson(item(Buffer.from('k'), Buffer.alloc(0)), false), { key: 'k', ...revisions });
  assert.equal(
    keyValueToJson(item(Buffer.from('k'), Buffer.alloc(0), 2n ** 63n - 1n), false).lease,
    '9223372036854775807',
  );
});

test('lease IDs are positive 64-bit integers as decimal strings', () => {
  assert.equal(parseLeaseId('9223372036854775807', 'it'), 2n ** 63n - 1n);
  for (const bad of ['0', '01', '-1', '9223372036854775808', '1.0', '0x1', '', 7, null]) {
    assert.throws(() => parseLeaseId(bad, 'it'), { code: 'invalid_request', message: /it must be a lease ID/ });
  }
});

function assertPageOf(items: readonly ReturnType<typeof item>[]): void {
  const expected = items.map((one) => `,${JSON.stringify(keyValueToJson(one, true))}`).join('');
  assert.ok(toBuffer(itemsToJson(items, 'KeyValues')).equals(Buffer.from(expected)));
}

test('a page has the same JSON whether its values are referenced or copied', () => {
  const text = fc.constantFrom('v', 'é', '\u2028', '\ufeff', '"value":""', '\\');
  const key = text.map((one) => Buffer.from(one));
  const value = fc.tuple(text, fc.constantFrom(0, 6, 1200, 1201)).map(([one, bytes]) => Buffer.alloc(bytes, one));
  const items = fc.array(fc.tuple(key, value, fc.bigInt(0n, 1n)).map((fields) => item(...fields)));
  fc.assert(fc.property(items, assertPageOf));
});

test('a large value is referenced unless one of its bytes needs an escape or is invalid UTF-8', () => {
  for (let byte = 0; byte < 256; byte += 1) {
    const isVerbatim = byte < 0x80 && JSON.stringify(String.fromCharCode(byte)).length === 3;
    for (const at of [0, 1, 2, 3, 1023, 1024, 1026]) {
      const items = [item(Buffer.from('k'), Buffer.alloc(1027, ' ').fill(byte, at, at + 1))];
      assertPageOf(items);
      assert.equal(itemsToJson(items, 'KeyValues') instanceof SplicedBytes, isVerbatim);
    }
  }
});
