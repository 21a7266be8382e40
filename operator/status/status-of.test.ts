import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ParkedReason } from '../../client/api/status.ts';
import { raftClusterStatus } from '../api/status.ts';
import type { Condition, ConditionType, RaftClusterStatus } from '../api/types.ts';
import { decide } from '../decide/decide.ts';
import { classifyUnschedulable } from '../observe/pods/pod-causes.ts';
import {
  clusterId,
  clusterOf,
  configurationOf,
  decisionOf,
  image,
  instanceOf,
  ledInstances,
  memberOf,
  observedOf,
  peerOf,
  podOf,
  reportedStatusOf,
  settledOf,
  startMs,
  volumeOf,
  votersSet,
} from '../observe/testing/healthy.ts';
import type { Observed, ObservedInstance, VolumeView } from '../observe/types.ts';
import type { Decision } from '../plan/decision.ts';
import { viewOf } from '../view/cluster-view.ts';
import { statusOf } from './status-of.ts';

const formed: RaftClusterStatus = clusterOf().status;
const later = (seconds: number): number => startMs + seconds * 1000;

function conditionIn({ conditions = [] }: RaftClusterStatus, type: ConditionType): Condition {
  return conditions.find((condition) => condition.type === type)!;
}

/** The status for a changed observation, 10 s after one of a healthy cluster. */
function statusAfterHealth(change: Partial<Observed>, decision: Decision = decisionOf()): RaftClusterStatus {
  const before = statusOf(viewOf(observedOf()), decisionOf(), formed);
  return statusOf(viewOf(observedOf({ nowMs: later(10), ...change })), decision, before);
}

function instancesWith(...changes: readonly [number, Partial<ObservedInstance>][]): ObservedInstance[] {
  return [0, 1, 2].map((ordinal) => instanceOf(ordinal, changes.find(([changed]) => changed === ordinal)?.[1]));
}

const gone: Partial<ObservedInstance> = { pod: null, report: null };
const unreachable: Partial<ObservedInstance> = { report: { kind: 'Unreachable', error: 'no answer' } };

test('members are outdated as soon as a new image is recorded', () => {
  const status = statusOf(viewOf(observedOf()), decisionOf(), { ...formed, image: 'quorate:1.1.0' });
  assert.equal(conditionIn(status, 'MembersUpToDate').status, 'False');
  assert.equal(conditionIn(status, 'Ready').status, 'False');
});

test('an image becomes the last good image only when all members are healthy with it', () => {
  const cluster = clusterOf({}, { image: 'next', lastGoodImage: 'before' });
  const good = (change: Partial<Observed>, previous = cluster.status) =>
    statusOf(viewOf(observedOf({ cluster, instances: ledInstances(), ...change })), decisionOf(), previous)
      .lastGoodImage;
  const withLast = (change: Partial<ObservedInstance>) => ({
    instances: ledInstances().with(2, instanceOf(2, change)),
  });
  assert.equal(good({}), 'next');
  assert.equal(good({}, { ...cluster.status, image: 'written down in this pass' }), 'next');
  assert.equal(good(withLast({ pod: podOf(2, { templateHash: 'before' }) })), 'before');
  assert.equal(good(withLast({ pod: podOf(2, { isReady: false }) })), 'before');
  assert.equal(good(withLast(gone)), 'before');
  assert.equal(good({ instances: [], configuration: null }), 'before');
});

test('a healthy cluster has the expected status', () => {
  const status = statusOf(viewOf(observedOf()), decisionOf(), formed);
  const { conditions, plan, members = [], ...rest } = status;
  assert.deepEqual(rest, {
    hasFormed: true,
    clusterID: clusterId,
    image: 'quorate:1.0.0',
    lastGoodImage: 'quorate:1.0.0',
    observedGeneration: 1,
    replicas: 3,
    readyReplicas: 3,
    selector: 'quorate.dev/cluster=db,quorate.dev/set=voters',
    voters: '3/3',
    learners: 0,
    leader: 'db-0',
    currentVersion: '1.0.0',
    volumeSize: '1Gi',
    requestedSize: '1Gi',
  });
  assert.deepEqual(members[1], {
    name: 'db-1',
    role: 'Follower',
    ready: true,
    memberID: '2',
    incarnation: 'i1',
    version: '1.0.0',
    node: 'node-1',
    zone: 'zone-1',
  });
  assert.equal(plan?.action, 'Steady');
  assert.deepEqual(
    conditions?.map(({ type, status: holds, reason }) => `${type}=${holds} ${reason}`),
    [
      'Ready=True Healthy',
      'Available=True QuorumServes',
      'Progressing=True Complete',
      'Degraded=False AsExpected',
      'MembersUpToDate=True UpToDate',
      'StorageReady=True Bound',
      'DrainBlocked=False NotBlocked',
      'ClusterIDConsistent=True Consistent',
      'DataConsistent=True Consistent',
      'DisruptionBudget=True QuorumKept',
      'SurvivesNodeLoss=True VotersApart',
      'EvenVoters=False OddVoters',
      'AccessRestricted=True SameNamespace',
      'Paused=False Active',
      'Stalled=False NotStalled',
    ],
  );
  assert.ok(conditions?.every(({ observedGeneration }) => observedGeneration === 1));
});

test('the same observation yields an identical status later', () => {
  const first = statusOf(viewOf(observedOf()), decisionOf(), formed);
  const busy = [0, 1, 2].map((ordinal) =>
    instanceOf(ordinal, {
      report: {
        kind: 'Responded',
        status: reportedStatusOf(ordinal, {
          commit: 999,
          applied: 998,
          revision: 77,
          uptime_seconds: 5000,
          db_size_bytes: 1,
        }),
      },
    }),
  );
  const second = statusOf(viewOf(observedOf({ nowMs: later(3600), instances: busy })), decisionOf(), first);
  assert.deepEqual(second, first);
});

