import assert from 'node:assert/strict';
import test from 'node:test';
import { IDENTITY_FORMAT } from '../../formats/data-formats.ts';
import { recoveryOperations, restoredRows } from '../engine/initial-state.ts';
import { putCluster, readMeta } from '../engine/layout/meta.ts';
import { bootstrappedEngine, StoreUnderTest } from '../testing/store-under-test.ts';
import type { Membership, MembershipChange } from '../types.ts';
import { etcdClusterId, etcdMemberId, etcdTerm, ownMemberId } from './etcd-ids.ts';
import { applyMembershipChange } from './membership.ts';

const first = { id: 1, name: 'a', peerAddress: 'a:1', incarnation: 'a' };
const plain: Membership = { configIndex: 1, lastMemberId: 1, members: [first], voters: [1], leaving: null };
const imported: Membership = {
  ...plain,
  members: [{ ...first, etcdId: 'fe9e05c52164694d', clientUrls: [] }],
  etcdCluster: { id: 'df818194e3a8c32', termOffset: 40 },
};
const clusterId = '1'.repeat(16);

function changed(membership: Membership, change: MembershipChange): Membership {
  const outcome = applyMembershipChange(membership, change, membership.configIndex, membership.configIndex + 1);
  if ('kind' in outcome) throw new Error(outcome.code);
  return outcome.membership;
}

test("an import keeps etcd's identity, a recovery only the member's ID, and a restore nothing", async () => {
  const engine = await bootstrappedEngine();
  await engine.write(await restoredRows(engine, { clusterId, membership: imported }));
  const { cluster } = await readMeta(engine);
  assert.deepEqual(cluster, { clusterId, format: IDENTITY_FORMAT, membership: imported });
  assert.deepEqual([etcdClusterId(cluster), etcdTerm(cluster.membership, 2)], ['0df818194e3a8c32', 42]);

  await engine.write(await recoveryOperations(engine, { clusterId, survivorId: 1 }));
  const recovered = (await readMeta(engine)).cluster;
  assert.deepEqual([etcdClusterId(recovered), recovered.membership.members], [clusterId, imported.members]);

  await engine.write(await restoredRows(engine, { clusterId, membership: plain }));
  assert.deepEqual((await readMeta(engine)).cluster.membership, plain);
});

test('an earlier release can decode the row that tells it about the newer format', () => {
  const cluster = { clusterId, format: IDENTITY_FORMAT };
  assert.deepEqual(putCluster({ ...cluster, membership: imported }), putCluster({ ...cluster, membership: plain }));
});

test('an added member gets a full-length ID only if the others have one, and keeps it when it starts', () => {
  const add = { kind: 'AddUnclaimed', peerAddress: 'b:1' } as const;
  const start = { kind: 'AddLearner', name: 'b', peerAddress: 'b:1', incarnation: 'b' } as const;
  assert.equal(etcdMemberId(changed(plain, add), 2), 2n);
  assert.equal(etcdMemberId(changed(imported, start), 2).toString(16).length, 16);
  const added = changed(imported, add);
  const id = etcdMemberId(added, 2);
  assert.equal(ownMemberId(changed(added, start), id), 2);
  assert.equal(ownMemberId(added, 2n), null);
  assert.equal(ownMemberId(changed(changed(added, { kind: 'Remove', id: 2 }), add), id), null);
});

test("a member cannot publish another member's name", () => {
  const two = changed(plain, { kind: 'AddLearner', name: 'b', peerAddress: 'b:1', incarnation: 'b' });
  const publish = (name: string) => changed(two, { kind: 'Publish', id: 1, name, clientUrls: ['u'] });
  assert.deepEqual(publish('c').members[0], { ...first, name: 'c', clientUrls: ['u'] });
  assert.throws(() => publish('b'), /member_exists/);
});

test('a standby fences an imported cluster by the ID that it has read through the etcd API', async () => {
  const subject = await StoreUnderTest.create();
  const engine = await bootstrappedEngine();
  await engine.write(await restoredRows(engine, { clusterId, membership: imported }));
  await subject.restartFrom(engine);
  const change = { kind: 'Fence', cluster: '0df818194e3a8c32', successor: '2'.repeat(16), attempt: 1 } as const;
  await subject.apply({ kind: 'Replicate', change, wallMs: 0 });
  assert.equal(subject.store.replication.role.state, 'Fenced');
});
