/** Membership changes (thesis chapter 4), which take effect when applied, as in etcd-io/raft. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from './testing/cluster.ts';
import type { Message } from './types.ts';

const isLeave = (message: { kind: string; entries?: readonly { kind: number; data: Uint8Array }[] }) =>
  message.kind === 'AppendRequest' && (message.entries ?? []).some((e) => e.kind === 1 && e.data.length === 0);

test('a learner is added, catches up and is promoted (4.2.1)', () => {
  const cluster = new Cluster({ voters: [1, 2, 3] });
  cluster.elect(1);
  cluster.add(4);
  cluster.changeTo(1, { voters: [1, 2, 3], learners: [4] });
  cluster.settle();
  assert.equal(cluster.member(4).state.index, cluster.member(1).state.index);
  cluster.changeTo(1, { voters: [1, 2, 3, 4], learners: [] });
  cluster.settle();
  for (const id of [1, 2, 3, 4]) assert.deepEqual(cluster.configurationOf(id).voters, [1, 2, 3, 4]);
  assert.equal(cluster.snapshotsNeeded.length, 1);
});

test('a learner receives entries but does not count toward commit', () => {
  const cluster = new Cluster({ voters: [1, 2], learners: [3, 4] });
  cluster.elect(1);
  cluster.isolate(2);
  cluster.propose(1, 'x');
  cluster.settle();
  assert.equal(cluster.member(3).raft.status().lastIndex, 3);
  assert.equal(cluster.member(1).raft.status().commit, 2);
});

test('a joint configuration requires both majorities and is left automatically (4.3)', () => {
  const cluster = new Cluster({ voters: [1, 2, 3], learners: [4, 5] });
  cluster.elect(1);
  cluster.changeTo(1, { voters: [1, 4, 5], learners: [] });
  cluster.isLost = isLeave;
  cluster.settle();
  assert.deepEqual(cluster.configurationOf(1), { voters: [1, 4, 5], leaving: [1, 2, 3], learners: [] });
  assert.equal(
    cluster.member(1).raft.status().commit,
    3,
    'the entry that leaves the joint configuration has no majority yet',
  );
  cluster.isLost = ({ from, to }) => [2, 3].includes(from) || [2, 3].includes(to);
  cluster.tick(3);
  assert.equal(cluster.member(1).raft.status().commit, 3, 'the new majority alone does not commit');
  cluster.heal();
  cluster.tick(3);
  assert.deepEqual(cluster.configurationOf(1), { voters: [1, 4, 5], leaving: null, learners: [] });
});

test('a new leader leaves an inherited joint configuration', () => {
  const cluster = new Cluster({ voters: [1, 2, 3], learners: [4, 5] });
  cluster.elect(1);
  cluster.changeTo(1, { voters: [3, 4, 5], learners: [] });
  cluster.isLost = isLeave;
  cluster.settle();
  cluster.crash(1);
  cluster.heal();
  cluster.tick(60);
  assert.deepEqual(cluster.configurationOf(3), { voters: [3, 4, 5], leaving: null, learners: [] });
});

test('a cluster grows from one voter to three in one joint change', () => {
  const cluster = new Cluster({ voters: [1], learners: [2, 3] });
  cluster.elect(1);
  cluster.changeTo(1, { voters: [1, 2, 3], learners: [] });
  cluster.settle();
  assert.deepEqual(cluster.configurationOf(3), { voters: [1, 2, 3], leaving: null, learners: [] });
});

test('a leader that removes itself steps down after applying the removal, and another is elected (4.2.2)', () => {
  const cluster = new Cluster({ voters: [1, 2, 3] });
  cluster.elect(1);
  cluster.changeTo(1, { voters: [2, 3], learners: [] });
  cluster.settle();
  assert.equal(cluster.eventsOf(1, 'SteppedDown')[0]?.why, 'Removed');
  assert.ok([2, 3].includes(cluster.leader()?.id ?? 0), 'its chosen successor leads without a timeout');
  cluster.tick(100, [1]);
  assert.equal(cluster.member(1).raft.role, 'Follower', 'and it never campaigns again');
});

test('a leader’s own removal takes effect only after a quorum knows that it is committed', () => {
  const cluster = new Cluster({ voters: [1, 2] });
  cluster.elect(1);
  cluster.isLost = (message) => message.to === 2 && 'commit' in message && message.commit >= 3;
  cluster.changeTo(1, { voters: [2], learners: [] });
  cluster.settle();
  assert.equal(cluster.member(1).raft.status().commit, 3);
  assert.equal(cluster.member(1).raft.role, 'Leader', 'member 2 does not know yet: it would still need our vote');
  cluster.heal();
  cluster.tick(2);
  assert.equal(cluster.member(1).raft.role, 'Follower');
  cluster.crash(1);
  cluster.crash(2);
  cluster.member(2).start();
  cluster.tick(30);
  assert.equal(cluster.leader()?.id, 2, 'the commit survives a restart');
});

test('one of two voters continues alone after the other commits its own removal and never returns', () => {
  const cluster = new Cluster({ voters: [1, 2] });
  const { raft } = cluster.elect(1);
  cluster.changeTo(1, { voters: [1], learners: [] });
  for (const request of cluster.outputOf(1)) for (const response of cluster.responsesTo(request)) raft.step(response);
  cluster.crash(2);
  cluster.settle();
  assert.deepEqual(cluster.configurationOf(1).voters, [1]);
  cluster.propose(1, 'alone');
  cluster.settle();
  assert.equal(cluster.member(1).state.index, 4);
});

test('a removal takes effect once the remaining members can continue without the leader', () => {
  const cluster = new Cluster({ voters: [1, 2, 3, 4] });
  cluster.elect(1);
  const hasAdvanced = (to: number) => (message: Message) =>
    message.to === to && 'commit' in message && message.commit >= 3;
  cluster.isLost = (message) => hasAdvanced(2)(message) || hasAdvanced(3)(message);
  cluster.changeTo(1, { voters: [1, 2, 3], learners: [] });
  cluster.tick(3);
  assert.equal(cluster.member(1).raft.status().commit, 3);
  assert.equal(
    cluster.configurationOf(1).voters.length,
    4,
    'only the removed member knows of the commit, so 2 and 3 would need its vote',
  );
  cluster.isLost = hasAdvanced(3);
  cluster.tick(3);
  assert.equal(cluster.configurationOf(1).voters.length, 3);
  cluster.crash(1);
  cluster.crash(4);
  cluster.tick(60);
  assert.ok([2, 3].includes(cluster.leader()?.id ?? 0), 'the vote messages spread the commit index');
});

test('a former leader does not apply a removal that only the removed member knows to be committed', () => {
  const cluster = new Cluster({ voters: [1, 2, 3, 4] });
  cluster.elect(1);
  const isCut = ({ from, to }: Message) => [1, 4].includes(from) !== [1, 4].includes(to);
  const hasAdvanced = (message: Message) => 'commit' in message && message.commit >= 3;
  cluster.isLost = hasAdvanced;
  cluster.changeTo(1, { voters: [1, 2, 3], learners: [] });
  cluster.settle();
  assert.equal(cluster.member(1).raft.status().commit, 3);
  cluster.isLost = isCut;
  cluster.tick(60);
  assert.notEqual(cluster.member(1).raft.role, 'Leader', 'two of four are not a quorum');
  assert.equal(
    cluster.configurationOf(1).voters.length,
    4,
    '2 and 3 would need the vote of 4, which may now disappear',
  );
  cluster.heal();
  cluster.tick(60);
  for (const id of [1, 2, 3]) assert.equal(cluster.configurationOf(id).voters.length, 3);
});

test('a removed voter with the longest log does not block an election (etcd#12359)', () => {
  const cluster = new Cluster({ voters: [1, 2, 3, 4] });
  const { raft } = cluster.elect(1);
  cluster.changeTo(1, { voters: [1, 2, 3], learners: [] });
  for (const request of cluster.outputOf(1)) {
    for (const response of cluster.responsesTo(request)) if (response.to === 1) raft.step(response);
  }
  cluster.propose(1, 'known to the removed one alone');
  for (const message of cluster.outputOf(1)) if (message.to === 4) cluster.responsesTo(message);
  cluster.crash(1);
  assert.deepEqual(cluster.configurationOf(4).voters, [1, 2, 3]);
  assert.deepEqual(cluster.configurationOf(2).voters, [1, 2, 3, 4]);
  cluster.tick(60);
  assert.ok([2, 3].includes(cluster.leader()?.id ?? 0));
});

test('a candidate that learns of a new configuration recounts its votes under it', () => {
  const cluster = new Cluster({ voters: [1, 2, 3, 4] });
  const { raft } = cluster.elect(1);
  cluster.isolate(3);
  cluster.changeTo(1, { voters: [1, 2, 3], learners: [] });
  for (const request of cluster.outputOf(1)) {
    if (request.to !== 3) for (const response of cluster.responsesTo(request)) raft.step(response);
  }
  cluster.isLost = ({ to }) => to === 2; // the other three learn of the commit
  cluster.settle();
  cluster.crash(1);
  cluster.crash(4);
  cluster.heal();
  cluster.member(2).raft.forgetLeader(1);
  cluster.member(3).raft.forgetLeader(1);
  cluster.member(2).raft.campaign('LeaderLost');
  cluster.settle();
  assert.equal(cluster.leader()?.id, 2, 'without another round');
});

test('a member that withholds a configuration still acknowledges entries, regardless of its backlog', () => {
  const cluster = new Cluster({ voters: [1, 2], raft: { maxUnappliedBytes: 1 } });
  cluster.elect(1);
  cluster.isLost = (message) => message.to === 2 && 'commit' in message && message.commit >= 3;
  cluster.changeTo(1, { voters: [2], learners: [] });
  cluster.settle();
  assert.equal(cluster.member(1).raft.status().commit, 3, 'known to the leader alone');
  cluster.isolate(2);
  cluster.tick(25, [1]);
  assert.notEqual(cluster.member(1).raft.role, 'Leader');
  cluster.heal();
  cluster.elect(2);
  cluster.tick(3);
  assert.equal(cluster.member(2).raft.status().commit, 4, 'committing requires the other member');
});

test('a member removed while offline does not disrupt the cluster when it returns (4.2.3)', () => {
  const cluster = new Cluster({ voters: [1, 2, 3, 4] });
  cluster.elect(1);
  cluster.isolate(4);
  cluster.changeTo(1, { voters: [1, 2, 3], learners: [] });
  cluster.tick(100);
  const { term } = cluster.member(1).raft;
  cluster.heal();
  cluster.tick(100);
  assert.deepEqual([cluster.leader()?.id, cluster.member(1).raft.term], [1, term]);
});

test('reapplying a change after a restart does not restore the older configuration', () => {
  const cluster = new Cluster({ voters: [1, 2, 3] });
  cluster.elect(1);
  cluster.member(2).checkpoint();
  cluster.changeTo(1, { voters: [1, 2], learners: [3] });
  cluster.settle();
  cluster.changeTo(1, { voters: [1, 2], learners: [] });
  cluster.settle();
  cluster.crash(2);
  const member = cluster.member(2);
  member.start();
  assert.equal(member.state.configurationIndex, 1, 'the applied state has forgotten both');
  const seen = new Set<string>();
  for (let hasMoved = true; hasMoved;) {
    hasMoved = member.collect();
    while (member.finishWrite() || member.apply()) seen.add(JSON.stringify(cluster.configurationOf(2)));
  }
  assert.deepEqual([...seen], [JSON.stringify({ voters: [1, 2], leaving: null, learners: [] })]);
});

test('a no-op change stops being pending when the driver reports it', () => {
  const cluster = new Cluster({ voters: [1, 2, 3] });
  cluster.elect(1);
  const { raft } = cluster.member(1);
  cluster.member(1).isApplyHeld = true;
  cluster.changeTo(1, { voters: [1, 2], learners: [] });
  cluster.settle();
  raft.appliedTo(3);
  assert.deepEqual(cluster.changeTo(1, { voters: [1], learners: [] }), {
    accepted: false,
    reason: 'ConfigurationPending',
  });
  raft.applyConfiguration(3, cluster.configurationOf(1));
  assert.equal(cluster.changeTo(1, { voters: [1, 3], learners: [] }).accepted, true);
});

/** The leader of two voters has committed its own removal, and has not yet announced the commit. */
function leaderRemovingItself(): Cluster {
  const cluster = new Cluster({ voters: [1, 2] });
  cluster.elect(1);
  cluster.changeTo(1, { voters: [2], learners: [] });
  for (const request of cluster.outputOf(1)) for (const ack of cluster.responsesTo(request)) cluster.deliver(ack);
  return cluster;
}

test('a follower confirms the commit of a configuration only when it is durable', () => {
  const cluster = leaderRemovingItself();
  cluster.member(2).isDiskHeld = true;
  cluster.settle();
  assert.deepEqual(cluster.configurationOf(1).voters, [1, 2]);
  cluster.member(2).isDiskHeld = false;
  cluster.settle();
  assert.deepEqual(cluster.configurationOf(1).voters, [2]);
});

test('the response to an earlier heartbeat does not confirm the commit of a configuration', () => {
  const cluster = leaderRemovingItself();
  const { term } = cluster.member(1).raft;
  const announcement = cluster.outputOf(1);
  cluster.responsesTo({ kind: 'HeartbeatResponse', from: 2, to: 1, term, readCounter: 0 });
  assert.deepEqual(cluster.configurationOf(1).voters, [1, 2]);
  cluster.network.push(...announcement);
  cluster.settle();
  assert.deepEqual(cluster.configurationOf(1).voters, [2]);
});
