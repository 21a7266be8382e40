/** Log replication and commitment: paper sections 5.3 and 5.4, figures 2, 6, 7 and 8; thesis section 10.2. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, entryOf } from './testing/cluster.ts';
import type { AppendRequest, AppendResponse, Message } from './types.ts';

const THREE = { voters: [1, 2, 3] };

function appendRequest(fields: Partial<AppendRequest> = {}): AppendRequest {
  const request = { kind: 'AppendRequest', from: 2, to: 1, term: 2, previousIndex: 1, previousTerm: 1 } as const;
  return { ...request, entries: [], commit: 1, ...fields };
}

function responseTo(cluster: Cluster, message: Message): AppendResponse | undefined {
  return cluster
    .responsesTo(message)
    .find((response): response is AppendResponse => response.kind === 'AppendResponse');
}

const isAppend = (message: Message): message is AppendRequest => message.kind === 'AppendRequest';

test('a proposal is appended, replicated, committed by a majority and applied everywhere (5.3)', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  assert.deepEqual(cluster.propose(1, 'x'), { accepted: true, term: 2, firstIndex: 3 });
  cluster.settle();
  for (const id of [1, 2, 3]) assert.equal(cluster.member(id).state.index, 3, `member ${id}`);
  assert.equal(new Set([1, 2, 3].map((id) => cluster.member(id).state.digest)).size, 1);
});

test('all proposals of one iteration are sent in one message per peer', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  for (const text of ['a', 'b', 'c']) cluster.propose(1, text);
  const sent = cluster.outputOf(1).filter(isAppend);
  assert.deepEqual(
    sent.map(({ to, entries }) => [to, entries.length]),
    [
      [2, 3],
      [3, 3],
    ],
  );
});

test('the commit index is piggybacked on the next entries, and sent separately only when idle', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  const leader = cluster.member(1);
  cluster.propose(1, 'a');
  const [first] = cluster.outputOf(1).filter(isAppend);
  const [ack] = cluster.responsesTo(first as AppendRequest);
  leader.step(ack as Message);
  cluster.propose(1, 'b');
  const busy = cluster.outputOf(1).filter(isAppend);
  assert.deepEqual(
    busy.map(({ to, entries, commit }) => [to, entries.length, commit]),
    [
      [2, 1, 3],
      [3, 1, 3],
    ],
  );
  const [second] = busy;
  const [secondAck] = cluster.responsesTo(second as AppendRequest);
  leader.step(secondAck as Message);
  const idle = cluster.outputOf(1).filter(isAppend);
  assert.deepEqual(
    idle.map(({ entries, commit }) => [entries.length, commit]),
    [
      [0, 4],
      [0, 4],
    ],
  );
});

test('a member that no longer leads ignores a request to announce the commit', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.elect(2);
  cluster.member(1).raft.awaitCommit(3);
  assert.deepEqual(cluster.outputOf(1), []);
});

test('a member with an empty log applies the first committed entry', () => {
  const cluster = new Cluster({ voters: [2] });
  const member = cluster.add(1);
  cluster.responsesTo(appendRequest({ previousIndex: 0, previousTerm: 0, entries: [entryOf(2, 1)] }));
  assert.equal(member.state.index, 1);
});

test('a member does not start from a log that is ahead of its term', () => {
  assert.throws(() => new Cluster(THREE).giveLog(1, [3], { term: 2 }), /hard state of term 2, but an entry of term 3/);
});

test('a commit index that no request awaits can be deferred', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  const { raft } = cluster.member(1);
  cluster.propose(1, 'a');
  const [toSecond] = cluster.outputOf(1).filter(isAppend);
  const [ack] = cluster.responsesTo(toSecond as AppendRequest);
  raft.step(ack as Message);
  assert.equal(raft.takeOutput(true)?.messages.length, 0);
  assert.equal(raft.isCommitHeld, true);
  raft.awaitCommit(3);
  const awaited = raft.takeOutput(true)?.messages.filter(isAppend);
  assert.deepEqual(
    awaited?.map(({ to, commit }) => [to, commit]),
    [[3, 3]],
  );
  cluster.propose(1, 'b');
  const riding = raft.takeOutput(true)?.messages.filter(isAppend);
  assert.deepEqual(
    riding?.map(({ to, entries, commit }) => [to, entries.length, commit]),
    [
      [2, 1, 3],
      [3, 1, 3],
    ],
  );
  assert.equal(raft.isCommitHeld, false);
});

test('the response to a commit-only append is deferred until the next response or tick', () => {
  const cluster = new Cluster(THREE);
  cluster.giveLog(1, [1, 1]);
  const news = appendRequest({ previousIndex: 3, commit: 2 });
  assert.deepEqual(cluster.responsesTo(news), []);
  assert.equal(responseTo(cluster, news)?.index, 3, 'an append with no new commit index is a probe');
  assert.equal(responseTo(cluster, appendRequest({ previousIndex: 3, commit: 3 })), undefined);
  const entries = [entryOf(2, 4)];
  assert.equal(responseTo(cluster, appendRequest({ previousIndex: 3, entries, commit: 3 }))?.index, 4);
  cluster.member(1).raft.tick();
  assert.deepEqual(cluster.outputOf(1), [], 'the later response covers the earlier one');
  assert.equal(responseTo(cluster, appendRequest({ previousIndex: 4, previousTerm: 2, commit: 4 })), undefined);
  cluster.member(1).raft.tick();
  const late = cluster.outputOf(1) as AppendResponse[];
  assert.deepEqual(
    late.map(({ to, index, rejected }) => [to, index, rejected]),
    [[2, 4, false]],
  );
});

test('tick returns whether there is output to process', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  for (const id of [1, 2]) {
    const { raft } = cluster.member(id);
    for (let ticks = 0; ticks < 100; ticks++) {
      const isDue = raft.tick();
      assert.equal(raft.takeOutput() !== null, isDue, `member ${id}, tick ${ticks}`);
    }
  }
});

test('a mismatched AppendRequest is rejected and changes nothing (figure 2, AppendEntries 2)', () => {
  const cluster = new Cluster(THREE);
  cluster.giveLog(1, [1, 1]);
  const refusal = responseTo(cluster, appendRequest({ previousIndex: 3, previousTerm: 2, entries: [entryOf(2, 4)] }));
  assert.deepEqual([refusal?.rejected, refusal?.index, refusal?.hintIndex, refusal?.hintTerm], [true, 3, 3, 1]);
  assert.deepEqual(cluster.termsOf(1), [1, 1]);
});

test('a conflicting tail is replaced, and a matching one is kept (figure 2, AppendEntries 3 and 4)', () => {
  const cluster = new Cluster(THREE);
  cluster.giveLog(1, [1, 1, 1]);
  const equal = responseTo(cluster, appendRequest({ entries: [entryOf(1, 2)] }));
  assert.deepEqual([equal?.rejected, equal?.index], [false, 2]);
  assert.deepEqual(cluster.termsOf(1), [1, 1, 1]);
  responseTo(cluster, appendRequest({ entries: [entryOf(1, 2), entryOf(2, 3)] }));
  assert.deepEqual(cluster.termsOf(1), [1, 2]);
});

test('a follower’s commit index never exceeds the last entry that the message covers (figure 2, AppendEntries 5)', () => {
  const cluster = new Cluster(THREE);
  cluster.giveLog(1, [1, 1, 1]);
  responseTo(cluster, appendRequest({ entries: [entryOf(1, 2)], commit: 4 }));
  assert.equal(cluster.member(1).raft.status().commit, 2);
});

test('an acknowledgement is sent only after the entries are durable', () => {
  const cluster = new Cluster(THREE);
  cluster.member(1).isDiskHeld = true;
  assert.equal(responseTo(cluster, appendRequest({ entries: [entryOf(2, 2)] })), undefined);
  assert.equal(responseTo(cluster, appendRequest({ entries: [entryOf(2, 2)] })), undefined, 'nor for a duplicate');
  cluster.member(1).isDiskHeld = false;
  const responses = cluster.outputOf(1) as AppendResponse[];
  assert.deepEqual(
    responses.map(({ index, rejected }) => [index, rejected]),
    [
      [2, false],
      [2, false],
    ],
  );
});

test('every follower log in figure 7 converges to the leader’s log', () => {
  const leaderLog = [1, 1, 1, 4, 4, 5, 5, 6, 6, 6];
  const followers = {
    a: [1, 1, 1, 4, 4, 5, 5, 6, 6],
    b: [1, 1, 1, 4],
    c: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
    d: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
    e: [1, 1, 1, 4, 4, 4, 4],
    f: [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
  };
  for (const [name, log] of Object.entries(followers)) {
    const cluster = new Cluster(THREE);
    cluster.giveLog(1, leaderLog, { term: 7 });
    cluster.giveLog(2, [], { term: 7 }); // member 2's vote is needed where the follower's log is newer
    cluster.giveLog(3, log, { term: 7 });
    cluster.elect(1);
    cluster.tick(3);
    assert.deepEqual(cluster.termsOf(1), [...leaderLog, 8], name);
    assert.deepEqual(cluster.termsOf(3), [...leaderLog, 8], name);
  }
});

test('repairing a divergent log takes one probe per term, not one per entry (5.3)', () => {
  const table = [
    { leader: [3, 3, 3, 5, 5, 5, 5, 5], follower: [1, 1, 1, 2, 2] },
    { leader: [3, 3, 3, 3, 3, 3, 3, 7], follower: [3, 3, 4, 4, 5, 5, 5, 6] },
  ];
  for (const { leader, follower } of table) {
    const cluster = new Cluster(THREE);
    cluster.giveLog(1, leader, { term: 7 });
    cluster.giveLog(2, leader, { term: 7 });
    cluster.giveLog(3, follower, { term: 7 });
    let refusals = 0;
    cluster.isLost = (message) => {
      if (message.kind === 'AppendResponse' && message.rejected) refusals++;
      return false;
    };
    cluster.elect(1);
    assert.deepEqual(cluster.termsOf(3), [...leader, 8]);
    assert.ok(refusals <= 2, `${refusals} refusals`);
  }
});

test('an entry of an earlier term commits only through an entry of the current term (figure 8)', () => {
  const cluster = new Cluster({ voters: [1, 2, 3, 4, 5] });
  // (c) S1 leads term 4. Its entry of term 2 is on S1, S2 and S3; S5 has an entry of term 3 at that index.
  cluster.giveLog(1, [2], { term: 3 });
  cluster.giveLog(2, [2], { term: 3 });
  cluster.giveLog(3, [], { term: 3 });
  cluster.giveLog(4, [], { term: 3 });
  cluster.giveLog(5, [3], { term: 3 });
  // Only the entry of term 2 reaches S3. The new leader's own entry reaches no member.
  cluster.isLost = (message) =>
    [message.from, message.to].includes(5) || (isAppend(message) && message.entries.some(({ term }) => term === 4));
  cluster.elect(1);
  const { raft } = cluster.member(1);
  cluster.responsesTo(appendRequest({ from: 1, to: 3, term: 4, entries: [entryOf(2, 2)] }));
  for (const from of [2, 3]) {
    cluster.responsesTo({
      kind: 'AppendResponse',
      from,
      to: 1,
      term: 4,
      index: 2,
      rejected: false,
      hintIndex: 0,
      hintTerm: 0,
    });
  }
  assert.deepEqual(
    [raft.role, raft.status().commit, raft.status().peers.filter((peer) => peer.match === 2).length],
    ['Leader', 1, 2],
    'on a majority, and yet not committed',
  );
  // (d) S5 could still be elected by S3 and S4, and overwrite it.
  cluster.crash(1);
  cluster.isolate(2);
  cluster.tick(60);
  assert.equal(cluster.leader()?.id, 5);
  assert.deepEqual(cluster.termsOf(3).slice(0, 1), [3]);
});

test('committing an entry of the current term commits all earlier entries (5.4.2)', () => {
  const cluster = new Cluster(THREE);
  cluster.giveLog(1, [2, 2]);
  cluster.elect(1);
  assert.deepEqual(
    [1, 2, 3].map((id) => cluster.member(id).raft.status().commit),
    [4, 4, 4],
  );
});

test('entries count toward commit only once durable, on followers and on the leader (10.2.1)', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  for (const id of [1, 3]) cluster.member(id).isDiskHeld = true;
  cluster.propose(1, 'x');
  cluster.settle();
  assert.equal(cluster.member(1).raft.status().commit, 2, 'only member 2 has it');
  cluster.member(3).isDiskHeld = false;
  cluster.settle();
  assert.equal(cluster.member(1).raft.status().commit, 3, 'a quorum without the leader’s disk');
  assert.equal(cluster.member(1).state.index, 2, 'the leader applies only locally durable entries');
  cluster.member(1).isDiskHeld = false;
  cluster.settle();
  assert.equal(cluster.member(1).state.index, 3);
});

test('replication is pipelined up to the window size and continues as responses arrive (10.2.2)', () => {
  const cluster = new Cluster({ ...THREE, raft: { maxInflightMessages: 3, maxEntriesBytesPerMessage: 1 } });
  cluster.elect(1);
  for (let i = 0; i < 10; i++) cluster.propose(1, `value ${i}`);
  const sent = cluster.outputOf(1).filter((message) => isAppend(message) && message.to === 2) as AppendRequest[];
  assert.deepEqual(
    sent.map(({ previousIndex, entries }) => [previousIndex, entries.length]),
    [
      [2, 1],
      [3, 1],
      [4, 1],
    ],
  );
  const [ack] = cluster.responsesTo(sent[0] as AppendRequest);
  cluster.member(1).step(ack as Message);
  const more = cluster.outputOf(1).filter((message) => isAppend(message) && message.to === 2) as AppendRequest[];
  assert.deepEqual(
    more.map(({ previousIndex }) => previousIndex),
    [5],
  );
  assert.equal(more[0]?.entries.length, 1);
});

test('lost messages are detected and resent', () => {
  const cluster = new Cluster({ ...THREE, raft: { maxInflightMessages: 2 } });
  cluster.elect(1);
  cluster.isLost = (message) => isAppend(message) && message.to === 3;
  for (let i = 0; i < 6; i++) {
    cluster.propose(1, `value ${i}`);
    cluster.settle();
  }
  cluster.heal();
  cluster.tick(3);
  assert.equal(cluster.member(3).raft.status().commit, 8);
});

test('a peer reported unreachable is probed again once it responds to a heartbeat', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  const { raft } = cluster.member(1);
  raft.reportUnreachable(3);
  assert.equal(raft.status().peers[1]?.state, 'Probe');
  cluster.propose(1, 'x');
  assert.deepEqual(
    cluster.outputOf(1).map((message) => message.to),
    [2],
  );
  cluster.tick();
  assert.equal(raft.status().peers[1]?.state, 'Replicate');
  assert.equal(raft.status().peers[1]?.match, 3);
});

test('a duplicated or reordered AppendRequest is harmless', () => {
  const cluster = new Cluster(THREE);
  const older = appendRequest({ entries: [entryOf(2, 2)], commit: 1 });
  const newer = appendRequest({ entries: [entryOf(2, 2), entryOf(2, 3)], commit: 3 });
  responseTo(cluster, newer);
  const late = responseTo(cluster, older);
  assert.deepEqual([late?.rejected, late?.index], [false, 2]);
  assert.deepEqual(cluster.termsOf(1), [2, 2]);
});

test('a leader rejects proposals above the uncommitted limit, but accepts a single entry of any size', () => {
  const cluster = new Cluster({ ...THREE, raft: { maxUncommittedBytes: 100 } });
  cluster.elect(1);
  cluster.isolate(1);
  assert.equal(cluster.propose(1, 'x'.repeat(500)).accepted, true);
  cluster.settle();
  assert.deepEqual(cluster.propose(1, 'y'), { accepted: false, reason: 'UncommittedLimit' });
  assert.equal(cluster.member(1).raft.status().lastIndex, 3, 'nothing of it was appended');
  cluster.heal();
  cluster.tick(2);
  assert.equal(cluster.propose(1, 'y').accepted, true);
});

test('a leader rejects proposals while its unapplied entries exceed the limit', () => {
  const cluster = new Cluster({ ...THREE, raft: { maxUnappliedBytes: 100 } });
  cluster.elect(1);
  const leader = cluster.member(1);
  leader.isApplyHeld = true;
  assert.equal(cluster.propose(1, 'x'.repeat(500)).accepted, true);
  cluster.settle();
  assert.deepEqual(cluster.propose(1, 'y'), { accepted: false, reason: 'UnappliedLimit' });
  leader.isApplyHeld = false;
  cluster.settle();
  assert.equal(cluster.propose(1, 'y').accepted, true);
});

test('a follower that cannot apply closes the leader’s window, keeps following, and catches up later', () => {
  const cluster = new Cluster({ ...THREE, raft: { maxUnappliedBytes: 100, maxInflightMessages: 4 } });
  const leader = cluster.elect(1);
  const follower = cluster.member(2);
  follower.isApplyHeld = true;
  for (let n = 0; n < 100; n++) {
    cluster.propose(1, `value ${n}`);
    cluster.tick();
  }
  const { lastIndex, term } = leader.raft.status();
  assert.equal(leader.raft.status().commit, lastIndex, 'the others are a quorum');
  assert.ok(follower.raft.status().lastIndex < 20, `it has taken ${follower.raft.status().lastIndex} entries`);
  assert.deepEqual([follower.raft.term, follower.raft.leader], [term, 1]);
  follower.isApplyHeld = false;
  cluster.settle();
  cluster.tick(3);
  assert.equal(follower.state.index, lastIndex);
});

test('a backlogged follower that is needed for quorum slows the cluster but does not stop it', () => {
  const cluster = new Cluster({ voters: [1, 2], raft: { maxUnappliedBytes: 1 } });
  const leader = cluster.elect(1);
  const follower = cluster.member(2);
  for (let n = 0; n < 20; n++) {
    follower.isApplyHeld = true;
    cluster.propose(1, `value ${n}`);
    cluster.tick(2);
    follower.isApplyHeld = false;
    cluster.tick(2);
  }
  const { lastIndex } = leader.raft.status();
  assert.deepEqual([leader.state.index, follower.state.index], [lastIndex, lastIndex]);
});

test('a proposal that cannot be accepted is rejected with a reason', () => {
  const cluster = new Cluster(THREE);
  assert.deepEqual(cluster.propose(1, 'x'), { accepted: false, reason: 'NotLeader' });
  cluster.elect(1);
  assert.deepEqual(cluster.propose(2, 'x'), { accepted: false, reason: 'NotLeader' });
});

test('committed entries are returned in bounded batches', () => {
  const cluster = new Cluster({ voters: [1], raft: { maxCommittedBytesPerOutput: 80 } });
  cluster.elect(1);
  const { raft } = cluster.member(1);
  for (let i = 0; i < 10; i++) cluster.propose(1, `value ${i}`);
  const member = cluster.member(1);
  member.isApplyHeld = true;
  cluster.outputOf(1);
  assert.equal(member.committed.length, 2);
  member.isApplyHeld = false;
  cluster.settle();
  assert.equal(raft.status().applied, 12);
});

test('a new commit index alone is not persisted until the next batch', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.propose(1, 'x');
  cluster.settle();
  assert.equal(cluster.member(1).raft.status().commit, 3);
  const { commit } = cluster.member(1).disk.hardState;
  assert.ok(commit < 3, `commit ${commit} was persisted without other changes`);
  cluster.propose(1, 'y');
  cluster.settle();
  assert.equal(cluster.member(1).disk.hardState.commit, 3);
});

test('a follower that becomes reachable receives missed entries without waiting for a heartbeat', () => {
  const cluster = new Cluster({ voters: [1, 2], raft: { heartbeatTicks: 5, electionTicks: 50 } });
  const { raft } = cluster.elect(1);
  cluster.isolate(2);
  cluster.propose(1, 'x');
  raft.readIndex(1);
  cluster.settle();
  raft.reportUnreachable(2);
  cluster.heal();
  cluster.settle();
  assert.equal(raft.status().commit, 2);
  raft.reportReachable(2);
  cluster.settle();
  assert.equal(raft.status().commit, 3);
  assert.deepEqual(
    cluster.confirmedReads.map(({ requestId }) => requestId),
    [1],
  );
});

test('a probe omits large entries, because resending them on every heartbeat would saturate a slow link', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.isLost = ({ to, kind }) => to === 3 && kind === 'AppendRequest';
  cluster.propose(1, 'x'.repeat(100_000));
  cluster.settle();
  cluster.member(1).raft.reportUnreachable(3);
  const probes: number[] = [];
  cluster.isLost = (message) => {
    if (message.to === 3 && isAppend(message)) probes.push(message.entries.length);
    return message.from === 3 && message.kind === 'AppendResponse';
  };
  cluster.tick(3);
  assert.deepEqual(probes, [0, 0, 0]);
  cluster.heal();
  cluster.tick(2);
  assert.equal(cluster.member(3).state.index, 3);
});

/**
 * Member 2 follows the leader of term 4, whose log is `2,2,4`. From a pre-vote, it has learned that a later leader
 * committed the entries `2,3,3,3`.
 */
