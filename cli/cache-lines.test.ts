import assert from 'node:assert/strict';
import test from 'node:test';
import { cacheLines } from './cache-lines.ts';

test('members are grouped by whether the store fits, and an older member has no line', () => {
  const partial = { capacity_bytes: 128 << 20, holds_store: false };
  const lines = cacheLines([
    { name: 'm1', cache: { ...partial, holds_store: true, needed_bytes: 1000 } },
    { name: 'm2', cache: { ...partial, needed_bytes: 1250 << 20 } },
    { name: 'm3', cache: { ...partial, needed_bytes: 1260 << 20 } },
    { name: 'm4', cache: partial },
    { name: 'm5', cache: { ...partial, needed_bytes: 100 << 20 } },
    { name: 'm6' },
  ]);
  assert.deepEqual(lines, [
    'cache holds the store: m1',
    'cache of 128MiB holds part of the store, which needs --cache-size 1280MiB and a memory limit of 2560MiB: m2, m3',
    'cache is loading: m4, m5',
  ]);
});
