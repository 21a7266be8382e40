import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isMarkedFor, isMarkedLease, markedLeaseId } from './marked-leases.ts';

const bytes = (text: string) => new TextEncoder().encode(text);

test('the ID is the same in every release, because stored leases and other clients depend on it', () => {
  assert.equal(markedLeaseId(bytes('sessions/42'), 60, 'a').toString(16), '7e578e29519e40c2');
});

test('an ID matches only its key and its TTL, whatever its nonce', () => {
  for (const seed of ['a', 'b', '']) {
    const id = markedLeaseId(bytes('1/a'), 6, seed);
    assert.ok(isMarkedLease(id) && isMarkedFor(id, bytes('1/a'), 6));
    assert.ok(!isMarkedFor(id, bytes('1/b'), 6) && !isMarkedFor(id, bytes('1/a'), 7));
    assert.ok(!isMarkedFor(id, bytes('/a'), 61));
  }
});

test('IDs that members choose, and negative ones, are not marked', () => {
  for (const id of [1n, 0x7e5n, 2n ** 53n, -1n, -markedLeaseId(bytes('a'), 1, '')]) assert.ok(!isMarkedLease(id));
});
