/** Leadership transfer (thesis section 3.10). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from './testing/cluster.ts';

const THREE = { voters: [1, 2, 3] };

test('leadership transfers immediately to an up-to-date voter', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  assert.equal(cluster.member(1).raft.transferLeadership(2), true);
  cluster.settle();
  assert.equal(cluster.leader()?.id, 2);
  assert.equal(cluster.eventsOf(1, 'SteppedDown')[0]?.why, 'Transferred');
});

test('a lagging successor catches up before the transfer', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.isolate(2);
  for (let i = 0; i < 5; i++) cluster.propose(1, `value ${i}`);
  cluster.settle();
  cluster.heal();
  cluster.member(1).raft.transferLeadership(2);
  cluster.tick(3);
  assert.equal(cluster.leader()?.id, 2);
});

test('a successor that missed the last append receives it without waiting for a heartbeat', () => {
  const cluster = new Cluster({ ...THREE, raft: { heartbeatTicks: 5, electionTicks: 50 } });
  cluster.elect(1);
  cluster.tick(6);
  cluster.isolate(3);
  cluster.propose(1, 'lost on the way to 3');
  cluster.settle();
  cluster.heal();
  cluster.member(1).raft.transferLeadership(3);
  cluster.settle();
  assert.equal(cluster.leader()?.id, 3);
});

test('a lost TimeoutNow is resent to the successor', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.isLost = (message) => message.kind === 'TimeoutNow';
  cluster.member(1).raft.transferLeadership(3);
  cluster.settle();
  cluster.heal();
  cluster.tick(1);
  assert.equal(cluster.leader()?.id, 3);
});

test('a voter that has not applied its promotion yet can still be the successor', () => {
  const cluster = new Cluster({ voters: [1, 2], learners: [3] });
  cluster.elect(1);
  cluster.member(3).isApplyHeld = true;
  cluster.changeTo(1, { voters: [1, 2, 3], learners: [] });
  cluster.settle();
  cluster.member(1).raft.transferLeadership(3);
  cluster.settle();
  assert.equal(cluster.leader()?.id, 1, 'it still considers itself a learner');
  cluster.member(3).isApplyHeld = false;
  cluster.tick(1);
  assert.equal(cluster.leader()?.id, 3);
});

test('proposals are rejected during a transfer, and resume when it times out', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.isolate(2);
  const { raft } = cluster.member(1);
  raft.transferLeadership(2);
  assert.deepEqual(cluster.propose(1, 'x'), { accepted: false, reason: 'LeadershipTransfer' });
  cluster.tick(9);
  assert.equal(raft.status().transferee, 2);
  cluster.tick(1);
  assert.equal(raft.status().transferee, 0);
  assert.deepEqual(cluster.eventsOf(1, 'TransferAborted'), [{ kind: 'TransferAborted', to: 2 }]);
  assert.equal(cluster.propose(1, 'x').accepted, true);
});

test('a transfer cannot start on a follower, or target a learner, an unknown member or the leader itself', () => {
  const cluster = new Cluster({ voters: [1, 2, 3], learners: [4] });
  cluster.elect(1);
  for (const to of [1, 4, 9]) assert.equal(cluster.member(1).raft.transferLeadership(to), false);
  assert.equal(cluster.member(2).raft.transferLeadership(3), false);
});

test('a second transfer request replaces the first', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.isolate(2);
  cluster.member(1).raft.transferLeadership(2);
  cluster.member(1).raft.transferLeadership(3);
  cluster.settle();
  assert.equal(cluster.eventsOf(1, 'TransferAborted')[0]?.to, 2);
  assert.equal(cluster.leader()?.id, 3);
});

test('a transfer ends when its target is removed', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.member(1).isApplyHeld = true;
  cluster.changeTo(1, { voters: [1, 3], learners: [] });
  cluster.settle();
  cluster.isolate(2);
  cluster.member(1).raft.transferLeadership(2);
  cluster.member(1).isApplyHeld = false;
  cluster.settle();
  assert.equal(cluster.eventsOf(1, 'TransferAborted')[0]?.to, 2);
});

test('a learner ignores TimeoutNow', () => {
  const cluster = new Cluster({ voters: [1, 2], learners: [3] });
  cluster.elect(1);
  cluster.responsesTo({ kind: 'TimeoutNow', from: 1, to: 3, term: 2 });
  assert.equal(cluster.member(3).raft.role, 'Follower');
});

test('a responsive peer always counts as present, and a silent peer soon stops counting', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  const { raft } = cluster.member(1);
  const present = (): readonly number[] =>
    raft.status().peers.flatMap((peer) => (peer.isRecentlyActive ? peer.id : []));
  cluster.tick(1);
  for (let ticks = 0; ticks < 25; ticks++) {
    raft.tick();
    assert.deepEqual(present(), [2, 3], `before the responses to tick ${ticks}`);
    cluster.settle();
  }
  cluster.isolate(3);
  cluster.tick(22);
  assert.deepEqual(present(), [2]);
});
