import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { keyAfter, keysWithPrefix } from '../../store/keys/key-range.ts';
import { assertWithin, decodeCursor, encodeCursor } from './cursor.ts';

const bytes = fc.uint8Array({ minLength: 1 }).map((array) => Buffer.from(array));

test('a cursor round-trips through URL-safe text', async () => {
  await fc.assert(
    fc.property(fc.nat(), fc.nat(), bytes, bytes, (revision, delivered, key, rangeEnd) => {
      const cursor = { revision: revision + 1, delivered, keys: { key, rangeEnd } };
      const text = encodeCursor(cursor);
      assert.equal(encodeURIComponent(text), text);
      assert.deepEqual(decodeCursor(text), cursor);
    }),
  );
});

for (const text of ['', 'abc', 'W10', Buffer.from('[2,1,0,"YQ==","Yg=="]').toString('base64url')]) {
  test(`'${text}' is not a cursor`, () => {
    assert.throws(() => decodeCursor(text), { code: 'invalid_request', message: /cursor/ });
  });
}

test('a cursor with a missing or invalid field is rejected', () => {
  const valid = [1, 1, 0, 'YQ==', 'Yg=='];
  const decode = (fields: unknown) => decodeCursor(Buffer.from(JSON.stringify(fields)).toString('base64url'));
  decode(valid);
  const invalid: unknown[][] = [[2], [0, -1, 1.5, '1'], [-1, 0.5, '0'], ['', 1], ['', null]];
  for (const fields of [
    [...valid, 0],
    { 0: 1, length: 5 },
    ...invalid.flatMap((values, at) => values.map((value) => (valid as unknown[]).with(at, value))),
  ])
    assert.throws(() => decode(fields), { code: 'invalid_request' }, JSON.stringify(fields));
});

test('a cursor must lie between the start and the end of the requested range', () => {
  const keysOf = (key: string, end: string | null) => ({
    key: Buffer.from(key),
    rangeEnd: end === null ? null : Buffer.from(end),
  });
  const check = (key: string, end: string, range = keysOf('b', end)) =>
    assertWithin({ revision: 1, delivered: 1, keys: keysOf(key, end) }, range);
  for (const key of ['b', 'c', 'd']) check(key, 'd');
  check('z', '\0');
  for (const key of ['a', 'e']) assert.throws(() => check(key, 'd'), { code: 'invalid_request' }, key);
  for (const end of ['e', null]) assert.throws(() => check('c', 'd', keysOf('b', end)), { code: 'invalid_request' });
});

test('a cursor is rejected for a different range', () => {
  const own = keysWithPrefix(Buffer.from('a/'));
  const cursor = { revision: 9, delivered: 1, keys: { key: keyAfter(Buffer.from('a/x')), rangeEnd: own.rangeEnd } };
  assertWithin(cursor, own);
  assert.throws(() => assertWithin(cursor, keysWithPrefix(Buffer.from('b/'))), { code: 'invalid_request' });
  assert.throws(() => assertWithin(cursor, keysWithPrefix(Buffer.from('a/y'))), { code: 'invalid_request' });
});
