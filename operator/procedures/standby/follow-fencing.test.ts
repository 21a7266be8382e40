/** Tests how long the follower is kept after a failover. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiReplication } from '../../../client/api/replication.ts';
import { sourceToFollow } from '../../api/follow.ts';
import type { RaftClusterStatus } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import { reportedStatusOf, settledOf } from '../../observe/testing/healthy.ts';
import type { FollowerExit } from '../../observe/types.ts';
import { viewOf } from '../../view/cluster-view.ts';

const SOURCE = '00000000000000ff';
const PROMOTED_AT_MS = Date.parse('2027-01-01T00:00:00.500Z');
const takenOver = { clusterID: SOURCE, state: 'TakenOver' } as const;
const waiting = { ...takenOver, awaitsFence: true };
const spec = { bootstrap: { follow: { endpoints: ['http://old:2379'] } } };
const failedOver: ApiReplication = {
  state: 'Promoted',
  complete: true,
  epoch: 2,
  active_at: new Date(PROMOTED_AT_MS).toISOString(),
  promotion: { source: SOURCE, last_revision: 8, auth_revision: 1, forced: true, epoch: 2 },
};

type Facts = { replication?: ApiReplication; followerExit?: FollowerExit; hasSource?: boolean };

function recordOf(follow: NonNullable<RaftClusterStatus['follow']>, facts: Facts = {}) {
  const { replication = failedOver, followerExit, hasSource = true } = facts;
  const observed = settledOf(hasSource ? spec : {}, { follow });
  const instances = observed.instances.map((instance, ordinal) => ({
    ...instance,
    report: { kind: 'Responded' as const, status: reportedStatusOf(ordinal, { revision: 9, replication }) },
  }));
  const { action } = decide(viewOf({ ...observed, instances, followerExit }));
  return action?.kind === 'Record' ? [action.event.reason, action.status.follow] : null;
}

test('a failover keeps the follower, but a cluster that has already taken over gets none', () => {
  assert.deepEqual(recordOf({ ...takenOver, state: 'Following' }), ['TakenOver', waiting]);
  assert.equal(recordOf(waiting), null);
  assert.notEqual(sourceToFollow(settledOf(spec, { follow: waiting }).cluster), null);
  assert.equal(recordOf(takenOver), null);
  assert.equal(sourceToFollow(settledOf(spec, { follow: takenOver }).cluster), null);
});

test('the follower is removed after its exit, a failback, or the removal of the source from the spec', () => {
  const exit = (afterMs: number, hasSucceeded: boolean) => ({
    followerExit: { atMs: PROMOTED_AT_MS + afterMs, hasSucceeded },
  });
  assert.equal(recordOf(waiting, exit(-1500, true)), null, 'an exit before the failover');
  for (const [facts, reason] of [
    [exit(60_000, true), 'SourceFenced'],
    [exit(-500, false), 'SourceNotFenced'],
    [{ hasSource: false }, 'SourceNotFenced'],
    [{ replication: { state: 'Fenced', complete: true, epoch: 3 } }, 'FollowerRemoved'],
  ] as const)
    assert.deepEqual(recordOf(waiting, facts), [reason, takenOver]);
});

test('only a forced promotion with a source in the spec keeps the follower', () => {
  const following = { ...takenOver, state: 'Following' } as const;
  const replication = { ...failedOver, promotion: { ...failedOver.promotion!, forced: false } };
  assert.deepEqual(recordOf(following, { hasSource: false }), ['TakenOver', takenOver]);
  assert.deepEqual(recordOf(following, { replication }), ['TakenOver', takenOver]);
  assert.deepEqual(recordOf(waiting, { replication }), ['FollowerRemoved', takenOver]);
  assert.deepEqual(recordOf(waiting, { replication: { ...failedOver, state: 'Fenced' } }), [
    'FollowerRemoved',
    takenOver,
  ]);
});

test('the follower stays while the leader does not respond', () => {
  const observed = settledOf(spec, { follow: waiting });
  const instances = observed.instances.with(0, { ...observed.instances[0]!, report: null });
  assert.equal(decide(viewOf({ ...observed, instances })).action, null);
});
