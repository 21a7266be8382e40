import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../client/api/status.ts';
import { describeWait, isReady, type LocalMember, leaderOf } from './local-members.ts';
import { plannedMembers } from './plan.ts';

function membersWith(...states: [status: Partial<ApiStatus> | null, problem?: string][]): LocalMember[] {
  return plannedMembers({ memberCount: states.length, firstPort: 4001 }).map((plan, index) => {
    const [status, problem = null] = states[index]!;
    return { plan, view: { endpoint: plan.endpoint, status: status as ApiStatus | null, problem } };
  });
}

test('a wait is attributed to silent members, then to unready ones, then to the election', () => {
  const empty = { reason: 'NoData' } as const;
  assert.equal(
    describeWait(membersWith([empty, 'parked'], [null, 'refused'])),
    'm2 at http://127.0.0.1:4003 (refused)',
  );
  assert.equal(describeWait(membersWith([empty, 'parked'], [{}])), 'm1 at http://127.0.0.1:4001 (not bootstrapped)');
  assert.equal(describeWait(membersWith([{}])), 'a leader');
});

test('a cluster with a leader is ready once all members are, and waits only briefly for a faulty one', () => {
  assert.equal(isReady(membersWith([{ role: 'Leader' }], [{}], [{}]), 0), true);
  const withoutThird = membersWith([{ role: 'Leader' }], [{}], [null, 'refused']);
  assert.deepEqual([isReady(withoutThird, 50), isReady(withoutThird, 500)], [false, true]);
});

test('the leader is that of the newest term', () => {
  assert.equal(leaderOf(membersWith([{ role: 'Leader', term: 2 }], [{ role: 'Leader', term: 3 }]))?.plan.name, 'm2');
});