test('the status conforms to its schema', () => {
  for (const change of [{}, { instances: instancesWith([1, gone]) }, { configuration: null, instances: [] }] as const) {
    const status = statusAfterHealth(change);
    assert.deepEqual(raftClusterStatus.parse(status), status);
  }
});

test('recorded intents are preserved', () => {
  const intentions: RaftClusterStatus = {
    ...formed,
    target: { replicas: 5, readReplicas: 0, generation: 1 },
    hibernation: { replicas: 3, readReplicas: 0 },
    replacing: { name: 'db-1', memberID: '2', incarnation: 'i1', since: '2026-01-02T03:00:00.000Z' },
    replacements: [{ name: 'db-2', at: '2026-01-02T03:00:00.000Z' }],
    founding: { cluster_id: clusterId, founders: [{ id: 1, name: 'db-0', peer_address: 'a:1', incarnation: 'i0' }] },
    certificates: [{ name: 'db-peer-tls', notAfter: '2027-01-02T03:00:00.000Z' }],
  };
  assert.partialDeepStrictEqual(statusOf(viewOf(observedOf()), decisionOf(), intentions), intentions);
});

test('lastTransitionTime changes only with the status of a condition', () => {
  const first = statusOf(viewOf(observedOf()), decisionOf(), formed);
  const down = statusOf(
    viewOf(observedOf({ nowMs: later(10), instances: instancesWith([1, gone]) })),
    decisionOf(),
    first,
  );
  const [ready, available] = [conditionIn(down, 'Ready'), conditionIn(down, 'Available')];
  assert.equal(ready.status, 'False');
  assert.equal(ready.lastTransitionTime, '2026-01-02T03:04:15.000Z');
  assert.equal(available.lastTransitionTime, '2026-01-02T03:04:05.000Z');
});

test('a member without a pod is lost from the time that this is first observed', () => {
  const lost = statusAfterHealth({ instances: instancesWith([1, gone]) });
  assert.partialDeepStrictEqual(lost.members?.[1], {
    name: 'db-1',
    ready: false,
    reason: 'PodMissing',
    lostSince: '2026-01-02T03:04:15.000Z',
  });
  assert.equal(lost.voters, '2/3');
  const still = statusOf(
    viewOf(observedOf({ nowMs: later(70), instances: instancesWith([1, gone]) })),
    decisionOf(),
    lost,
  );
  assert.equal(still.members?.[1]?.lostSince, '2026-01-02T03:04:15.000Z');
  const back = statusOf(viewOf(observedOf({ nowMs: later(80) })), decisionOf(), still);
  assert.equal(back.members?.[1]?.lostSince, undefined);
});

test('a member with an empty volume is lost although its pod runs', () => {
  const parked = reportedStatusOf(2, { state: 'Parked', reason: 'NoData', incarnation: 'another' });
  const status = statusAfterHealth({
    instances: instancesWith([2, { report: { kind: 'Responded', status: parked } }]),
  });
  assert.equal(status.members?.[2]?.lostSince, '2026-01-02T03:04:15.000Z');
});

test('a pod that is not ready yet but votes is not lost', () => {
  const status = statusAfterHealth({ instances: instancesWith([2, { pod: podOf(2, { isReady: false }) }]) });
  assert.equal(status.members?.[2]?.lostSince, undefined);
  assert.equal(status.members?.[2]?.reason, 'NotReady');
});

test('no member is lost in a hibernated cluster', () => {
  const status = statusAfterHealth({
    cluster: clusterOf({ replicas: 0 }),
    configuration: null,
    instances: instancesWith([0, gone], [1, gone], [2, gone]),
  });
  assert.ok(status.members?.every(({ lostSince }) => lostSince === undefined));
  assert.equal(conditionIn(status, 'Ready').reason, 'Hibernating');
  assert.equal(conditionIn(status, 'Degraded').status, 'False');
  assert.equal(status.replicas, 0);
  assert.equal(status.voters, '0/0');
});

test('a resuming cluster is not reported as broken', () => {
  const instances = instancesWith([0, unreachable], [1, gone], [2, gone]);
  const status = statusOf(viewOf(observedOf({ configuration: null, instances })), decisionOf({ action: 'Wait' }), {
    ...formed,
    hibernation: { replicas: 3, readReplicas: 0 },
  });
  assert.equal(conditionIn(status, 'Ready').reason, 'Waking');
  assert.equal(conditionIn(status, 'Degraded').status, 'False');
});

test('a short absence is not Degraded, a long one is', () => {
  const lost = statusAfterHealth({ instances: instancesWith([1, gone]) });
  assert.equal(conditionIn(lost, 'Degraded').status, 'False');
  const still = statusOf(
    viewOf(observedOf({ nowMs: later(80), instances: instancesWith([1, gone]) })),
    decisionOf(),
    lost,
  );
  assert.deepEqual(conditionIn(still, 'Degraded').message, 'db-1 (PodMissing) is not participating.');
});

test('a permanent failure is Degraded immediately', () => {
  for (const reason of ['CrashLoopBackOff', 'ImagePullBackOff']) {
    const pod = podOf(1, { isReady: false, waitingReason: reason });
    const status = statusAfterHealth({ instances: instancesWith([1, { pod, ...unreachable }]) });
    assert.equal(conditionIn(status, 'Degraded').message, `db-1 (${reason}) is not participating.`);
  }
});