function followerAheadOfItsLeader(): Cluster {
  const cluster = new Cluster({ voters: [1, 2, 3, 4, 5, 6, 7] });
  cluster.giveLog(2, [2, 3, 3, 3], { term: 4 });
  const last = { lastIndex: 5, lastTerm: 3, committed: { index: 5, term: 3 } };
  cluster.responsesTo({ kind: 'VoteRequest', from: 7, to: 2, term: 6, isPreVote: true, isTransfer: false, ...last });
  assert.deepEqual([cluster.member(2).raft.term, cluster.member(2).raft.status().commit], [4, 5]);
  return cluster;
}

const DEPOSED = { from: 5, to: 2, term: 4 };

function acknowledgedBy(cluster: Cluster, message: Message): readonly number[] {
  return cluster.responsesTo(message).flatMap((reply) => (reply.kind === 'AppendResponse' ? [reply.index] : []));
}

test('a follower that knows of a later commit acknowledges only what a deposed leader’s append proves', () => {
  const cluster = followerAheadOfItsLeader();
  const probe = {
    kind: 'AppendRequest',
    ...DEPOSED,
    previousIndex: 2,
    previousTerm: 2,
    entries: [],
    commit: 1,
  } as const;
  assert.deepEqual(acknowledgedBy(cluster, probe), [2]);
});

