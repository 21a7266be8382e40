/** Elections: paper sections 5.1, 5.2 and 5.4.1, figure 2; thesis sections 3.4, 3.10, 4.2.3, 6.2 and 9.6. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InvariantBroken } from './invariant.ts';
import { Cluster, entryOf } from './testing/cluster.ts';
import { randomFrom } from './testing/random.ts';
import type { Message, VoteRequest, VoteResponse } from './types.ts';

const THREE = { voters: [1, 2, 3] };
const FIVE = { voters: [1, 2, 3, 4, 5] };

function voteRequest(fields: Partial<VoteRequest> = {}): VoteRequest {
  return {
    kind: 'VoteRequest',
    from: 2,
    to: 1,
    term: 2,
    isPreVote: false,
    lastIndex: 1,
    lastTerm: 1,
    isTransfer: false,
    committed: null,
    ...fields,
  };
}

function responseTo(cluster: Cluster, request: VoteRequest): VoteResponse | undefined {
  return cluster.responsesTo(request).find((message): message is VoteResponse => message.kind === 'VoteResponse');
}

test('a member starts as a follower and remains one while it hears from its leader (5.2)', () => {
  const cluster = new Cluster(THREE);
  assert.equal(cluster.member(1).raft.role, 'Follower');
  cluster.elect(2);
  cluster.tick(100);
  assert.equal(cluster.leader()?.id, 2);
  assert.equal(cluster.member(1).raft.term, 2);
});

test('a follower campaigns after an election timeout without messages (5.2)', () => {
  const cluster = new Cluster(THREE);
  cluster.isolate(1);
  cluster.tick(9);
  assert.equal(cluster.eventsOf(1, 'ElectionStarted').length, 0);
  cluster.tick(11);
  assert.deepEqual(cluster.eventsOf(1, 'ElectionStarted')[0], { kind: 'ElectionStarted', term: 2, reason: 'Timeout' });
});

test('election timeouts are spread between one and two times the configured value (3.4)', () => {
  const seen = new Set<number>();
  for (let seed = 1; seed <= 200; seed++) {
    const cluster = new Cluster({ ...THREE, raft: { random: randomFrom(seed) } });
    let ticks = 0;
    while (cluster.member(1).raft.role === 'Follower' && ticks < 100) {
      cluster.member(1).raft.tick();
      ticks++;
    }
    seen.add(ticks);
  }
  assert.deepEqual(
    [...seen].sort((a, b) => a - b),
    [10, 11, 12, 13, 14, 15, 16, 17, 18, 19],
  );
});

test('a candidate wins with a majority and immediately notifies all members (5.2)', () => {
  const cluster = new Cluster(FIVE);
  cluster.isLost = ({ from, to }) => [4, 5].includes(from) || [4, 5].includes(to);
  cluster.elect(1);
  assert.equal(cluster.member(2).raft.leader, 1);
  assert.equal(cluster.member(1).raft.status().hasCommittedInTerm, true);
});

test('a candidate cannot win without a majority', () => {
  const cluster = new Cluster(FIVE);
  cluster.isLost = ({ from, to }) => ![1, 2].includes(from) || ![1, 2].includes(to);
  cluster.tick(200);
  assert.equal(cluster.leader(), null);
});

test('a single voter elects itself as soon as its vote is durable', () => {
  const cluster = new Cluster({ voters: [1] });
  const member = cluster.member(1);
  member.isDiskHeld = true;
  member.raft.campaign('Single');
  cluster.settle();
  assert.equal(member.raft.role, 'Candidate');
  member.isDiskHeld = false;
  cluster.settle();
  assert.equal(member.raft.role, 'Leader');
});

test('a candidate’s own vote counts when it is durable, not when an earlier write is (etcd#14370)', () => {
  const cluster = new Cluster(THREE);
  const member = cluster.member(1);
  const fromLeader = { from: 2, to: 1, term: 2 } as const;
  member.step({
    ...fromLeader,
    kind: 'AppendRequest',
    previousIndex: 1,
    previousTerm: 1,
    entries: [entryOf(2, 2)],
    commit: 1,
  });
  member.collect();
  member.step({ ...fromLeader, kind: 'TimeoutNow' });
  member.collect();
  member.step({ kind: 'VoteResponse', from: 3, to: 1, term: 3, isPreVote: false, granted: true, committed: null });
  member.finishWrite();
  assert.equal(member.raft.role, 'Candidate');
  member.finishWrite();
  assert.equal(member.raft.role, 'Leader');
});

test('a candidate requests votes only after its term is durable, so it never campaigns twice in one term', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(2);
  cluster.member(1).isDiskHeld = true;
  assert.deepEqual(cluster.responsesTo({ kind: 'TimeoutNow', from: 2, to: 1, term: 2 }), []);
  assert.equal(cluster.member(1).raft.role, 'Candidate');
  cluster.member(1).isDiskHeld = false;
  assert.deepEqual(
    cluster.outputOf(1).map((message) => [message.kind, message.to, message.term]),
    [
      ['VoteRequest', 2, 3],
      ['VoteRequest', 3, 3],
    ],
  );
});

test('a member that has not applied a committed configuration does not campaign under the old one (etcd#7625)', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(2);
  const member = cluster.member(1);
  member.isApplyHeld = true;
  cluster.changeTo(2, { voters: [1, 2], learners: [3] });
  cluster.tick(2);
  member.raft.forgetLeader(2);
  member.raft.campaign('LeaderLost');
  assert.equal(member.raft.role, 'Follower');
  member.isApplyHeld = false;
  cluster.outputOf(1);
  member.raft.campaign('LeaderLost');
  assert.equal(member.raft.role, 'PreCandidate');
});

test('a member votes once per term, first come, first served (figure 2, RequestVote 2)', () => {
  const cluster = new Cluster(THREE);
  assert.equal(responseTo(cluster, voteRequest())?.granted, true);
  assert.equal(responseTo(cluster, voteRequest({ from: 3 }))?.granted, false);
  assert.equal(responseTo(cluster, voteRequest())?.granted, true, 'the same candidate may ask again');
  assert.equal(responseTo(cluster, voteRequest({ from: 3, term: 3 }))?.granted, true, 'a new term, a new vote');
});

test('a vote survives a restart (figure 2, persistent state)', () => {
  const cluster = new Cluster(THREE);
  assert.equal(responseTo(cluster, voteRequest())?.granted, true);
  cluster.crash(1);
  cluster.member(1).start();
  assert.equal(responseTo(cluster, voteRequest({ from: 3 }))?.granted, false);
});

test('a vote is not sent before it is durable', () => {
  const cluster = new Cluster(THREE);
  cluster.member(1).isDiskHeld = true;
  assert.equal(responseTo(cluster, voteRequest()), undefined);
  cluster.member(1).isDiskHeld = false;
  assert.deepEqual(
    cluster.outputOf(1).map((message) => message.kind),
    ['VoteResponse'],
  );
});

test('a candidate that lacks the latest entries is denied the vote (5.4.1)', () => {
  const table = [
    { own: [2, 2], last: [2, 2], granted: false, why: 'shorter log of the same term' },
    { own: [2, 2], last: [3, 2], granted: true, why: 'the same log' },
    { own: [2, 2], last: [4, 2], granted: true, why: 'longer log of the same term' },
    { own: [2, 2], last: [2, 3], granted: true, why: 'shorter log of a later term' },
    { own: [2, 3], last: [9, 2], granted: false, why: 'longer log of an earlier term' },
  ];
  for (const { own, last, granted, why } of table) {
    const cluster = new Cluster(THREE);
    cluster.giveLog(1, own);
    const [lastIndex = 0, lastTerm = 0] = last;
    assert.equal(responseTo(cluster, voteRequest({ term: 5, lastIndex, lastTerm }))?.granted, granted, why);
  }
});

test('a candidate with a stale term is rejected, and a pre-candidate learns the current term', () => {
  const cluster = new Cluster(THREE);
  cluster.giveLog(1, [4]);
  assert.equal(responseTo(cluster, voteRequest({ term: 3, lastIndex: 9, lastTerm: 9 })), undefined);
  const refusal = responseTo(cluster, voteRequest({ term: 3, isPreVote: true, lastIndex: 9, lastTerm: 9 }));
  assert.deepEqual([refusal?.granted, refusal?.term], [false, 4]);
});

test('a candidate withdraws when it hears from a leader of its term, or a majority rejects it (5.2)', () => {
  const cluster = new Cluster(THREE);
  cluster.isLost = (message) => message.kind === 'VoteRequest' && !message.isPreVote;
  cluster.member(1).raft.campaign('Timeout');
  cluster.settle();
  assert.equal(cluster.member(1).raft.role, 'Candidate');
  cluster.responsesTo({ kind: 'Heartbeat', from: 2, to: 1, term: 2, commit: 0, readCounter: 0 });
  assert.equal(cluster.member(1).raft.leader, 2);
  assert.equal(cluster.eventsOf(1, 'ElectionLost')[0]?.why, 'OtherLeader');

  const behind = new Cluster(THREE);
  behind.giveLog(2, [1, 1]);
  behind.giveLog(3, [1, 1]);
  behind.member(1).raft.campaign('Timeout');
  behind.settle();
  assert.equal(behind.member(1).raft.role, 'Follower');
  assert.equal(behind.eventsOf(1, 'ElectionLost')[0]?.why, 'Rejected');
});

test('a member in any role becomes a follower on seeing a higher term (5.1)', () => {
  for (const role of ['Follower', 'Candidate', 'Leader'] as const) {
    const cluster = new Cluster(THREE);
    if (role === 'Candidate') cluster.isLost = (message) => message.kind === 'VoteRequest' && !message.isPreVote;
    if (role !== 'Follower') cluster.member(1).raft.campaign('Timeout');
    cluster.settle();
    assert.equal(cluster.member(1).raft.role, role);
    cluster.responsesTo({ kind: 'HeartbeatResponse', from: 2, to: 1, term: 9, readCounter: 0 });
    assert.deepEqual([cluster.member(1).raft.role, cluster.member(1).raft.term], ['Follower', 9]);
  }
});

test('two leaders in one term violate an invariant', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  const heartbeat: Message = { kind: 'Heartbeat', from: 2, to: 1, term: 2, commit: 0, readCounter: 0 };
  assert.throws(() => cluster.member(1).step(heartbeat), InvariantBroken);
});

test('a split vote is resolved by another round (5.2)', () => {
  const cluster = new Cluster({ voters: [1, 2, 3, 4] });
  cluster.isLost = (message) => message.kind === 'VoteRequest' && Math.abs(message.from - message.to) > 1;
  cluster.member(1).raft.campaign('Timeout');
  cluster.member(4).raft.campaign('Timeout');
  cluster.settle();
  assert.equal(cluster.leader(), null);
  cluster.heal();
  cluster.tick(40);
  assert.notEqual(cluster.leader(), null);
});

test('a partitioned member does not increment its term, so it rejoins without an election (9.6, pre-vote)', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.isolate(3);
  cluster.tick(200);
  assert.equal(cluster.member(3).raft.term, 2);
  cluster.heal();
  cluster.tick(20);
  assert.deepEqual([cluster.leader()?.id, cluster.member(1).raft.term], [1, 2]);
});

test('a pre-vote does not change the term, the vote or the election timer (9.6)', () => {
  const cluster = new Cluster(THREE);
  assert.equal(responseTo(cluster, voteRequest({ isPreVote: true, term: 7 }))?.granted, true);
  const { term, vote } = cluster.member(1).raft.status();
  assert.deepEqual([term, vote], [1, 0]);
});

test('a granted pre-vote of an earlier campaign does not count', () => {
  const cluster = new Cluster(THREE);
  cluster.isolate(1);
  cluster.member(1).raft.campaign('Timeout');
  cluster.settle();
  const granted = { kind: 'VoteResponse', from: 2, to: 1, isPreVote: true, granted: true, committed: null } as const;
  cluster.responsesTo({ ...granted, term: 1 });
  cluster.responsesTo({ ...granted, term: 5 });
  assert.equal(cluster.member(1).raft.role, 'PreCandidate');
  cluster.responsesTo({ ...granted, term: 2 });
  assert.equal(cluster.member(1).raft.role, 'Candidate');
});

test('a member does not vote during the leader’s lease, except for a leadership transfer (4.2.3)', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(3);
  const late = { term: 9, lastIndex: 99, lastTerm: 8 };
  for (const to of [1, 3]) {
    assert.equal(responseTo(cluster, voteRequest({ ...late, to })), undefined);
    assert.equal(responseTo(cluster, voteRequest({ ...late, to, isPreVote: true })), undefined);
    assert.equal(cluster.member(to).raft.term, 2);
  }
  assert.equal(responseTo(cluster, voteRequest({ ...late, isTransfer: true }))?.granted, true);
});

test('a follower that forgets its leader can vote, and follows the leader again on its next message', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(3);
  cluster.member(1).raft.forgetLeader(2);
  assert.equal(cluster.member(1).raft.leader, 3, 'a late report about another leader is ignored');
  cluster.member(1).raft.forgetLeader(3);
  assert.equal(
    responseTo(cluster, voteRequest({ isPreVote: true, term: 9, lastIndex: 99, lastTerm: 8 }))?.granted,
    true,
  );
  cluster.tick();
  assert.equal(cluster.member(1).raft.leader, 3);
  assert.equal(cluster.member(1).raft.term, 2);
});

test('followers that detect the leader’s failure elect a new one without waiting for a timeout', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.crash(1);
  cluster.member(2).raft.forgetLeader(1);
  cluster.member(2).raft.campaign('LeaderLost');
  cluster.settle();
  assert.equal(cluster.member(2).raft.role, 'PreCandidate', 'member 3 has not noticed yet');
  cluster.member(3).raft.forgetLeader(1);
  cluster.tick(1, [2]);
  assert.equal(cluster.member(2).raft.role, 'Leader');
});

test('followers that lose their leader simultaneously do not split the vote', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.crash(1);
  for (const id of [2, 3]) {
    cluster.member(id).raft.forgetLeader(1);
    cluster.member(id).raft.campaign('LeaderLost');
  }
  cluster.settle();
  assert.equal(cluster.leader()?.id, 2);
  assert.deepEqual(
    cluster.eventsOf(3, 'ElectionLost').map(({ why }) => why),
    ['Yielded'],
  );
});

test('members that start simultaneously do not split the vote', () => {
  const cluster = new Cluster(THREE);
  cluster.crash(1);
  for (const id of [2, 3]) cluster.member(id).raft.campaign('Start');
  cluster.settle();
  assert.equal(cluster.leader()?.id, 2);
});

test('when two followers lose their leader simultaneously, the one with the longer log is elected', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.isLost = ({ to }) => to === 2;
  cluster.member(1).raft.propose([new Uint8Array(1)]);
  cluster.settle();
  cluster.crash(1);
  cluster.isLost = () => false;
  for (const id of [2, 3]) {
    cluster.member(id).raft.forgetLeader(1);
    cluster.member(id).raft.campaign('LeaderLost');
  }
  cluster.settle();
  assert.equal(cluster.leader()?.id, 3);
});

test('a leader that cannot reach a majority for an election timeout steps down (6.2, CheckQuorum)', () => {
  const cluster = new Cluster(FIVE);
  cluster.elect(1);
  cluster.isLost = ({ from, to }) => ![1, 2].includes(from) || ![1, 2].includes(to);
  cluster.tick(21, [1, 2]);
  assert.equal(cluster.member(1).raft.role, 'Follower');
  assert.equal(cluster.eventsOf(1, 'SteppedDown')[0]?.why, 'NoQuorum');
});

test('a leader that hears from a majority remains leader', () => {
  const cluster = new Cluster(FIVE);
  cluster.elect(1);
  cluster.isLost = ({ from, to }) => [4, 5].includes(from) || [4, 5].includes(to);
  cluster.tick(100);
  assert.equal(cluster.leader()?.id, 1);
});

test('a member that is behind learns the current term, and the cluster elects a leader (pre-vote stall)', () => {
  const cluster = new Cluster(THREE);
  cluster.giveLog(2, [4]);
  cluster.crash(3);
  cluster.member(1).raft.campaign('Timeout');
  cluster.settle();
  assert.equal(cluster.member(1).raft.term, 4);
  cluster.tick(60);
  assert.equal(cluster.leader()?.id, 2);
});

test('a member stuck at a higher term reports it to the leader and rejoins', () => {
  const cluster = new Cluster(THREE);
  cluster.crash(3);
  cluster.elect(1);
  cluster.giveLog(3, [], { term: 9 });
  cluster.tick(60);
  assert.ok((cluster.leader()?.raft.term ?? 0) >= 9);
  assert.equal(cluster.member(3).raft.leader, cluster.leader()?.id);
});

test('a learner does not campaign or count toward quorum', () => {
  const cluster = new Cluster({ voters: [1, 2], learners: [3, 4] });
  cluster.member(3).raft.campaign('Timeout');
  cluster.settle();
  assert.equal(cluster.member(3).raft.role, 'Follower');
  cluster.crash(2);
  cluster.tick(100);
  assert.equal(cluster.leader(), null, 'one of two voters plus two learners is not a quorum');
});

test('a learner responds to a candidate that considers it a voter', () => {
  const cluster = new Cluster({ voters: [1, 2], learners: [3] });
  assert.equal(responseTo(cluster, voteRequest({ to: 3 }))?.granted, true);
});

test('a member neither campaigns nor votes until it has reapplied the entries that it acknowledged', () => {
  const cluster = new Cluster(THREE);
  cluster.giveLog(1, [1, 1], { commit: 3 });
  const member = cluster.member(1);
  member.isApplyHeld = true;
  cluster.outputOf(1);
  member.raft.campaign('Timeout');
  assert.equal(member.raft.role, 'Follower');
  const request = voteRequest({ lastIndex: 9, lastTerm: 1, isPreVote: true });
  assert.equal(responseTo(cluster, request)?.granted, false);
  assert.equal(responseTo(cluster, { ...request, isPreVote: false })?.granted, false);
  const append: Message = {
    kind: 'AppendRequest',
    from: 2,
    to: 1,
    term: 2,
    previousIndex: 3,
    previousTerm: 1,
    entries: [entryOf(2, 4)],
    commit: 3,
  };
  assert.equal(cluster.responsesTo(append)[0]?.kind, 'AppendResponse', 'it still follows the leader');
  member.isApplyHeld = false;
  cluster.outputOf(1);
  member.raft.forgetLeader(2);
  assert.equal(responseTo(cluster, { ...request, term: 3, lastTerm: 2 })?.granted, true);
});

test('a candidate immediately requests the vote of a voter that becomes reachable', () => {
  const cluster = new Cluster({ ...THREE, raft: { heartbeatTicks: 5 } });
  cluster.isLost = () => true;
  cluster.member(1).raft.campaign('LeaderLost');
  cluster.settle();
  cluster.heal();
  cluster.member(1).raft.reportReachable(2);
  cluster.settle();
  assert.equal(cluster.leader()?.id, 1);
});

test('vote messages advance the commit index of a member that has the committed entry', () => {
  const cluster = new Cluster(THREE);
  cluster.giveLog(1, [1, 1, 2]);
  const { raft } = cluster.member(1);
  const ask = (index: number, term: number) => responseTo(cluster, voteRequest({ committed: { index, term } }));
  assert.deepEqual(ask(4, 3)?.committed, { index: 1, term: 1 });
  assert.equal(raft.status().commit, 1, 'the local entry 4 has a different term');
  ask(9, 3);
  assert.equal(raft.status().commit, 1, 'there is no local entry 9');
  assert.equal(ask(3, 1)?.granted, false, 'even when the vote is rejected');
  assert.equal(raft.status().commit, 3);
  assert.deepEqual(ask(1, 1)?.committed, { index: 3, term: 1 });
});

test('a leader or follower counts as active while it sends a large message', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.isolate(1);
  for (let ticks = 0; ticks < 100; ticks++) {
    cluster.member(2).raft.reportPartialMessage(1);
    cluster.member(3).raft.reportPartialMessage(1);
    cluster.member(1).raft.reportPartialMessage(3);
    cluster.tick();
  }
  for (const id of [2, 3]) assert.deepEqual(cluster.eventsOf(id, 'ElectionStarted'), []);
  assert.equal(cluster.leader()?.id, 1);
  for (let ticks = 0; ticks < 100; ticks++) {
    cluster.member(2).raft.reportPartialMessage(3);
    cluster.tick();
  }
  assert.notEqual(cluster.eventsOf(2, 'ElectionStarted').length, 0, 'only messages from the leader defer a campaign');
});

test('a leader does not step down while the only other voter slowly receives a large message', () => {
  const cluster = new Cluster({ voters: [1, 2] });
  cluster.elect(1);
  cluster.isLost = ({ from }) => from === 1;
  for (let ticks = 0; ticks < 100; ticks++) {
    cluster.member(2).raft.reportPartialMessage(1);
    cluster.tick();
  }
  assert.equal(cluster.leader()?.id, 1);
  assert.deepEqual(cluster.eventsOf(1, 'SteppedDown'), []);
});