test('without quorum the cluster is not Available, and the unavailable members are named', () => {
  const instances = instancesWith([1, gone], [2, gone]);
  const status = statusAfterHealth({ configuration: null, configurationError: 'no quorum', instances });
  assert.equal(conditionIn(status, 'Available').reason, 'NoQuorum');
  assert.equal(
    conditionIn(status, 'Available').message,
    'Quorum requires 2 of 3 voters, but db-1 and db-2 are not ready.',
  );
  assert.equal(conditionIn(status, 'Ready').reason, 'NoQuorum');
  assert.equal(conditionIn(status, 'Degraded').status, 'True');
  assert.equal(status.members?.[1]?.role, 'Follower');
});

test('without a configuration, a voter that lost its data still counts as a voter unless it was removed', () => {
  const parked = (ordinal: number, reason: ParkedReason): Partial<ObservedInstance> => ({
    report: { kind: 'Responded', status: reportedStatusOf(ordinal, { state: 'Parked', reason }) },
  });
  const instances = instancesWith([0, parked(0, 'NoData')], [1, parked(1, 'Damaged')], [2, parked(2, 'Removed')]);
  const { members } = statusAfterHealth({ configuration: null, configurationError: 'no quorum', instances });
  assert.deepEqual(
    members?.map(({ role }) => role),
    ['Follower', 'Follower', 'None'],
  );
});

test('ready members that the operator cannot reach are not reported as down', () => {
  const instances = instancesWith([0, unreachable], [1, unreachable], [2, unreachable]);
  const status = statusAfterHealth({ configuration: null, configurationError: 'timeout', instances });
  assert.equal(conditionIn(status, 'Available').status, 'Unknown');
});

test('a permanent quorum loss names the survivors and the field to set', () => {
  const status = statusOf(
    viewOf(observedOf({ configuration: null, instances: instancesWith([1, gone], [2, gone]) })),
    decisionOf({ action: 'Wait' }),
    {
      ...formed,
      quorumRecovery: { nonce: 'n-1', survivors: ['db-0'], lost: ['db-1', 'db-2'], step: 'Offered', since: 's' },
    },
  );
  const { message } = conditionIn(status, 'Degraded');
  assert.match(message, /db-0/);
  assert.match(message, /acknowledge to n-1/);
  assert.equal(conditionIn(status, 'Ready').reason, 'QuorumLost');
});

test('an unchanged plan exceeds the progress deadline, which a spec change resets', () => {
  const stuck = decisionOf({ action: 'Wait', reason: 'db-1 waits', blockers: ['db-1 waits', 'db-2 is away'] });
  const first = statusAfterHealth({}, stuck);
  const soon = statusOf(viewOf(observedOf({ nowMs: later(500) })), stuck, first);
  assert.equal(conditionIn(soon, 'Progressing').status, 'True');
  const late = statusOf(viewOf(observedOf({ nowMs: later(611) })), stuck, soon);
  assert.equal(conditionIn(late, 'Progressing').reason, 'DeadlineExceeded');
  assert.match(conditionIn(late, 'Progressing').message, /600 seconds: db-1 waits: db-2 is away\.$/);
  assert.equal(conditionIn(late, 'Ready').reason, 'DeadlineExceeded');
  const cluster = clusterOf();
  const edited = { ...cluster, metadata: { ...cluster.metadata, generation: 2 } };
  const again = statusOf(viewOf(observedOf({ nowMs: later(612), cluster: edited })), stuck, late);
  assert.equal(conditionIn(again, 'Progressing').status, 'True');
  assert.equal(again.plan?.since, '2026-01-02T03:14:17.000Z');
});

test('a hibernated cluster is never stuck', () => {
  const cluster = clusterOf({ replicas: 0 }, { hibernation: { replicas: 3, readReplicas: 0 } });
  const asleep = { cluster, configuration: null, instances: instancesWith([0, gone], [1, gone], [2, gone]) };
  const plan = decisionOf({
    action: 'Wait',
    reason: 'spec.replicas is 0: the pods are stopped, and the volumes are retained',
  });
  const first = statusOf(viewOf(observedOf(asleep)), plan, cluster.status);
  const late = statusOf(viewOf(observedOf({ ...asleep, nowMs: later(700) })), plan, first);
  assert.equal(conditionIn(late, 'Progressing').reason, 'Hibernating');
  assert.equal(conditionIn(late, 'Degraded').status, 'False');
  // A pod that does not stop makes it stuck.
  const stopping = { ...asleep, instances: instancesWith([0, gone], [1, gone]) };
  const before = statusOf(viewOf(observedOf(stopping)), plan, cluster.status);
  const stuck = statusOf(viewOf(observedOf({ ...stopping, nowMs: later(700) })), plan, before);
  assert.equal(conditionIn(stuck, 'Progressing').reason, 'DeadlineExceeded');
});

test('a cluster that waits only for its turn or for manual restarts is not stuck', () => {
  const turn = "waiting for a/b to be healthy with the operator's image";
  const left = 'spec.updateStrategy.type is Manual, so update db-0 yourself';
  const manual = clusterOf({ updateStrategy: { type: 'Manual' } });
  const outdated = instancesWith([0, { pod: podOf(0, { templateHash: 'before' }) }]);
  for (const [blocker, change] of [
    [turn, { rollingElsewhere: 'a/b', operatorImage: 'quorate:1.1.0' }],
    [left, { cluster: manual, instances: outdated }],
  ] as const) {
    const since = (blockers: string[], seconds: number, before: RaftClusterStatus = formed) =>
      statusOf(
        viewOf(observedOf({ ...change, nowMs: later(seconds) })),
        decisionOf({ action: 'Wait', reason: blockers[0]!, blockers }, {}, [turn, left]),
        before,
      );
    const late = since([blocker], 700, since([blocker], 0));
    assert.equal(conditionIn(late, 'Progressing').reason, 'Waiting', blocker);
    assert.equal(conditionIn(late, 'Degraded').status, 'False', blocker);
    const more = [blocker, 'volume data-db-0 cannot grow'];
    const stuck = since(more, 700, since(more, 0));
    assert.equal(conditionIn(stuck, 'Progressing').reason, 'DeadlineExceeded', blocker);
  }
});

