import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { EntryHash } from './entry-hash.ts';

test('entries of any size have the hash that stored fingerprints expect', () => {
  const [hash, expected] = [new EntryHash(Buffer.from('prefix')), createHash('sha256').update('prefix')];
  for (const [n, valueBytes] of [65_523, 0, 65_524, 1, 40_000, 40_000, 200_000, 7].entries()) {
    const value = Buffer.alloc(valueBytes, n);
    hash.add('key', Buffer.from('k'), value);
    expected.update(`key 1 ${valueBytes} k`).update(value);
  }
  assert.deepEqual(hash.digest(), expected.digest());
});
