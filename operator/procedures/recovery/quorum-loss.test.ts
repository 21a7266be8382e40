/** Tests how long the operator waits after a quorum loss. decide.test.ts covers the steps after the offer. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ParkedReason } from '../../../client/api/status.ts';
import type { RaftClusterStatus } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import { classifyUnschedulable } from '../../observe/pods/pod-causes.ts';
import {
  clusterId,
  configurationOf,
  instanceOf,
  podOf,
  reportedStatusOf,
  settledOf,
  startMs,
  volumeOf,
  votersSet,
} from '../../observe/testing/healthy.ts';
import type { Disk, ObservedInstance, TlsFailure } from '../../observe/types.ts';
import type { Decision } from '../../plan/decision.ts';
import { statusOf } from '../../status/status-of.ts';
import { viewOf } from '../../view/cluster-view.ts';

/** The decision when db-1 and db-2 of three members have been unavailable for this many minutes. */
function afterMinutes(
  minutes: number,
  change: Partial<ObservedInstance>,
  disk: Disk = { kind: 'OnNetwork' },
): Decision {
  const lostSince = new Date(startMs - minutes * 60_000).toISOString();
  const status = reportedStatusOf(0, { role: 'Follower', members: [...configurationOf(3).members], config_index: 9 });
  const { leader: _, ...leaderless } = status;
  const unavailable = (ordinal: number): ObservedInstance =>
    instanceOf(ordinal, {
      pod: podOf(ordinal, { isReady: false, createdMs: 0 }),
      volume: volumeOf(ordinal, { disk }),
      ...change,
    });
  const members = ['db-1', 'db-2'].map((name) => ({ name, role: 'Follower' as const, ready: false, lostSince }));
  const instances = [
    instanceOf(0, { report: { kind: 'Responded', status: leaderless } }),
    unavailable(1),
    unavailable(2),
  ];
  return decide(
    viewOf(settledOf({}, { members }, { instances, configuration: null, configurationError: 'no leader' })),
  );
}

const isOffered = ({ action }: Decision): boolean =>
  action?.kind === 'Record' && action.status.quorumRecovery !== undefined;

test('members that are unresponsive beyond the threshold are declared lost', () => {
  assert.equal(isOffered(afterMinutes(4, { report: null })), false);
  assert.equal(isOffered(afterMinutes(6, { report: null })), true);
});

test('a pod that responds with other data does not count as the voter of its name', () => {
  const report = { kind: 'Responded', status: reportedStatusOf(1, { incarnation: 'other', leader: 0 }) } as const;
  const { action } = afterMinutes(1, { report, volume: null });
  assert.deepEqual(action?.kind === 'Record' && action.status.quorumRecovery?.lost, ['db-1', 'db-2']);
});

test('silent voters get an offer as soon as their pods turn unready, and not before', () => {
  const silent = (isReady: boolean) => ({
    report: null,
    pod: podOf(1, { isReady, createdMs: 0, readyChangedMs: startMs }),
  });
  assert.match(afterMinutes(600, silent(true)).plan.reason, /cannot reach port 2379 of db-1 and db-2/);
  assert.equal(isOffered(afterMinutes(6, silent(false))), true);
});

test('the plan suspects a mesh if a TLS connection is closed, but not if a certificate is invalid', () => {
  const advise = (tlsFailure: TlsFailure): string =>
    afterMinutes(6, { pod: podOf(1), report: { kind: 'Unreachable', error: '', tlsFailure } }).plan.blockers.join();
  assert.match(advise('Closed'), /service mesh .* port 2379.*renew the certificate/);
  assert.doesNotMatch(advise('Certificate'), /mesh/);
});

test('an offer is withdrawn when a silent voter is ready, even if it has just been acknowledged', () => {
  const offer = { step: 'Offered' as const, nonce: 'n', survivors: ['db-0'], lost: ['db-1', 'db-2'], since: '' };
  const instances = [instanceOf(0), instanceOf(1, { report: null }), instanceOf(2, { report: null })];
  const observed = settledOf(
    { quorumRecovery: { acknowledge: 'n' } },
    { quorumRecovery: offer },
    { instances, configuration: null },
  );
  assert.partialDeepStrictEqual(decide(viewOf(observed)).action, { event: { reason: 'OfferWithdrawn' } });
});