test('a cluster that waits for both its turn and manual restarts is not stuck', () => {
  const [first, ...others] = ledInstances();
  const instances = [{ ...first!, pod: { ...first!.pod!, templateHash: 'before' } }, ...others];
  const change = { instances, rollingElsewhere: 'a/b', operatorImage: 'quorate:1.1.0' };
  const observed = settledOf({ updateStrategy: { type: 'Manual' } }, formed, change);
  let status = observed.cluster.status;
  for (const seconds of [0, 700]) {
    const view = viewOf({ ...observed, nowMs: later(seconds), cluster: { ...observed.cluster, status } });
    status = statusOf(view, decide(view), status);
  }
  assert.equal(status.plan?.blockers.length, 2);
  assert.equal(conditionIn(status, 'Progressing').reason, 'Waiting');
});

test('a cluster is not Ready while the API server rejects an access restriction', () => {
  const readyReason = (spec: object, kind: string, name: string, task: 'create' | 'change' | 'delete') => {
    const refused = [{ kind, name, task, errorMessage: 'no', advice: 'Allow it.' }];
    return conditionIn(statusAfterHealth({ cluster: clusterOf(spec), refused }), 'Ready').reason;
  };
  const ranges = { services: { client: { type: 'LoadBalancer', loadBalancerSourceRanges: ['192.0.2.7'] } } };
  assert.equal(readyReason(ranges, 'Service', 'db', 'change'), 'RestrictionRefused');
  assert.equal(
    readyReason({ networkPolicy: { clientsFrom: [] } }, 'NetworkPolicy', 'db', 'create'),
    'RestrictionRefused',
  );
  assert.equal(readyReason(ranges, 'Service', 'db-leader', 'change'), 'Healthy');
  assert.equal(readyReason({}, 'Service', 'db', 'change'), 'Healthy');
  assert.equal(readyReason({}, 'NetworkPolicy', 'db-default-access', 'create'), 'RestrictionRefused');
  assert.equal(readyReason({}, 'NetworkPolicy', 'db', 'delete'), 'Healthy');
});

test('any other refused object never makes a cluster with up-to-date members unready', () => {
  const refused = [
    { kind: 'PodMonitor', name: 'db', task: 'create', errorMessage: 'no', advice: 'Allow it.' },
  ] as const;
  const text = 'could not create PodMonitor db: no';
  const after = (seconds: number, change: Partial<Observed>, blockers: string[], reason = blockers[0]!) => {
    const decision = decisionOf({ action: 'Wait', reason, blockers });
    const before = statusOf(viewOf(observedOf({ refused, ...change })), decision, formed);
    return statusOf(viewOf(observedOf({ refused, ...change, nowMs: later(seconds) })), decision, before);
  };
  const late = after(700, {}, [text]);
  assert.equal(conditionIn(late, 'Progressing').reason, 'Waiting');
  assert.equal(conditionIn(late, 'Degraded').reason, 'WriteRefused');
  assert.equal(conditionIn(late, 'Ready').status, 'True');
  const outdated = instancesWith([0, { pod: podOf(0, { templateHash: 'before' }) }]);
  for (const stuck of [
    after(700, {}, [text, 'volume data-db-0 cannot grow']),
    after(700, {}, [text], 'a linearizable read failed: nobody answers'),
    after(700, { instances: outdated }, [text]),
  ]) {
    assert.equal(conditionIn(stuck, 'Progressing').reason, 'DeadlineExceeded');
  }
});

test('an unchanged plan keeps its timestamp', () => {
  const plan = decisionOf({ action: 'AddLearner', subject: 'db-3', reason: 'four are wanted' });
  const first = statusAfterHealth({}, plan);
  const second = statusOf(viewOf(observedOf({ nowMs: later(20) })), plan, first);
  assert.equal(second.plan?.since, first.plan?.since);
  const other = statusOf(
    viewOf(observedOf({ nowMs: later(30) })),
    decisionOf({ action: 'Join', subject: 'db-3' }),
    second,
  );
  assert.equal(other.plan?.since, '2026-01-02T03:04:35.000Z');
});

test('outdated pods are named, along with who must restart them', () => {
  const instances = instancesWith(
    [0, { pod: podOf(0, { templateHash: 'old' }) }],
    [2, { pod: podOf(2, { templateHash: 'old' }) }],
  );
  const rolling = statusAfterHealth({ instances });
  assert.equal(conditionIn(rolling, 'MembersUpToDate').message, 'db-0 and db-2 still run an outdated pod template.');
  assert.equal(conditionIn(rolling, 'Ready').reason, 'RollingOut');
  const manual = statusAfterHealth({ instances, cluster: clusterOf({ updateStrategy: { type: 'Manual' } }) });
  assert.equal(conditionIn(manual, 'Ready').reason, 'RestartPending');
});

test("a cluster that waits for another cluster's upgrade is ready and reports the wait", () => {
  const status = statusAfterHealth({ operatorImage: 'quorate:2', rollingElsewhere: 'apps/other' });
  assert.match(conditionIn(status, 'MembersUpToDate').message, /until apps\/other is healthy with/);
  assert.equal(conditionIn(status, 'Ready').status, 'True');
});

