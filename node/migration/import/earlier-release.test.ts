import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterStatus } from '../../bootstrap/peer-messages.ts';
import { clusterIdOf } from '../../bootstrap/peer-steps.ts';
import { earlierReleaseStatus } from './earlier-release.ts';
import type { Vote } from './election.ts';

const members = ['a', 'b', 'c'].map((name) => ({
  id: name,
  name,
  peerUrls: [`http://${name}:2380`],
  clientUrls: [],
  isLearner: false,
}));
const settings = { kind: 'Peers', state: 'new', members, token: 'token' } as const;
const a = { id: 1, name: 'a', peerAddress: 'a:2380', incarnation: 'ia' };
const b = { id: 2, name: 'b', peerAddress: 'b:2380', incarnation: 'ib' };
const c = { id: 3, name: 'c', peerAddress: 'c:2380', incarnation: '' };

function joins(change: Partial<ClusterStatus>, isRestored = true, vote: Vote | null = null): boolean {
  const reply: ClusterStatus = { kind: 'InCluster', clusterId: 'restored', founders: [a, b, c], ...change };
  const self = { lineage: 'lineage', etcdId: 'c', incarnation: 'ic', vote };
  const plan = { isRestored, members, position: { term: 1, index: 3 } };
  return earlierReleaseStatus(reply, self, plan, settings)?.kind === 'Imported';
}

test('a restored member joins a cluster of 0.2.0 only if its place is free or its own', () => {
  assert.ok(joins({}));
  assert.ok(joins({ founders: [a, b, { ...c, incarnation: 'ic' }] }));
  assert.ok(!joins({ founders: [a, b, { ...c, incarnation: 'other' }] }));
});

test('a member that has run etcd or has voted does not join', () => {
  assert.ok(!joins({}, false));
  assert.ok(!joins({}, true, { incarnation: 'ib', attempt: 'attempt' }));
});

test('a cluster that started empty, with other members or on a later release is not joined', () => {
  assert.ok(!joins({ clusterId: clusterIdOf(settings, [a, b, c]) }));
  assert.ok(!joins({ clusterId: clusterIdOf({ ...settings, token: 'etcd-cluster' }, [a, b, c]) }));
  assert.ok(!joins({ tokenHash: 'verified' }));
  assert.ok(!joins({ founders: [a, c] }));
  assert.ok(!joins({ founders: [a, { ...b, peerAddress: 'other:2380' }, c] }));
  assert.ok(!joins({ founders: [a, b, c].map((member) => ({ ...member, etcdId: member.name })) }));
});
