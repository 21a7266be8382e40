/** Tests the step after a switchover, which marks the source as replaced. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SourceToFollow } from '../../api/follow.ts';
import type { RaftClusterStatus } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import { reportedStatusOf, settledOf } from '../../observe/testing/healthy.ts';
import { viewOf } from '../../view/cluster-view.ts';

const takenOver = { clusterID: '00000000000000ff', state: 'TakenOver' } as const;
const inSeconds = (seconds: number): string => new Date(settledOf({}, {}).nowMs + seconds * 1000).toISOString();

function decideFor(
  mode: SourceToFollow['mode'] | null,
  follow: NonNullable<RaftClusterStatus['follow']>,
  { isSourceMarked = false } = {},
) {
  const spec = mode === null ? {} : { bootstrap: { follow: { endpoints: ['http://old:2379'], mode } } };
  const observed = settledOf(spec, { follow });
  const instances = observed.instances.map((instance, ordinal) => ({
    ...instance,
    report: { kind: 'Responded' as const, status: reportedStatusOf(ordinal, { revision: 9 }) },
  }));
  return decide(viewOf({ ...observed, instances, isSourceMarked }));
}

test('a switchover is recorded at once, with a deadline for marking the source', () => {
  const recorded = (mode: SourceToFollow['mode']) => {
    const { action } = decideFor(mode, { ...takenOver, state: 'Following' });
    return action?.kind === 'Record' && action.status.follow;
  };
  assert.deepEqual(recorded('Switch'), { ...takenOver, markSourceBy: inSeconds(900) });
  assert.deepEqual(recorded('Follow'), takenOver, 'a failover');
  assert.deepEqual(recorded('SwitchFrozen'), takenOver);
});

test('marking the source blocks nothing, and ends with its success or with a warning', () => {
  const pending = { ...takenOver, markSourceBy: inSeconds(1) };
  const overdue = { ...takenOver, markSourceBy: inSeconds(0) };
  assert.equal(decideFor('Switch', pending).plan.action, 'Steady');
  for (const [{ action }, reason, message] of [
    [decideFor('Switch', pending, { isSourceMarked: true }), 'SwitchoverFinished', /no remaining steps/],
    [decideFor('Switch', overdue), 'SourceNotMarked', /its deadline.*quorate follow SOURCE --finish-switchover/],
    [decideFor(null, pending), 'SourceNotMarked', /spec.bootstrap was removed/],
  ] as const) {
    assert.ok(action?.kind === 'Record');
    assert.deepEqual([action.status, action.event.reason], [{ follow: takenOver }, reason]);
    assert.match(action.event.message, message);
  }
});
