/** Snapshots for followers that need truncated entries (paper section 7, thesis chapter 5). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, entryOf } from './testing/cluster.ts';
import type { AppendResponse, InstallSnapshot } from './types.ts';

/** Member 3 is unreachable while the others write and truncate their logs. */
function clusterWithLaggard(): Cluster {
  const cluster = new Cluster({ voters: [1, 2, 3] });
  cluster.elect(1);
  cluster.isolate(3);
  for (let i = 0; i < 5; i++) cluster.propose(1, `value ${i}`);
  cluster.tick(25);
  for (const id of [1, 2]) {
    cluster.member(id).checkpoint();
    cluster.member(id).truncatePrefix(5);
  }
  return cluster;
}

test('a follower that is too far behind receives one snapshot, then log entries', () => {
  const cluster = clusterWithLaggard();
  cluster.heal();
  cluster.tick(5);
  assert.deepEqual(cluster.snapshotsNeeded, [{ from: 1, to: 3 }]);
  assert.equal(cluster.member(3).state.digest, cluster.member(1).state.digest);
  cluster.propose(1, 'more');
  cluster.settle();
  assert.equal(cluster.member(3).state.index, 8);
  assert.equal(cluster.member(1).raft.status().peers[1]?.state, 'Replicate');
});

test('no snapshot is requested for an inactive follower', () => {
  const cluster = clusterWithLaggard();
  cluster.tick(50);
  assert.deepEqual(cluster.snapshotsNeeded, []);
});

test('a failed snapshot is requested again after the next heartbeat', () => {
  const cluster = clusterWithLaggard();
  cluster.isLost = (message) => message.kind === 'InstallSnapshot';
  cluster.tick(3);
  assert.ok(cluster.snapshotsNeeded.length > 1);
  cluster.heal();
  cluster.tick(3);
  assert.equal(cluster.member(3).state.index, 7);
});

test('only heartbeats are sent to a follower during a snapshot transfer', () => {
  const cluster = clusterWithLaggard();
  cluster.heal();
  const leader = cluster.member(1);
  leader.raft.tick();
  for (let round = 0; round < 3; round++) {
    const sent = cluster.outputOf(1).filter((message) => message.to === 3 && message.kind !== 'InstallSnapshot');
    for (const message of sent) for (const response of cluster.responsesTo(message)) leader.step(response);
  }
  cluster.outputOf(1);
  assert.equal(leader.raft.status().peers[1]?.state, 'Snapshot');
  cluster.propose(1, 'more');
  leader.raft.tick();
  const sent = cluster.outputOf(1).filter((message) => message.to === 3);
  assert.deepEqual(
    sent.map((message) => message.kind),
    ['Heartbeat'],
  );
});

const CONFIGURATION = { voters: [1, 2, 3], leaving: null, learners: [] };

function install(cluster: Cluster, index: number, term: number, voters = [1, 2, 3]): AppendResponse | undefined {
  const { state } = cluster.member(1);
  const configuration = { ...CONFIGURATION, voters };
  cluster.member(1).staged.set(index, { ...state, index, term, configuration, configurationIndex: 1 });
  const message: InstallSnapshot = {
    kind: 'InstallSnapshot',
    from: 2,
    to: 1,
    term: 9,
    snapshot: { index, term, configuration },
  };
  return cluster
    .responsesTo(message)
    .find((response): response is AppendResponse => response.kind === 'AppendResponse');
}

test('a snapshot behind the commit index is ignored', () => {
  const cluster = new Cluster({ voters: [1, 2, 3] });
  cluster.giveLog(1, [1, 1], { commit: 3 });
  assert.equal(install(cluster, 2, 1)?.index, 2);
  assert.deepEqual(cluster.termsOf(1), [1, 1]);
});

test('a snapshot that matches an entry in the log only advances the commit index', () => {
  const cluster = new Cluster({ voters: [1, 2, 3] });
  cluster.giveLog(1, [1, 1, 1]);
  assert.equal(install(cluster, 3, 1)?.index, 3);
  assert.deepEqual([cluster.termsOf(1), cluster.member(1).raft.status().commit], [[1, 1, 1], 3]);
});

test('a snapshot taken before this member was added is not installed', () => {
  const cluster = new Cluster({ voters: [1, 2, 3] });
  assert.equal(install(cluster, 5, 1, [2, 3])?.index, 1);
  assert.deepEqual(cluster.configurationOf(1), CONFIGURATION);
});

test('a snapshot’s configuration takes effect immediately, but its acknowledgement waits until it is durable', () => {
  const cluster = new Cluster({ voters: [1, 2, 3] });
  cluster.member(1).isDiskHeld = true;
  assert.equal(install(cluster, 5, 2, [1, 2]), undefined);
  assert.deepEqual(cluster.configurationOf(1).voters, [1, 2]);
  assert.equal(cluster.member(1).raft.status().applied, 1);
  const [write] = cluster.member(1).writes;
  assert.deepEqual([write?.snapshot?.index, write?.hardState?.commit, write?.token.snapshotIndex], [5, 5, 5]);
  cluster.member(1).isDiskHeld = false;
  const [response] = cluster.outputOf(1) as AppendResponse[];
  assert.equal(response?.index, 5);
  assert.equal(cluster.member(1).raft.status().applied, 5);
  const { raft } = cluster.member(1);
  raft.step({
    kind: 'AppendRequest',
    from: 2,
    to: 1,
    term: 9,
    previousIndex: 5,
    previousTerm: 2,
    entries: [entryOf(9, 6)],
    commit: 6,
  });
  cluster.outputOf(1);
  assert.equal(cluster.member(1).state.index, 6);
});
