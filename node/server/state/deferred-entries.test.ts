/** test/simulation/deferred-entries.test.ts covers the rest, but its links are too slow for large entries. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { type Entry, EntryKind } from '../../raft/types.ts';
import { BY_MEMBER } from '../../store/cluster/auth/proposer.ts';
import { encodeProposal } from '../../store/codec/codec.ts';
import { put } from '../../store/testing/store-under-test.ts';
import { DeferredEntries, MAX_DEFERRED_BYTES } from './deferred-entries.ts';

test('deferred entries are applied early once they are large', () => {
  const batches: number[][] = [];
  const apply = (entries: readonly Entry[]) => batches.push(entries.map(({ index }) => index));
  const deferred = new DeferredEntries({
    state: { apply, appliedIndex: 0, isApplying: false },
    clock: new ManualClock(),
    isIdleFollower: () => true,
  });
  const command = put('k', 'v'.repeat(MAX_DEFERRED_BYTES / 2));
  const data = encodeProposal({ origin: 1, sequence: 1, timeMs: 0, idempotency: null, proposer: BY_MEMBER, command });
  for (let index = 1; index <= 6; index++) deferred.add([{ index, term: 1, kind: EntryKind.Normal, data }]);
  assert.deepEqual(batches, [[1], [2, 3], [4, 5]]);
});