test('a follower does not acknowledge uncommitted entries that it cannot compare, because it truncated its own', () => {
  const cluster = followerAheadOfItsLeader();
  cluster.member(2).checkpoint();
  cluster.member(2).truncatePrefix(5);
  const entries = [entryOf(2, 3), entryOf(4, 4)];
  const append = { kind: 'AppendRequest', ...DEPOSED, previousIndex: 2, previousTerm: 2, entries, commit: 2 } as const;
  assert.deepEqual(acknowledgedBy(cluster, append), [2]);
});

test('a follower that knows of a later commit acknowledges no more than a deposed leader’s snapshot', () => {
  const cluster = followerAheadOfItsLeader();
  const snapshot = { index: 2, term: 2, configuration: cluster.configurationOf(2) };
  assert.deepEqual(acknowledgedBy(cluster, { kind: 'InstallSnapshot', ...DEPOSED, snapshot }), [2]);
});

test('a bare quorum commits although the follower truncated its log beyond the leader’s probe and commit index', () => {
  const cluster = new Cluster({ ...THREE, raft: { maxEntriesBytesPerMessage: 1 } });
  cluster.giveLog(1, [2, 2, 2, 2]);
  cluster.crash(3);
  cluster.isLost = (message) => message.kind === 'AppendResponse' && !message.rejected && message.index > 2;
  const leader = cluster.elect(1).raft;
  leader.reportUnreachable(2);
  // Only member 3, the previous leader, knows that it committed these entries. It is up just long enough to say so.
  const last = { lastIndex: 5, lastTerm: 2, committed: { index: 5, term: 2 } };
  cluster.responsesTo({ kind: 'VoteRequest', from: 3, to: 2, term: 3, isPreVote: true, isTransfer: false, ...last });
  cluster.member(2).checkpoint();
  cluster.member(2).truncatePrefix(5);
  assert.deepEqual([leader.status().commit, cluster.member(2).raft.status().firstIndex], [1, 6]);
  cluster.heal();
  cluster.tick(2);
  assert.equal(leader.status().commit, 6);
});

test('a leader ignores where a follower’s log starts unless it has that entry too', () => {
  const cluster = new Cluster(THREE);
  cluster.giveLog(1, [2, 2]);
  cluster.isLost = (message) => message.kind === 'AppendResponse';
  const leader = cluster.elect(1).raft;
  const acknowledgement = { kind: 'AppendResponse', from: 2, to: 1, term: 3, index: 1, rejected: false } as const;
  cluster.responsesTo({ ...acknowledgement, hintIndex: 4, hintTerm: 2 });
  assert.equal(leader.status().peers.find(({ id }) => id === 2)?.match, 1);
});
