import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TcpNetworkOptions } from '../../transport/options.ts';
import { requestJoinRecord } from './join.ts';
import type { Imported } from './messages.ts';

const member = { id: 2, etcdId: 'b', name: 'b', peerAddress: 'b:2380', incarnation: 'ib' };
const result: Imported = { kind: 'Imported', lineage: 'c', lastIndex: 10, clusterId: 'c1', members: [member] };

function join(etcdId: string, commitIndex: number): ReturnType<typeof requestJoinRecord> {
  const self = { ...member, etcdId, commitIndex, advertisedAddress: member.peerAddress };
  return requestJoinRecord(self, result, [], { network: {} as TcpNetworkOptions, peers: null });
}

test('a member joins only if the import lists it and has all its committed entries', async () => {
  assert.equal((await join('b', 10)).kind, 'Join');
  await assert.rejects(join('b', 11), /may have writes that they lack/);
  await assert.rejects(join('d', 10), /has no member d/);
});
