import assert from 'node:assert/strict';
import test from 'node:test';
import type { WatchedEvent } from '../../../store/types.ts';
import { fragmentsOf } from './fragments.ts';

/** An item that counts as 100 bytes. */
const item = {
  key: Buffer.alloc(16),
  value: Buffer.alloc(20),
  createRevision: 1,
  modRevision: 1,
  version: 1,
  lease: 0n,
};

function fragmentLengths(count: number, previous: typeof item | null, maxBytes: number): number[] {
  const events = Array<WatchedEvent>(count).fill({ kind: 'Put', item, previous });
  return fragmentsOf(events, maxBytes).map(({ length }) => length);
}

test('each fragment is filled up to the limit, which includes keys, values and previous items', () => {
  assert.deepEqual(fragmentLengths(7, null, 300), [3, 3, 1]);
  assert.deepEqual(fragmentLengths(5, null, 299), [2, 2, 1]);
  assert.deepEqual(fragmentLengths(4, item, 600), [3, 1]);
  assert.deepEqual(fragmentLengths(4, item, 599), [2, 2]);
});

test('an event over the limit is a fragment of its own', () => {
  assert.deepEqual(fragmentLengths(2, null, 1), [1, 1]);
});
