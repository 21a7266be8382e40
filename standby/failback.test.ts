import assert from 'node:assert/strict';
import { test } from 'node:test';
import { REVISION_GAP } from '../node/formats/revision-clock.ts';
import { assertNoUnreplicatedWrites } from './failback.ts';

test('without a record of the promotion, a failover is recognized however many writes it lost', () => {
  const sharedRevision = 10;
  const check = (lostWrites: number, sourceRevision: number) => () => {
    const own = { source: 'c2', revision: sharedRevision + lostWrites, compacted_revision: 0, auth_revision: 1 };
    assertNoUnreplicatedWrites({ id: 'c1', own, sourceRevision, source: null });
  };
  for (const lostWrites of [1, 5, 1_000_000_000]) {
    for (const newWrites of [0, 1, 100]) {
      assert.throws(check(lostWrites, sharedRevision + REVISION_GAP + newWrites), /promoted by a failover/);
    }
  }
  assert.doesNotThrow(check(0, sharedRevision + 1_000_000_000), 'a switchover leaves no gap');
});
