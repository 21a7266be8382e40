/** Linearizable reads without the log (thesis section 6.4), on the leader and on followers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from './testing/cluster.ts';
import type { Heartbeat, HeartbeatResponse, Message } from './types.ts';

const THREE = { voters: [1, 2, 3] };

const isHeartbeat = (message: Message): message is Heartbeat => message.kind === 'Heartbeat';

function responseOf({ from, to, term, readCounter }: Heartbeat): HeartbeatResponse {
  return { kind: 'HeartbeatResponse', from: to, to: from, term, readCounter };
}

const responded = (cluster: Cluster) => cluster.confirmedReads.map(({ requestId, index }) => [requestId, index]);

test('a read returns the commit index once a quorum has confirmed the leader', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.member(1).raft.readIndex(7);
  const [heartbeat] = cluster.outputOf(1).filter(isHeartbeat);
  assert.deepEqual(responded(cluster), []);
  cluster.member(1).step(responseOf(heartbeat as Heartbeat));
  cluster.outputOf(1);
  assert.deepEqual(responded(cluster), [[7, 2]]);
});

test('all reads of one iteration share a confirmation round', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  for (const requestId of [1, 2, 3]) cluster.member(1).raft.readIndex(requestId);
  assert.equal(cluster.outputOf(1).filter(isHeartbeat).length, 2);
});

test('a read that arrives during a round waits for the next round', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  const { raft } = cluster.member(1);
  raft.readIndex(1);
  const [first] = cluster.outputOf(1).filter(isHeartbeat);
  raft.readIndex(2);
  assert.deepEqual(cluster.outputOf(1).filter(isHeartbeat), [], 'they wait for the round in progress');
  cluster.member(1).step(responseOf(first as Heartbeat));
  const [second] = cluster.outputOf(1).filter(isHeartbeat);
  assert.deepEqual(responded(cluster), [[1, 2]]);
  cluster.member(1).step(responseOf(first as Heartbeat));
  cluster.outputOf(1);
  assert.deepEqual(responded(cluster), [[1, 2]], 'a duplicate of an old response confirms nothing');
  cluster.member(1).step(responseOf(second as Heartbeat));
  cluster.outputOf(1);
  assert.deepEqual(responded(cluster), [
    [1, 2],
    [2, 2],
  ]);
});

test('a learner’s response does not confirm a read', () => {
  const cluster = new Cluster({ voters: [1, 2, 3], learners: [4, 5] });
  cluster.elect(1);
  cluster.isLost = ({ from, to }) => [2, 3].includes(from) || [2, 3].includes(to);
  cluster.member(1).raft.readIndex(1);
  cluster.tick(3);
  assert.deepEqual(responded(cluster), []);
  cluster.heal();
  cluster.tick(1);
  assert.deepEqual(responded(cluster), [[1, 2]], 'the next heartbeats carry the same round');
});

test('a single voter confirms reads immediately', () => {
  const cluster = new Cluster({ voters: [1], learners: [2] });
  cluster.elect(1);
  cluster.member(1).raft.readIndex(1);
  assert.deepEqual(cluster.outputOf(1).filter(isHeartbeat), []);
  assert.deepEqual(responded(cluster), [[1, 2]]);
});

test('a read in a joint configuration requires both majorities', () => {
  const cluster = new Cluster({ voters: [1], learners: [2, 3] });
  cluster.elect(1);
  cluster.changeTo(1, { voters: [2, 3], learners: [] });
  cluster.isLost = (message) => message.kind === 'AppendRequest' && message.entries.some((e) => e.data.length === 0);
  cluster.settle();
  assert.deepEqual(cluster.configurationOf(1), { voters: [2, 3], leaving: [1], learners: [] });
  cluster.isolate(1);
  cluster.member(1).raft.readIndex(1);
  cluster.settle();
  assert.deepEqual(responded(cluster), []);
});

test('a follower forwards all reads of one iteration in one request', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.propose(1, 'x');
  cluster.settle();
  for (const requestId of [10, 11]) cluster.member(2).raft.readIndex(requestId);
  const questions = cluster.outputOf(2);
  assert.deepEqual(
    questions.map((message) => message.kind),
    ['ReadIndexRequest'],
  );
  cluster.network = [...questions];
  cluster.settle();
  assert.deepEqual(cluster.confirmedReads, [
    { member: 2, requestId: 10, index: 3 },
    { member: 2, requestId: 11, index: 3 },
  ]);
});

test('a learner serves linearizable reads', () => {
  const cluster = new Cluster({ voters: [1, 2], learners: [3] });
  cluster.elect(1);
  cluster.member(3).raft.readIndex(1);
  cluster.settle();
  assert.deepEqual(cluster.confirmedReads, [{ member: 3, requestId: 1, index: 2 }]);
});

test('reads are reported as dropped when there is no leader or the leader is lost', () => {
  const cluster = new Cluster(THREE);
  cluster.member(2).raft.readIndex(1);
  cluster.settle();
  cluster.elect(1);
  cluster.isLost = (message) => message.kind === 'ReadIndexRequest';
  cluster.member(2).raft.readIndex(2);
  cluster.settle();
  cluster.member(2).raft.forgetLeader(1);
  cluster.settle();
  cluster.isolate(1);
  cluster.member(1).raft.readIndex(3);
  cluster.tick(25);
  assert.deepEqual(cluster.droppedReads, [
    { member: 2, requestId: 1 },
    { member: 2, requestId: 2 },
    { member: 1, requestId: 3 },
  ]);
});

test('a read that is not forwarded yet is also dropped with the leader', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.member(2).raft.readIndex(1);
  cluster.member(2).raft.forgetLeader(1);
  cluster.settle();
  assert.deepEqual(cluster.droppedReads, [{ member: 2, requestId: 1 }]);
});

test('a forwarded read whose request is lost is dropped after ten election timeouts', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  cluster.isLost = (message) => message.kind === 'ReadIndexRequest';
  cluster.member(2).raft.readIndex(1);
  cluster.settle();
  cluster.tick(99);
  assert.deepEqual(cluster.droppedReads, []);
  cluster.tick(1);
  assert.deepEqual(cluster.droppedReads, [{ member: 2, requestId: 1 }]);
});

test('a read does not expose a removal before the remaining members can continue on their own', () => {
  const cluster = new Cluster({ voters: [1, 2, 3, 4] });
  cluster.elect(1);
  cluster.isLost = (message) =>
    (message.to === 3 && message.kind === 'AppendRequest') ||
    (message.to === 2 && 'commit' in message && message.commit >= 3);
  cluster.changeTo(1, { voters: [1, 2, 3], learners: [] });
  cluster.settle();
  assert.deepEqual(cluster.configurationOf(4).voters, [1, 2, 3]);
  cluster.member(4).raft.readIndex(1);
  cluster.settle();
  assert.deepEqual(cluster.confirmedReads, [], 'neither 2 nor 3 knows');
  cluster.heal();
  cluster.tick();
  assert.deepEqual(cluster.confirmedReads, [{ member: 4, requestId: 1, index: 3 }]);
});

/** Starts a read on a follower, and returns its request without delivering it. */
function requestOf(cluster: Cluster, id: number, requestId = 1): Message {
  cluster.member(id).raft.readIndex(requestId);
  return cluster.outputOf(id).find(({ kind }) => kind === 'ReadIndexRequest')!;
}

