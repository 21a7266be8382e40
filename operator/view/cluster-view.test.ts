/** Tests the view that the rules and the status share. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../api/types.ts';
import { decide } from '../decide/decide.ts';
import {
  clusterId,
  configurationOf,
  ledInstances,
  memberOf,
  peerOf,
  podOf,
  reportedStatusOf,
  settledOf,
  startMs,
  volumeOf,
} from '../observe/testing/healthy.ts';
import type { Observed, ObservedInstance } from '../observe/types.ts';
import { statusOf } from '../status/status-of.ts';
import {
  bootstrapRecordOf,
  endOfData,
  hasQuorumAfterPromotion,
  isEmpty,
  isInSync,
  isMarkedEmpty,
  viewOf,
} from './cluster-view.ts';
import { assertCases, down, noQuorum, podless, viewScene, withVoters } from './testing/scene.ts';

const stopping = { deletionDueMs: startMs + 30_000 };
const reported = (ordinal: number, change: Parameters<typeof reportedStatusOf>[1]): ObservedInstance['report'] => ({
  kind: 'Responded',
  status: reportedStatusOf(ordinal, change),
});

/** Three voters whose leader, db-2, is terminating but still leads. */
function withStoppingLeader(spec: RaftClusterSpecInput = {}, change: Partial<Observed> = {}): Observed {
  const target = { replicas: spec.replicas ?? 3, readReplicas: 0, generation: 1 };
  const instances = ledInstances(
    [0, { report: reported(0, { role: 'Follower', leader: 3 }) }],
    [1, { report: reported(1, { leader: 3 }) }],
    [
      2,
      {
        pod: podOf(2, stopping),
        report: reported(2, { role: 'Leader', leader: 3, peers: [peerOf(1), peerOf(2)], last_index: 9 }),
      },
    ],
  );
  return settledOf(spec, { target }, { instances, configuration: configurationOf(3), ...change });
}

test('a terminating leader is still the leader for the rules and the status, but its Service has no endpoint', () => {
  const observed = withStoppingLeader();
  assert.equal(viewOf(observed).leader?.name, 'db-2');
  const decision = decide(viewOf(observed));
  const status = statusOf(viewOf(observed), decision, observed.cluster.status);
  assert.equal(status.leader, 'db-2');
  assert.equal(status.members?.[2]?.role, 'Leader');
  assert.equal(decision.desired.leaderPod, null);
});

test('a terminating leader transfers leadership before a scale-down removes it', () => {
  const { action } = decide(viewOf(withStoppingLeader({ replicas: 1 })));
  assert.equal(action?.kind, 'TransferLeader');
});

test('a terminating leader still reports the progress of its followers', () => {
  const { instances, configuration } = withStoppingLeader();
  assert.ok(configuration !== null);
  const behind = { ...peerOf(2), state: 'Probe' as const, match: 0 };
  const report = reported(2, { role: 'Leader', leader: 3, peers: [peerOf(1), behind], last_index: 9 });
  const lagging = instances.map((instance) => (instance.name === 'db-2' ? { ...instance, report } : instance));
  const health = viewOf(withStoppingLeader({}, { instances: lagging })).instances.map(({ isHealthy }) => isHealthy);
  assert.deepEqual(health, [true, false, false]);
});

test('an unreachable leader is identified from the reports of the other members', () => {
  const silent = withStoppingLeader().instances.map(
    (instance): ObservedInstance =>
      instance.name === 'db-2' ? { ...instance, report: { kind: 'Unreachable', error: 'no answer' } } : instance,
  );
  const view = viewOf(withStoppingLeader({}, { instances: silent }));
  assert.equal(view.leader?.name, 'db-2');
  assert.deepEqual(
    view.instances.map(({ isHealthy }) => isHealthy),
    [true, true, false],
  );
  // The learner's progress is unknown, so it is not promoted yet.
  const learner = memberOf(1, { role: 'Learner' });
  const members = configurationOf(3).members.map((member) => (member.name === learner.name ? learner : member));
  const configuration = { ...configurationOf(3), members };
  const { action, plan } = decide(viewOf(withStoppingLeader({}, { instances: silent, configuration })));
  assert.equal(action, null);
  assert.match(plan.blockers.join('; '), /db-1 must catch up before promotion/);
});

