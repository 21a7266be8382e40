import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Entry, EntryKind } from '../../raft/types.ts';
import { deliveredIndexAfter } from './output-order.ts';

const entry = (index: number): Entry => ({ index, term: 1, kind: EntryKind.Normal, data: new Uint8Array() });

function afterFive(written: number[], committed: number[], snapshotIndex = 0): number {
  const configuration = { voters: [1], leaving: null, learners: [] };
  const snapshot = snapshotIndex === 0 ? null : { index: snapshotIndex, term: 1, configuration };
  const token = { lastIndex: 0, lastTerm: 0, snapshotIndex, sequence: 1 };
  const append = { hardState: null, entries: written.map(entry), snapshot, replies: [], token };
  return deliveredIndexAfter(5, { append, committed: committed.map(entry) });
}

test('committed entries and snapshots advance the index', () => {
  assert.deepEqual([afterFive([6], []), afterFive([8], [6, 7]), afterFive([10], [], 9)], [5, 7, 9]);
});

test('a committed entry is never skipped, repeated or replaced', () => {
  assert.throws(() => afterFive([], [7]), /entry 7 is committed directly after entry 5/);
  assert.throws(() => afterFive([], [5]), /entry 5 is committed directly after entry 5/);
  assert.throws(() => afterFive([5], []), /entry 5 overwrites the log/);
  assert.throws(() => afterFive([], [], 4), /snapshot 4 is older/);
});
