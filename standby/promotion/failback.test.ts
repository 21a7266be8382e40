import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiFollowed } from '../../client/api/replication.ts';
import { REVISION_GAP } from '../../node/formats/revision-clock.ts';
import type { KeyValue } from '../../node/store/types.ts';
import type { RangeRequest } from '../clusters/source.ts';
import { ConsentRequired, SourceCompacted } from '../errors/error.ts';
import { itemOf, sourceWith, standbyWith } from '../testing/fake-keys.ts';
import { fakeSession } from '../testing/fake-session.ts';
import { assertNoUnreplicatedWrites, verifyFailback } from './failback.ts';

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

const fenced: ApiFollowed = { source: 'c2', revision: 7, compacted_revision: 0, auth_revision: 1 };

/** The cluster that took over from `fenced`. */
function successor(forced: boolean): ApiFollowed {
  const promotion = { source: 'c1', last_revision: 7, auth_revision: 1, forced, epoch: 1 };
  return { ...fenced, source: null, replication: { state: 'Promoted', complete: true, epoch: 1, promotion } };
}

test('a former primary may be ahead of the promotion only if it already replicates its successor', () => {
  for (const forced of [false, true]) {
    const check = (state: 'Fenced' | 'Unverified', change: Partial<ApiFollowed>) => () => {
      const own = { ...fenced, replication: { state, complete: true, epoch: 1 }, ...change };
      assertNoUnreplicatedWrites({ id: 'c1', own, sourceRevision: 2 * REVISION_GAP, source: successor(forced) });
    };
    const firstOwn = 7 + (forced ? REVISION_GAP : 1);
    assert.doesNotThrow(check('Fenced', {}));
    assert.doesNotThrow(check('Unverified', { revision: firstOwn }));
    assert.throws(check('Fenced', { revision: firstOwn }), /the source took over at revision 7/);
    if (forced) assert.throws(check('Unverified', { revision: firstOwn - 1 }), /would erase writes/);
    assert.throws(check('Unverified', { auth_revision: 2 }), /changes to users or roles/);
  }
});

test('a cluster does not follow its own standby', () => {
  const source = { ...fenced, source: 'c1' };
  assert.throws(() => assertNoUnreplicatedWrites({ id: 'c1', own: fenced, sourceRevision: 7, source }), /swap the two/);
});

type Keys = { readonly own: KeyValue; readonly theirs: KeyValue; readonly current: number; readonly oldest?: number };

/** Verifies the failback of `fenced`, which has one key. */
async function verify({ own, theirs, current, oldest = 0 }: Keys): Promise<boolean> {
  const connection = {
    position: async () => ({ revision: current }),
    range: (request: RangeRequest) =>
      request.revision < oldest ? Promise.reject(new SourceCompacted(7)) : sourceWith([theirs]).range(request),
  };
  const session = await fakeSession({ standby: standbyWith([own]), connection, initial: fenced });
  return verifyFailback(session, { id: 'c1', own: fenced, sourceRevision: current, source: successor(false) });
}

test('a successor that was rolled back to before its promotion is refused', async () => {
  const own = itemOf('a', 5);
  assert.equal(await verify({ own, theirs: own, current: 7 }), true);
  await assert.rejects(
    verify({ own, theirs: own, current: 6 }),
    /the source is only at revision 6.*would erase writes/,
  );
});

test('after a compaction, a failback needs consent, and another value at the last revision rules it out', async () => {
  const withOtherValue = (own: KeyValue) =>
    verify({ own, theirs: { ...own, value: Buffer.from('y') }, current: 9, oldest: 9 });
  await assert.rejects(withOtherValue(itemOf('a', 7)), /key "a" differs at revision 7.*would erase writes/);
  await assert.rejects(withOtherValue(itemOf('a', 6)), ConsentRequired);
});