function unscheduled(message: string | null): Partial<ObservedInstance> {
  const unschedulable = message === null ? null : classifyUnschedulable(message);
  return { pod: podOf(1, { isReady: false, createdMs: 0, phase: 'Pending', node: null, unschedulable }), report: null };
}

test('unscheduled voters get an offer only if no ready node can attach their disks, whatever the scheduler says', () => {
  for (const message of [
    '1 node(s) had untolerated taint {node-role.kubernetes.io/control-plane: }, 3 Insufficient memory',
    '1 Insufficient memory, 2 node(s) had volume node affinity conflict',
    '3 Too many pods',
    'no luck',
    null,
  ]) {
    assert.equal(isOffered(afterMinutes(600, unscheduled(message))), false, String(message));
    assert.equal(isOffered(afterMinutes(6, unscheduled(message), { kind: 'OnNetwork', isStranded: true })), true);
  }
});

test('if the cause or the location of the disks is unknown, the plan explains the manual step instead of an offer', () => {
  for (const [decision, quote] of [
    [afterMinutes(600, unscheduled('no luck')), /no luck/],
    [afterMinutes(600, unscheduled('1 Insufficient cpu'), { kind: 'NotKnown' }), /Insufficient cpu/],
    [afterMinutes(600, { pod: null, report: null }), /check the events of StatefulSet db/],
  ] as const) {
    assert.equal(decision.action, null);
    assert.match(String(decision.plan.blockers), quote);
    assert.match(
      String(decision.plan.blockers),
      /if its disk is lost, delete its PersistentVolumeClaim data-db-2 and its pod/,
    );
  }
});

test('if failing pods broke the quorum, the plan and conditions explain why they fail', () => {
  const pod = podOf(0, { isReady: false, phase: 'Pending', waitingReason: 'ImagePullBackOff' });
  const members = [{ name: 'db-0', role: 'Leader' as const, ready: false, incarnation: 'i0' }];
  const change = {
    instances: [instanceOf(0, { pod, report: null })],
    configuration: null,
    configurationError: 'no answer',
  };
  const view = viewOf(
    settledOf({ replicas: 1 }, { members, target: { replicas: 1, readReplicas: 0, generation: 1 } }, change),
  );
  const { plan, conditions } = statusOf(view, decide(view), view.status);
  assert.ok(
    plan?.blockers.includes('pod db-0 cannot pull image quorate:1.0.0: ImagePullBackOff'),
    JSON.stringify(plan),
  );
  assert.equal(
    conditions?.find(({ type }) => type === 'Ready')?.message,
    'Quorum requires 1 of 1 voters, but db-0 is not ready. Pod db-0 cannot pull image quorate:1.0.0: ImagePullBackOff.',
  );
});

test('members that are opening their data get the same extended timeout as for replacement, and are named', () => {
  const opening: Partial<ObservedInstance> = {
    report: { kind: 'Unreachable', error: 'it is still opening its data', isOpening: true },
  };
  const decision = afterMinutes(59, opening);
  assert.equal(decision.action, null);
  assert.match(
    decision.plan.blockers.join('; '),
    /2 of 3 voters are unavailable: db-1, db-2; db-1 is running and still opening its data; db-2 is running and still opening its data/,
  );
  assert.equal(isOffered(afterMinutes(61, opening)), true);
});

test('during joint consensus, quorum is lost if either voter set loses its majority', () => {
  const { members } = configurationOf(4);
  const ids = (ordinals: readonly number[]): number[] => ordinals.map((ordinal) => members[ordinal]!.id);
  const change = {
    role: 'Follower',
    members,
    config_index: 9,
    leaving: ids([0, 1, 2]),
    entering: ids([0, 1, 3]),
  } as const;
  const isOfferedWithout = (lost: readonly number[]): boolean => {
    const lostSince = new Date(startMs - 10 * 60_000).toISOString();
    const instances = [0, 1, 2, 3].map((ordinal) =>
      lost.includes(ordinal)
        ? instanceOf(ordinal, { pod: podOf(ordinal, { isReady: false, createdMs: 0 }), report: null })
        : instanceOf(ordinal, {
            report: { kind: 'Responded', status: { ...reportedStatusOf(ordinal, change), leader: 0 } },
          }),
    );
    const written = lost.map((ordinal) => ({
      name: members[ordinal]!.name,
      role: 'Follower' as const,
      ready: false,
      lostSince,
    }));
    const sets = { Voters: { ...votersSet, replicas: 4 }, Readers: null };
    const seen = { sets, instances, configuration: null, configurationError: 'no leader' };
    return isOffered(decide(viewOf(settledOf({}, { members: written }, seen))));
  };
  assert.equal(isOfferedWithout([2, 3]), false, 'each half keeps two of three');
  assert.equal(isOfferedWithout([1, 2]), true, 'the old half keeps one of three');
  assert.equal(isOfferedWithout([1, 3]), true, 'the new half keeps one of three');
});