test('a cluster that waits for a maintenance window is ready, is not stuck, and reports when it opens', () => {
  const why = "the upgrade to the operator's image quorate:2 is waiting for a maintenance window";
  for (const [start, reason, end] of [
    ['0 2 * * 6', 'WaitsForWindow', ', which opens at 2026-01-03T02:00:00.000Z'],
    ['0 0 31 2 *', 'NoWindowOpens', ', but no window ever opens: 0 0 31 2 * (UTC) never matches a date'],
  ] as const) {
    const cluster = clusterOf({ maintenance: { windows: [{ start, durationMinutes: 60 }] } });
    const decision = decisionOf({ action: 'Wait', reason: why + end, blockers: [why + end] }, {}, [why + end]);
    const waiting = { cluster, operatorImage: 'quorate:2' };
    const first = statusOf(viewOf(observedOf(waiting)), decision, formed);
    const late = statusOf(viewOf(observedOf({ ...waiting, nowMs: later(7000) })), decision, first);
    assert.deepEqual(late, first, 'nothing is written while nothing changes');
    const upToDate = conditionIn(late, 'MembersUpToDate');
    assert.deepEqual([upToDate.reason, upToDate.message], [reason, `The members run ${image}: ${why}${end}.`]);
    assert.equal(conditionIn(late, 'Ready').status, 'True');
    assert.equal(conditionIn(late, 'Progressing').reason, 'Waiting');
  }
});

test('pending, undersized, unexpandable, lost and full volumes are reported', () => {
  const cases: readonly [string, Partial<ObservedInstance>, object][] = [
    ['VolumeTerminating', { volume: volumeOf(1, { isTerminating: true }) }, {}],
    ['VolumePending', { volume: volumeOf(1, { phase: 'Pending' }) }, {}],
    ['Growing', {}, { storage: { size: '2Gi' } }],
    ['CannotGrow', { volume: volumeOf(1, { canExpand: false }) }, { storage: { size: '2Gi' } }],
    ['VolumeLost', { volume: volumeOf(1, { phase: 'Lost' }) }, {}],
    ['NoSpace', { report: { kind: 'Responded', status: reportedStatusOf(1, { no_space: true }) } }, {}],
  ];
  for (const [reason, instance, spec] of cases) {
    const status = statusAfterHealth({ cluster: clusterOf(spec), instances: instancesWith([1, instance]) });
    assert.equal(conditionIn(status, 'StorageReady').reason, reason);
    assert.equal(conditionIn(status, 'Ready').status, 'False');
  }
});

test("the user is not advised to lower the size if a new member's volume cannot match the others", () => {
  const large = { requestedBytes: 100 * 2 ** 30, capacityBytes: 100 * 2 ** 30 };
  const unmarked = { incarnation: null, clusterId: null, memberId: null };
  const failed = volumeOf(1, { ...large, ...unmarked, capacityBytes: 10 * 2 ** 30, hasGrowthFailed: true });
  const status = statusAfterHealth({
    cluster: clusterOf({ replicas: 2, storage: { size: '10Gi' } }),
    configuration: configurationOf(1),
    instances: [instanceOf(0, { volume: volumeOf(0, large) }), instanceOf(1, { volume: failed, report: null })],
  });
  assert.equal(
    conditionIn(status, 'StorageReady').message,
    "The storage cannot expand data-db-1 to 100Gi, the size of the members' volumes, and db-1 cannot join with less: free up storage capacity, or raise the quota.",
  );
});

test('an expansion that failed for some volumes can be reverted to a size above their capacity', () => {
  const grown = volumeOf(0, { requestedBytes: 100 * 2 ** 30, capacityBytes: 100 * 2 ** 30 });
  const failed = volumeOf(1, { requestedBytes: 100 * 2 ** 30, capacityBytes: 10 * 2 ** 30, hasGrowthFailed: true });
  const status = statusAfterHealth({
    cluster: clusterOf({ replicas: 2, storage: { size: '100Gi' } }),
    // The third member was scaled down, so its volume no longer needs to expand.
    instances: [instanceOf(0, { volume: grown }), instanceOf(1, { volume: failed }), instanceOf(2)],
  });
  assert.deepEqual([status.volumeSize, status.requestedSize], ['10Gi', '100Gi']);
  assert.equal(
    conditionIn(status, 'StorageReady').message,
    'The storage cannot expand data-db-1 to 100Gi: lower storage.size to a size above the current capacity.',
  );
});

test('volumes that are larger than the spec, or failed to grow beyond it, leave the cluster Ready', () => {
  const storageWith = (change: Partial<VolumeView>) => {
    const instances = [0, 1, 2].map((n) =>
      instanceOf(n, { volume: volumeOf(n, { requestedBytes: 2 ** 31, ...change }) }),
    );
    const status = statusAfterHealth({ instances });
    assert.equal(conditionIn(status, 'Ready').status, 'True');
    return conditionIn(status, 'StorageReady').message;
  };
  assert.match(storageWith({ capacityBytes: 2 ** 31 }), /have 2Gi, which is more than storage.size \(1Gi\)/);
  assert.match(storageWith({ hasGrowthFailed: true }), /keeps retrying the failed expansion of data-db-0/);
});

test('a reused volume of another StorageClass is reported, and the cluster stays Ready', () => {
  const storageClass = { name: 'standard', isMissing: false };
  const instances = [0, 1, 2].map((n) => instanceOf(n, { volume: volumeOf(n, { storageClass }) }));
  const statusWith = (storage: object) => statusAfterHealth({ cluster: clusterOf({ storage }), instances });
  const status = statusWith({ storageClassName: 'encrypted' });
  assert.match(conditionIn(status, 'StorageReady').message, /data-db-0 has the StorageClass standard, not encrypted/);
  assert.equal(conditionIn(status, 'Ready').status, 'True');
  for (const storage of [{}, { storageClassName: '' }, { storageClassName: 'standard' }])
    assert.equal(conditionIn(statusWith(storage), 'StorageReady').reason, 'Bound');
});