test('an empty member counts as marked only while a lasting claim has its incarnation', () => {
  const { cluster_id: _, ...status } = reportedStatusOf(2, { state: 'Parked', reason: 'NoData' });
  const isMarked = (volume: ObservedInstance['volume']) => {
    const instances = ledInstances([2, { volume, report: { kind: 'Responded', status } }]);
    return isMarkedEmpty(viewOf(settledOf({}, {}, { instances })).instances[2]!);
  };
  assert.equal(isMarked(volumeOf(2)), true);
  assert.equal(isMarked(volumeOf(2, { incarnation: 'another' })), false);
  assert.equal(isMarked(volumeOf(2, { isTerminating: true })), false);
  assert.equal(isMarked(null), false, 'the cache may have the pod before its claim');
});

test('the leader is the one that a member with the latest term follows', () => {
  assertCases(
    (view) => view.leader?.name,
    {},
    {
      'all agree': ['db-0'],
      'a later term has a leader': ['db-1', { report: { term: 4, leader: 2 } }],
      'an earlier term had another leader': ['db-0', { report: { term: 2, leader: 2 } }],
      'a candidate has a later term': ['db-0', { report: { term: 4, leader: 0 } }],
      'a joining member has a later term': ['db-0', { report: { state: 'Joining', term: 4, leader: 2 } }],
      'only the members list the IDs': ['db-0', noQuorum, { leader: { members: configurationOf(3).members } }],
      'no member responds': [undefined, { leader: null, otherReport: null, report: null }],
    },
  );
});

test('a member is healthy only if it has its data, follows the leader and keeps up', () => {
  const slowHeartbeat = {
    spec: { config: { heartbeatIntervalMilliseconds: 2000, electionTimeoutMilliseconds: 20_000 } },
  };
  assertCases(
    (_, { isHealthy }) => isHealthy,
    {},
    {
      '1,000 entries behind': [true, { leader: { last_index: 1009 } }],
      '1,001 entries behind': [false, { leader: { last_index: 1010 } }],
      'silent for 5 s': [true, { peer: { last_contact_ms: 5000 } }],
      'silent for longer': [false, { peer: { last_contact_ms: 5001 } }],
      'silent for five slow heartbeats': [true, slowHeartbeat, { peer: { last_contact_ms: 10_000 } }],
      'silent for more slow heartbeats': [false, slowHeartbeat, { peer: { last_contact_ms: 10_001 } }],
      'never contacted': [false, { peer: { last_contact_ms: null } }],
      'being probed': [false, { peer: { state: 'Probe' } }],
      'unknown to the leader': [false, { leader: { peers: [peerOf(2)] } }],
      'without a leader': [false, { report: { leader: 0 } }],
      'still joining': [false, { report: { state: 'Joining' } }],
      'with other data': [false, { report: { incarnation: 'another' } }],
      'with a deleted directory': [false, { report: { data_directory_deleted: true } }],
      'with differing data': [
        false,
        { observed: { comparison: { kind: 'Differs', members: ['db-2'], isDecided: true } } },
      ],
    },
  );
});

test('only the leader can confirm that a member is in sync', () => {
  assertCases(
    isInSync,
    {},
    {
      'caught up': [true],
      'being probed': [false, { peer: { state: 'Probe' } }],
      'the leader is silent': [false, { leader: null }],
      'the leader has stepped down': [false, { leader: { role: 'Follower' } }],
      'not in the configuration': [false, withVoters(0, 1)],
      'still joining': [false, { report: { state: 'Joining' } }],
      'not responding': [false, down],
    },
  );
});

test("the incarnation comes from the member's report, or else from a claim that stays", () => {
  assertCases(
    (_, { incarnation }) => incarnation,
    { volume: { incarnation: 'annotated' } },
    {
      reported: ['i2'],
      'none reported': ['annotated', { report: { state: 'Parked', reason: 'Damaged', incarnation: '' } }],
      'the pod is terminating': ['annotated', { pod: stopping }],
      'the claim is terminating': [null, down, { volume: { isTerminating: true } }],
      'the claim is missing': [null, down, { volume: null }],
    },
  );
});