const isServedAtOnce = (cluster: Cluster, request: Message): boolean =>
  cluster.responsesTo(request).some(({ kind }) => kind === 'ReadIndexResponse');

test('a request needs no round exactly if its sender and the leader are a quorum of both halves', () => {
  const cases: [voters: number[], leaving: number[] | null, learners: number[], isQuorum: boolean][] = [
    [[1, 2], null, [], true],
    [[1, 2, 3], null, [4, 5], true],
    [[1, 2, 3], [1, 2, 4], [], true],
    [[1, 2, 3, 4], null, [], false],
    [[1, 3, 4], null, [2], false],
    [[1, 3, 4], null, [], false],
    [[1, 2, 3], [1, 4, 5], [], false],
    [[1, 4, 5], [1, 2, 3], [], false],
    [[2, 3, 4], [1, 2, 3], [], false],
  ];
  for (const [voters, leaving, learners, isQuorum] of cases) {
    const cluster = new Cluster({ voters: [1, 2, 3, 4, 5] });
    cluster.elect(1).raft.applyConfiguration(2, { voters, leaving, learners });
    assert.equal(isServedAtOnce(cluster, requestOf(cluster, 2)), isQuorum, JSON.stringify({ voters, leaving }));
  }
});

test('a request waits until the leader has committed in its term', () => {
  const cluster = new Cluster(THREE);
  cluster.isLost = ({ kind }) => kind === 'AppendResponse';
  cluster.elect(1);
  assert.equal(isServedAtOnce(cluster, requestOf(cluster, 2)), false);
  cluster.heal();
  cluster.tick(2);
  assert.deepEqual(responded(cluster), [[1, 2]]);
});

test('a request waits while the leader withholds a configuration', () => {
  const cluster = new Cluster({ voters: [1, 2] });
  cluster.elect(1);
  const request = requestOf(cluster, 2);
  cluster.isLost = (message) => 'commit' in message && message.commit >= 3;
  cluster.changeTo(1, { voters: [2], learners: [] });
  cluster.settle();
  assert.equal(cluster.member(1).raft.status().commit, 3);
  assert.equal(isServedAtOnce(cluster, request), false);
});

test('a request of an earlier term is ignored after leadership has moved away and back', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  const request = requestOf(cluster, 2);
  for (const to of [3, 1]) {
    cluster.leader()!.raft.transferLeadership(to);
    cluster.settle();
    assert.equal(cluster.leader()!.id, to);
    assert.equal(isServedAtOnce(cluster, request), false);
  }
});

test('a late or duplicated request confirms its own reads once, and no others', () => {
  const cluster = new Cluster(THREE);
  cluster.elect(1);
  const request = requestOf(cluster, 2, 1);
  cluster.tick(30);
  requestOf(cluster, 2, 2);
  cluster.member(1).raft.readIndex(3);
  cluster.isLost = isHeartbeat;
  cluster.network = [request, request];
  cluster.settle();
  assert.deepEqual(responded(cluster), [[1, 2]]);
});

test('rounds overlap up to the limit, and a response confirms no later round', () => {
  const cluster = new Cluster(THREE);
  const { raft } = cluster.elect(1);
  raft.limitReadRounds(3);
  const heartbeats = [1, 2, 3, 4].map((requestId) => {
    raft.readIndex(requestId);
    return cluster.outputOf(1).find(isHeartbeat);
  });
  assert.equal(heartbeats[3], undefined);
  cluster.responsesTo(responseOf(heartbeats[1]!));
  cluster.isolate(1);
  cluster.tick(25);
  const idsOf = (reads: readonly { requestId: number }[]) => reads.map(({ requestId }) => requestId);
  assert.deepEqual(idsOf(cluster.confirmedReads), [1, 2]);
  assert.deepEqual(idsOf(cluster.droppedReads), [3, 4]);
});
