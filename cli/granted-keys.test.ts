import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeKeys, type GrantedKeys, grantedKeys, revokedKeys } from './granted-keys.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const keys = (key: string, end?: string): GrantedKeys => ({
  key: base64(key),
  ...(end === undefined ? {} : { range_end: base64(end) }),
});

test('formats key ranges as they were given', () => {
  const cases: [Parameters<typeof grantedKeys>, GrantedKeys, string][] = [
    [['a', undefined, {}], keys('a'), 'a'],
    [['a', 'c', {}], keys('a', 'c'), 'a c'],
    [['app/', undefined, { prefix: true }], keys('app/', 'app0'), 'app/ --prefix'],
    [['é', undefined, { prefix: true }], keys('é', 'ê'), 'é --prefix'],
    [['a', undefined, { fromKey: true }], keys('a', '\0'), 'a --from-key'],
    [[undefined, undefined, { all: true }], keys('\0', '\0'), '--all'],
  ];
  for (const [given, granted, shown] of cases) {
    assert.deepEqual(grantedKeys(...given), granted);
    assert.equal(describeKeys(granted), shown);
  }
  assert.equal(describeKeys({ key: '/w==' }), 'base64:/w==');
});

test("a permission for all keys is revoked with --all, or with etcdctl's spelling", () => {
  for (const revoked of [
    revokedKeys(undefined, undefined, { all: true }),
    revokedKeys('', undefined, { prefix: true }),
  ])
    assert.deepEqual(revoked, keys('\0', '\0'));
});

test('rejects an empty key range', () => {
  const cases: [Parameters<typeof grantedKeys>, RegExp][] = [
    [['', undefined, {}], /the key is empty/],
    [['a', 'a', {}], /'a' must sort after 'a'/],
    [['a', 'b', { prefix: true }], /one of END, --prefix and --from-key/],
  ];
  for (const [given, why] of cases) {
    assert.throws(() => grantedKeys(...given), { exitCode: 2, message: why });
  }
});
