import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Outage } from '../server/types.ts';
import { findMoveCause } from './move-cause.ts';

function causeOfFirstMember(markedId: number, outage: Outage | null = null, etcdFlags: object | null = null) {
  const member = { replica: { id: 1 }, outage: () => outage, corruptMembers: () => [markedId] };
  return findMoveCause({ isOn: false }, { etcdFlags }, member);
}

test('only the member that the CORRUPT alarm names moves its clients', () => {
  assert.deepEqual(
    [1, 2, 0].map((id) => causeOfFirstMember(id)),
    ['Corrupt', null, null],
  );
});

test('the alarm moves no clients without a leader, or in quorate etcd', () => {
  assert.equal(causeOfFirstMember(1, 'NoLeader'), 'NoLeader');
  assert.equal(causeOfFirstMember(1, null, {}), null);
});