test('another StorageClass names the command that moves the data, once there are three voters', () => {
  const storageClass = { name: 'standard', isMissing: false };
  const storageWith = (spec: object, claimClass = 'standard') => {
    const instances = [0, 1, 2].map((n) => instanceOf(n, { volume: volumeOf(n, { storageClass, canExpand: false }) }));
    const sets = { Voters: { ...votersSet, claimClass }, Readers: null };
    const { reason, message } = conditionIn(
      statusAfterHealth({ cluster: clusterOf(spec), sets, instances }),
      'StorageReady',
    );
    return `${reason}: ${message}`;
  };
  const storage = { storageClassName: 'fast' };
  assert.match(storageWith({ storage }), /class, run: kubectl quorate replace db --other-storage-class -n apps$/);
  assert.match(storageWith({ storage, replicas: 1 }), /scale to three voters, and run: kubectl/);
  assert.match(storageWith({ storage: { ...storage, size: '5Gi' } }), /^CannotGrow: .* kubectl quorate replace/);
  assert.match(storageWith({ storage: { storageClassName: '' } }), /^OtherStorageClass: StatefulSet db creates/);
  const reverted = storageWith({ storage: { storageClassName: 'standard' } }, 'fast');
  assert.match(reverted, /^OtherStorageClass: StatefulSet db creates volumes of another .* kubectl quorate replace/);
});

test('a drain blocked by the budget is reported with its pod, node and cause', () => {
  const node = { ...podOf(1).node!, isCordoned: true };
  const instances = instancesWith([0, gone], [1, { pod: podOf(1, { node }) }]);
  const pdb = { minAvailable: 2, disruptionsAllowed: 0 };
  const blocked = conditionIn(statusAfterHealth({ instances, pdb }), 'DrainBlocked');
  assert.equal(blocked.status, 'True');
  assert.equal(
    blocked.message,
    'db-1 on node-1 cannot be evicted: 2 voters must stay available, and db-0 is not ready.',
  );
  const allowed = conditionIn(statusAfterHealth({ instances, pdb: { ...pdb, disruptionsAllowed: 1 } }), 'DrainBlocked');
  assert.equal(allowed.status, 'False');
});

test('a pod that waits in its preStop hook is named', () => {
  const instance: Partial<ObservedInstance> = {
    pod: podOf(1, { deletionDueMs: later(60) }),
    report: { kind: 'Responded', status: reportedStatusOf(1, { quorum_critical: true }) },
  };
  const { reason, message } = conditionIn(
    statusAfterHealth({ instances: instancesWith([0, gone], [1, instance]) }),
    'DrainBlocked',
  );
  assert.equal(reason, 'QuorumCritical');
  assert.match(message, /^db-1 is delaying shutdown/);
});

test('one or two voters have no budget, and the condition explains the consequence', () => {
  const status = statusOf(
    viewOf(observedOf({ cluster: clusterOf({ replicas: 1 }), pdb: null })),
    decisionOf({}, { minAvailable: null }),
    formed,
  );
  assert.equal(conditionIn(status, 'DisruptionBudget').reason, 'TooFewVoters');
});

test("a refused write is reported with the API server's message and advice", () => {
  const errorMessage = 'admission webhook "limits" denied the request: too many';
  const refused = [
    { kind: 'PodDisruptionBudget', name: 'db', task: 'change', errorMessage, advice: 'Find it.' },
  ] as const;
  const status = statusAfterHealth({ refused });
  const { reason, message } = conditionIn(status, 'Degraded');
  assert.equal(reason, 'WriteRefused');
  assert.equal(message, `Could not change PodDisruptionBudget db: ${errorMessage}. Find it.`);
  assert.equal(conditionIn(status, 'DisruptionBudget').reason, 'Refused');
  assert.equal(conditionIn(status, 'Available').status, 'True');
});

test('data of another cluster is reported with its location', () => {
  const foreign = reportedStatusOf(2, { state: 'Parked', reason: 'ForeignCluster', cluster_id: 'bb' });
  const instances = instancesWith([2, { report: { kind: 'Responded', status: foreign } }]);
  const { status, message } = conditionIn(statusAfterHealth({ instances }), 'ClusterIDConsistent');
  assert.equal(status, 'False');
  assert.equal(message, `db-2 (cluster bb) does not belong to cluster ${clusterId}.`);
});

test('data from before a quorum recovery is expected until it is wiped', () => {
  const former = reportedStatusOf(2, { cluster_id: 'former' });
  const instances = instancesWith([2, { report: { kind: 'Responded', status: former } }]);
  const status = statusOf(viewOf(observedOf({ instances })), decisionOf(), {
    ...formed,
    quorumRecovery: {
      nonce: 'n',
      survivors: ['db-0'],
      lost: [],
      step: 'WipingOthers',
      formerClusterID: 'former',
      since: 's',
    },
  });
  assert.equal(conditionIn(status, 'ClusterIDConsistent').status, 'True');
});