test('a member is empty only if it has a data directory that belongs to no cluster', () => {
  const { cluster_id: _, ...empty } = reportedStatusOf(2, { state: 'Parked', reason: 'NoData' });
  const isEmptyWith = (change: Parameters<typeof reportedStatusOf>[1]) =>
    isEmpty(viewScene({ instance: { report: { kind: 'Responded', status: { ...empty, ...change } } } })[1]);
  assert.equal(isEmptyWith({}), true);
  for (const change of [{ cluster_id: clusterId }, { incarnation: '' }, { reason: 'Starting' }] as const)
    assert.equal(isEmptyWith(change), false, JSON.stringify(change));
});

test('a pod is outdated by a new template, a restart request, or the end of required authentication', () => {
  const withoutSet = { observed: { sets: { Voters: null, Readers: null } } };
  assertCases(
    (_, { isOutdated }) => isOutdated,
    {},
    {
      'another template': [true, { pod: { templateHash: 'before' } }],
      'already terminating': [false, { pod: { templateHash: 'before', ...stopping } }],
      'a restart is requested': [true, { set: { restartedAt: 'noon' } }],
      'the restart is done': [false, { set: { restartedAt: 'noon' }, pod: { restartedAt: 'noon' } }],
      'the request is removed': [false, { pod: { restartedAt: 'noon' } }],
      'authentication is no longer required': [true, { pod: { requiresAuth: true } }],
      'authentication is newly required': [false, { set: { requiresAuth: true } }],
      'authentication stays required': [false, { pod: { requiresAuth: true }, set: { requiresAuth: true } }],
      'the StatefulSet is missing': [false, { pod: { requiresAuth: true } }, withoutSet],
    },
  );
});

test("an ordinal may hold data if it has a pod, or a volume that is neither given up nor another application's", () => {
  assertCases((view) => endOfData(view, 'Voters'), podless, {
    'only a volume': [3],
    'only a pod': [3, { pod: {}, volume: null }],
    neither: [2, { volume: null }],
    released: [2, { volume: { isReleased: true } }],
    terminating: [2, { volume: { isTerminating: true } }],
    foreign: [2, { volume: { otherApplication: 'etcd', incarnation: null } }],
    imported: [3, { volume: { otherApplication: 'etcd' } }],
    'not annotated': [3, { volume: { incarnation: null, clusterId: null } }],
  });
});

test('a member without a pod or a volume has an instance, unless its name is not that of a pod', () => {
  const members = [...configurationOf(4).members, memberOf(4, { name: 'external' })];
  const [{ instances }] = viewScene({ observed: { configuration: { ...configurationOf(0), members } } });
  const { name, peer_address: peerAddress } = memberOf(3);
  assert.equal(instances.length, 4);
  assert.partialDeepStrictEqual(instances[3], {
    set: 'Voters',
    ordinal: 3,
    name,
    peerAddress,
    isMember: false,
    isOpening: false,
    isWanted: false,
  });
});

test("the bootstrap record comes from the status, or else from a member of the status's cluster", () => {
  const own = { cluster_id: clusterId, founders: [memberOf(0)] };
  const recorded = { ...own, founders: [memberOf(1)] };
  assertCases(
    bootstrapRecordOf,
    { leader: null, otherReport: { founding: { ...own, cluster_id: 'bb' } } },
    {
      "only another cluster's": [undefined],
      reported: [own, { report: { founding: own } }],
      recorded: [recorded, { report: { founding: own }, status: { founding: recorded } }],
    },
  );
});

test('a promotion counts the learner toward the larger quorum', () => {
  assertCases(hasQuorumAfterPromotion, down, {
    'two of three voters are healthy': [true],
    'one of three is healthy': [false, { otherReport: null }],
    'one of two is healthy': [true, withVoters(0, 2)],
  });
});