test('losing the volume of the last voter is detected, even if the initial members were removed', () => {
  const founders = configurationOf(3).members.map(({ role: _, ...initialMember }) => initialMember);
  let status: RaftClusterStatus = {
    target: { replicas: 1, readReplicas: 0, generation: 1 },
    founding: { cluster_id: clusterId, founders },
    members: [{ name: 'db-0', role: 'Leader', ready: true, incarnation: 'i0' }],
  };
  const { cluster_id: _, member_id: __, ...empty } = reportedStatusOf(0, { state: 'Parked', reason: 'NoData' });
  const last = instanceOf(0, {
    volume: volumeOf(0, { incarnation: 'new', clusterId: null, memberId: null }),
    report: { kind: 'Responded', status: { ...empty, incarnation: 'new' } },
  });
  const planWith = (removed: (ordinal: number) => ObservedInstance, replicas: number): Decision['plan'] => {
    const sets = { Voters: { ...votersSet, replicas }, Readers: null };
    const instances = [last, removed(1), removed(2)];
    const view = viewOf(settledOf({ replicas: 1 }, status, { sets, instances, configuration: null }));
    const decision = decide(view);
    status = statusOf(view, decision, view.status);
    return decision.plan;
  };

  const stopped = (ordinal: number): ObservedInstance => instanceOf(ordinal, { pod: null, report: null });
  assert.equal(planWith(stopped, 1).reason, 'members with data must run');
  assert.equal(planWith(stopped, 1).reason, 'members with data must run', 'the first attempt may have failed');
  const started = (ordinal: number): ObservedInstance =>
    instanceOf(ordinal, {
      report: { kind: 'Responded', status: reportedStatusOf(ordinal, { state: 'Parked', reason: 'Removed' }) },
    });
  const { reason, blockers } = planWith(started, 3);
  assert.equal(reason, 'quorum is lost');
  assert.equal(blockers[0], '1 of 1 voters are unavailable: db-0');
});

test('if no member has data and the voters are unknown, quorum loss is reported with advice', () => {
  const reasonWith = (reason: ParkedReason, ...others: readonly ObservedInstance[]): string => {
    const { cluster_id: _, member_id: __, role: ___, leader: ____, ...checkClusterId } = reportedStatusOf(0);
    const status = { ...checkClusterId, state: 'Parked', reason } as const;
    const pod = podOf(0, { isReady: false });
    const volume = volumeOf(0, { clusterId: null, memberId: null });
    const instances = [instanceOf(0, { pod, volume, report: { kind: 'Responded', status } }), ...others];
    const seen = { instances, configuration: null, configurationError: 'nobody answers' };
    const { plan } = decide(viewOf(settledOf({ replicas: 1 }, { members: [], founding: undefined }, seen)));
    return [plan.reason, ...plan.blockers].join('; ');
  };
  assert.match(reasonWith('NoData'), /^quorum is lost; .*restore a backup/);
  assert.match(reasonWith('Damaged'), /^quorum is lost; .*restore a backup/);
  assert.match(reasonWith('NewerFormat'), /^a linearizable read failed/);
  const withoutPod = (clusterId: string | null, incarnation: string | null): ObservedInstance =>
    instanceOf(1, { pod: null, report: null, volume: volumeOf(1, { clusterId, memberId: null, incarnation }) });
  assert.match(reasonWith('NoData', withoutPod(null, 'i1')), /^quorum is lost/);
  assert.match(reasonWith('NoData', withoutPod(null, null)), /^a linearizable read failed/);
});
