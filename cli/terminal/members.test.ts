import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiCluster } from '../../client/api/membership.ts';
import { memberId, nameOf } from './members.ts';

const members = [
  { id: 1, name: 'm1', peer_address: '10.0.0.1:2380' },
  { id: 4, name: '', peer_address: '10.0.0.4:2380' },
];
const cluster = { members } as unknown as ApiCluster;

test('a member that has not joined yet is shown by its address', () => {
  assert.throws(() => memberId(cluster, 'm4'), {
    message: "member 'm4' not found; the members are 1 (m1), 4 (10.0.0.4:2380, has not joined yet)",
  });
  assert.equal(memberId(cluster, '4'), 4);
  assert.equal(nameOf(cluster, 4), 'member 4');
});