test('a divergent member is reported with advice', () => {
  const comparison = { kind: 'Differs', members: ['db-1'], isDecided: true } as const;
  const status = statusAfterHealth({
    comparison,
    instances: instancesWith([1, { pod: podOf(1, { isReady: false }) }]),
  });
  assert.equal(status.members?.[1]?.reason, 'DataDiffers');
  const { status: holds, reason, message } = conditionIn(status, 'DataConsistent');
  assert.deepEqual([holds, reason], ['False', 'MembersDiffer']);
  assert.equal(
    message,
    "The data of db-1 differs from the majority's, and writes are rejected. The operator deletes nothing. Copy its " +
      'volume, then replace the member by deleting pvc/data-db-1 and pod/db-1 (runbook QuorateCorrupt).',
  );
  assert.equal(conditionIn(status, 'Ready').reason, 'MembersDiffer');
  assert.equal(conditionIn(status, 'Degraded').reason, 'MembersDiffer');
  assert.deepEqual(
    [conditionIn(status, 'Available').status, conditionIn(status, 'Available').reason],
    ['True', 'ReadsOnly'],
    'reads are answered',
  );
});

test('no member is blamed if no majority agrees', () => {
  const status = statusAfterHealth({ comparison: { kind: 'Differs', members: [], isDecided: false } });
  const { status: holds, reason, message } = conditionIn(status, 'DataConsistent');
  assert.deepEqual([holds, reason], ['False', 'NoQuorumAgrees']);
  assert.doesNotMatch(message, /delet/);
});

test('the last consistency result holds until a member reports a new one', () => {
  const dataMismatch = { members: ['db-1'], isDecided: true, since: 's' };
  const silent = observedOf({ comparison: { kind: 'Unknown' } });
  const reasonIn = (observed: Observed, previous: RaftClusterStatus): string =>
    conditionIn(statusOf(viewOf(observed), decisionOf(), previous), 'DataConsistent').reason;
  assert.equal(reasonIn(silent, { ...formed, dataMismatch }), 'MembersDiffer');
  assert.equal(reasonIn(silent, formed), 'NotTold');
  assert.equal(reasonIn(observedOf(), { ...formed, dataMismatch }), 'Consistent');
});

test('scaling reports its progress', () => {
  const status = statusAfterHealth({
    cluster: clusterOf({ replicas: 5 }),
    instances: [...instancesWith(), instanceOf(3)],
    configuration: {
      ...configurationOf(3),
      members: [...configurationOf(3).members, memberOf(3, { role: 'Learner' })],
    },
  });
  assert.equal(conditionIn(status, 'Ready').reason, 'ScalingOut');
  assert.equal(status.voters, '3/5');
  assert.equal(status.learners, 1);
  assert.equal(status.members?.[3]?.role, 'Learner');
  const shrinking = statusAfterHealth({
    cluster: clusterOf({ replicas: 1 }),
    instances: instancesWith(),
    configuration: configurationOf(3),
  });
  assert.equal(conditionIn(shrinking, 'Ready').reason, 'ScalingIn');
});

test('a member whose pod, volume and ordinal are all gone is listed while it is in the configuration', () => {
  const status = statusAfterHealth({ instances: [instanceOf(0), instanceOf(1)], configuration: configurationOf(3) });
  assert.partialDeepStrictEqual(status.members?.[2], {
    name: 'db-2',
    memberID: '3',
    role: 'Follower',
    reason: 'PodMissing',
  });
});

test('a learner in another region does not count as a surplus read replica', () => {
  const { members, ...configuration } = configurationOf(3);
  const outside = memberOf(8, { name: 'eu', role: 'Learner', peer_address: 'eu.example:2380' });
  const view = viewOf(settledOf({}, {}, { configuration: { ...configuration, members: [...members, outside] } }));
  const decision = decide(view);
  assert.deepEqual(decision, decide(viewOf(settledOf({}, {}))), 'the operator leaves it alone');
  const { conditions = [] } = statusOf(view, decision, view.status);
  assert.equal(conditions.find(({ type }) => type === 'Ready')?.reason, 'Healthy');
});

test('a scaled-down member is listed until its pod stops, not until its volume is deleted', () => {
  const namesWith = (change: Partial<ObservedInstance>): string[] => {
    const left = instanceOf(3, { report: null, ...change });
    const status = statusAfterHealth({ instances: [...instancesWith(), left], configuration: configurationOf(3) });
    return (status.members ?? []).map(({ name }) => name);
  };
  const deleted = volumeOf(3, { isTerminating: true });
  assert.deepEqual(namesWith({ volume: deleted, pod: podOf(3, { deletionDueMs: later(30) }) }).slice(3), ['db-3']);
  assert.deepEqual(namesWith({ pod: null }).slice(3), ['db-3']);
  assert.deepEqual(namesWith({ volume: deleted, pod: null }).slice(3), []);
});

test('the leader is the one reported by the members with the latest term', () => {
  const stale = reportedStatusOf(0, { term: 3, leader: 1, role: 'Leader' });
  const instances = instancesWith(
    [0, { report: { kind: 'Responded', status: stale } }],
    [1, { report: { kind: 'Responded', status: reportedStatusOf(1, { term: 4, leader: 2, role: 'Leader' }) } }],
  );
  const status = statusAfterHealth({ instances });
  assert.equal(status.leader, 'db-1');
  assert.equal(status.members?.[0]?.role, 'Follower');
});

test('the cluster version is the numerically lowest running version', () => {
  const instances = instancesWith(
    [0, { report: { kind: 'Responded', status: reportedStatusOf(0, { version: '1.10.0' }) } }],
    [1, { report: { kind: 'Responded', status: reportedStatusOf(1, { version: '1.9.0' }) } }],
    [2, { report: { kind: 'Responded', status: reportedStatusOf(2, { version: '1.9.0-rc.1' }) } }],
  );
  assert.equal(statusAfterHealth({ instances }).currentVersion, '1.9.0-rc.1');
});

