import assert from 'node:assert/strict';
import test from 'node:test';
import type { PrefixQuota } from '../types.ts';
import { withQuota } from './prefix-quotas.ts';

const limit = (prefix: string, keys: number | null): PrefixQuota => ({
  prefix: Buffer.from(prefix),
  keys,
  bytes: null,
  writesPerSecond: null,
});

test('a quota can be replaced or removed, and quotas cannot overlap', () => {
  const limits = [limit('a/', 1), limit('c/', 3)];
  assert.deepEqual(withQuota(limits, limit('b/', 2)), [limit('a/', 1), limit('b/', 2), limit('c/', 3)]);
  assert.deepEqual(withQuota(limits, limit('c/', 4)), [limit('a/', 1), limit('c/', 4)]);
  assert.deepEqual(withQuota(limits, limit('c/', null)), [limit('a/', 1)]);
  for (const prefix of ['a/b', 'a', 'c/\xff']) {
    const refused = withQuota(limits, limit(prefix, 1));
    assert.ok('kind' in refused && refused.code === 'invalid_request', prefix);
    assert.match(refused.message, /overlap/);
  }
});