test('pausing, an even number of voters and missing CRDs are reported', () => {
  const status = statusAfterHealth({
    cluster: clusterOf({ replicas: 4, paused: true, monitoring: { podMonitor: 'Enabled' } }),
    instances: [...instancesWith(), instanceOf(3)],
    configuration: configurationOf(4),
    hasPodMonitors: false,
  });
  assert.equal(conditionIn(status, 'Paused').status, 'True');
  assert.equal(conditionIn(status, 'Progressing').status, 'Unknown');
  assert.equal(conditionIn(status, 'EvenVoters').status, 'True');
  assert.match(conditionIn(status, 'Degraded').message, /CRD for PodMonitor/);
  const noGrafana = statusAfterHealth({
    cluster: clusterOf({ monitoring: { dashboards: 'Enabled' } }),
    hasGrafanaDashboards: false,
  });
  assert.match(conditionIn(noGrafana, 'Degraded').message, /CRD for GrafanaDashboard is/);
  const auto = statusAfterHealth({ hasGrafanaDashboards: false });
  assert.equal(conditionIn(auto, 'Degraded').status, 'False');
});

test('a cluster reports its state before bootstrap', () => {
  const status = statusOf(
    viewOf(observedOf({ cluster: clusterOf({}, {}), configuration: null, instances: [] })),
    decisionOf({ action: 'Wait', reason: 'waiting for all initial members', blockers: ['db-0 is not there'] }),
    {},
  );
  assert.equal(
    conditionIn(status, 'Ready').message,
    'The cluster is bootstrapping: waiting for all initial members: db-0 is not there.',
  );
  assert.equal(conditionIn(status, 'ClusterIDConsistent').status, 'Unknown');
  assert.equal(status.voters, '0/3');
  assert.equal(status.leader, undefined);
});

test('a rejected version makes the cluster unready until the user acts', () => {
  const cluster = clusterOf({ image: 'quorate:1.2.0', version: '1.2.0' });
  const observed = settledOf({ image: 'quorate:1.2.0', version: '1.2.0' }, {});
  for (const seconds of [10, 700]) {
    const view = viewOf({ ...observed, nowMs: later(seconds) });
    const status = statusOf(view, decide(view), cluster.status);
    for (const type of ['Ready', 'MembersUpToDate'] as const) {
      const { status: is, reason, message } = conditionIn(status, type);
      assert.deepEqual([is, reason], ['False', 'VersionRefused']);
      assert.equal(
        message,
        'spec.version is rejected: an upgrade from 1.0.0 to 1.2.0 skips a minor version: upgrade to 1.1 first. The members keep running quorate:1.0.0.',
      );
    }
    assert.equal(conditionIn(status, 'Stalled').status, 'True');
    assert.equal(conditionIn(status, 'Progressing').status, 'True');
  }
});

test('members whose version contradicts the spec are not up to date', () => {
  const view = viewOf(settledOf({ image, version: '1.1.0' }, {}));
  const decision = decide(view);
  assert.equal(decision.plan.reason, 'the image of db-0 is version 1.0.0, but spec.version is 1.1.0');
  const { reason, message } = conditionIn(statusOf(view, decision, view.status), 'Ready');
  assert.equal(reason, 'OtherVersion');
  assert.match(message, /set spec\.image to an image of that version/);
  // Once another image is recorded, the members count as updating.
  const next = statusOf(view, decision, { ...view.status, image: 'quorate:1.1.0' });
  assert.equal(conditionIn(next, 'MembersUpToDate').reason, 'Outdated');
});

test('the reason why a pod does not run is reported first, with the relevant spec field', () => {
  const errorMessage = '0/3 nodes are available: 3 Insufficient memory.';
  const pod = podOf(2, {
    node: null,
    phase: 'Pending',
    isReady: false,
    unschedulable: classifyUnschedulable(errorMessage),
  });
  const silent = { ...peerOf(3), state: 'Probe' as const, last_contact_ms: null };
  const leader = reportedStatusOf(0, { peers: [peerOf(2), silent], last_index: 9 });
  const outdated = {
    pod: podOf(0, { templateHash: 'before' }),
    report: { kind: 'Responded', status: leader },
  } as const;
  const instances = ledInstances([0, outdated], [2, { pod, report: null }]);
  const lost = { name: 'db-2', role: 'Follower' as const, ready: false, lostSince: new Date(later(-60)).toISOString() };
  // The operator also has a newer image, which the cluster adopts once it is healthy.
  const view = viewOf(
    settledOf({}, { members: [lost] }, { nowMs: later(10), instances, operatorImage: 'quorate:1.1.0' }),
  );
  const decision = decide(view);
  const cause = `pod db-2 cannot be scheduled (check spec.resources): ${errorMessage}`;
  assert.deepEqual(decision.plan.blockers, [cause, "the upgrade to the operator's image starts when db-2 is healthy"]);
  const status = statusOf(view, decision, view.status);
  for (const type of ['Ready', 'Progressing'] as const)
    assert.ok(conditionIn(status, type).message.startsWith(`P${cause.slice(1)}`), conditionIn(status, type).message);
});

test('a second operator is reported with advice while it exists', () => {
  const name = 'quorate-system/quorate-operator';
  const other = { name: 'elsewhere/quorate-operator', answered: true };
  const statusWith = (operator: RaftClusterStatus['operator']): RaftClusterStatus =>
    statusOf(viewOf(observedOf()), decisionOf(), { ...formed, operator });
  const { status, message } = conditionIn(statusWith({ name, other }), 'SoleOperator');
  assert.equal(status, 'False');
  assert.match(message, /^Operator quorate-system\/\S+ manages .* elsewhere\/\S+ also .* Uninstall one/);
  assert.equal(
    statusWith({ name }).conditions?.some(({ type }) => type === 'SoleOperator'),
    false,
  );
});
