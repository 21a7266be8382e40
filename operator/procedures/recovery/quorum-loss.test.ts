/** Tests when the operator offers a recovery, and from which member. quorum-recovery.test.ts covers the later steps. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus, ParkedReason } from '../../../client/api/status.ts';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import { classifyUnschedulable } from '../../observe/pods/pod-causes.ts';
import {
  clusterId,
  configurationOf,
  instanceOf,
  memberOf,
  podOf,
  reportedStatusOf,
  settledOf,
  startMs,
  volumeOf,
  votersSet,
} from '../../observe/testing/healthy.ts';
import type { Disk, Observed, ObservedInstance, PodView, TlsFailure } from '../../observe/types.ts';
import type { Decision } from '../../plan/decision.ts';
import { statusOf } from '../../status/status-of.ts';
import { isoTime, viewOf } from '../../view/cluster-view.ts';
import { type Outcome, record } from '../rule.ts';
import { quorumLoss } from './quorum-loss.ts';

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

type Scene = {
  readonly spec?: RaftClusterSpecInput;
  readonly status?: RaftClusterStatus;
  readonly observed?: Partial<Observed>;
};

const unready = (ordinal: number, change: Partial<PodView> = {}): PodView =>
  podOf(ordinal, { isReady: false, createdMs: 0, readyChangedMs: 0, ...change });
const silent = (ordinal: number, pod: Partial<PodView> = {}, change: Partial<ObservedInstance> = {}) =>
  instanceOf(ordinal, { pod: unready(ordinal, pod), report: null, ...change });
const leaderless = (ordinal: number, change: Partial<ApiStatus> = {}, pod: Partial<PodView> = {}) =>
  silent(ordinal, pod, {
    report: { kind: 'Responded', status: reportedStatusOf(ordinal, { role: 'Follower', leader: 0, ...change }) },
  });
const recordedVoters = (voters: number) =>
  configurationOf(voters).members.map(({ name, incarnation }) => ({
    name,
    incarnation,
    role: 'Follower' as const,
    ready: false,
  }));

/** By default, the status lists each instance of the voters' StatefulSet as a voter. */
function lossOf(instances: readonly ObservedInstance[], { spec = {}, status, observed }: Scene = {}): Outcome {
  const replicas = instances.filter(({ set }) => set === 'Voters').length;
  const sets = { Voters: { ...votersSet, replicas }, Readers: null };
  const seen = { instances, sets, configuration: null, configurationError: 'no leader', ...observed };
  return quorumLoss(viewOf(settledOf(spec, { members: recordedVoters(replicas), ...status }, seen)));
}

const recoveryOf = (outcome: Outcome) =>
  outcome.kind === 'Action' && outcome.action.kind === 'Record' ? outcome.action.status.quorumRecovery : undefined;
const textOf = (outcome: Outcome) => (outcome.kind === 'Wait' ? [outcome.reason, ...outcome.blockers] : outcome);

const readFailed = 'a linearizable read failed: no leader';
const twoLost = '2 of 3 voters are unavailable: db-1, db-2';
const noSurvivor = 'no member with data responds: bring one back, or restore a backup with kubectl quorate restore';
const offered = (...lost: string[]) => ({ step: 'Offered' as const, nonce: 'n', survivors: ['db-0'], lost, since: '' });
const withdrawal = (why: string) =>
  record(
    { quorumRecovery: undefined },
    'Normal',
    'OfferWithdrawn',
    `Quorum recovery is no longer offered: ${why}`,
    'db',
  );

const intact = 'the data of db-2 is intact: fix the cause, or revert the last change of the spec';
const giveUp = 'fix the cause or, if its disk is lost, delete its PersistentVolumeClaim data-db-2 and its pod';
const restoring = (pod: Partial<PodView> = {}) =>
  silent(2, { phase: 'Pending', foreignInitContainer: 'velero', ...pod }, { volume: volumeOf(2, { ownerUid: null }) });
const returning: Readonly<Record<string, readonly [ObservedInstance, string]>> = {
  'its image is too old': [
    leaderless(2, { state: 'Parked', reason: 'NewerFormat' }),
    'the data of db-2 is intact, but its image is too old for it: upgrade the operator, or set spec.image to a newer image',
  ],
  'an init container may be restoring its files': [
    restoring(),
    'init container velero may be restoring the files of db-2; if not, delete the pod',
  ],
  'its pod is terminating on a ready node': [
    silent(2, { deletionDueMs: 0, node: { ...podOf(2).node!, readySinceMs: 0 } }),
    `pod db-2 is still terminating (check its finalizers): ${giveUp}`,
  ],
  'its pod has another template than the members that respond': [silent(2, { templateHash: 'other' }), intact],
};

for (const [why, [instance, advice]] of Object.entries(returning)) {
  test(`a voter that may return with its data prevents an offer, and withdraws one, if ${why}`, () => {
    const instances = [leaderless(0), silent(1), instance];
    assert.deepEqual(textOf(lossOf(instances)), [readFailed, twoLost, advice]);
    assert.deepEqual(
      lossOf(instances, { status: { quorumRecovery: offered('db-1', 'db-2') } }),
      withdrawal('the lost members can return with their data'),
    );
  });
}

test('a voter is not awaited on a lost node, or after the user has deleted its claim', () => {
  const unclaimed = silent(2, { templateHash: 'other' }, { volume: volumeOf(2, { isTerminating: true }) });
  for (const instance of [restoring({ node: { ...podOf(2).node!, isReady: false } }), unclaimed])
    assert.deepEqual(recoveryOf(lossOf([leaderless(0), silent(1), instance]))?.lost, ['db-1', 'db-2']);
});

test('a template is no excuse if it is proven, or if a voter responds with it', () => {
  const before = { templateHash: 'before' };
  const sets = { Voters: { ...votersSet, proven: { hash: 'now', format: 1 } }, Readers: null };
  const three = [leaderless(0, {}, before), silent(1), silent(2)];
  assert.equal(recoveryOf(lossOf(three)), undefined);
  assert.equal(recoveryOf(lossOf(three, { observed: { sets } }))?.step, 'Offered');
  assert.equal(recoveryOf(lossOf([...three, leaderless(3), silent(4)]))?.step, 'Offered');
});

test('a read replica is no survivor, and says nothing about the template of the voters', () => {
  const reader = { ...leaderless(3, {}, { templateHash: 'readers' }), set: 'Readers', name: 'db-read-0' } as const;
  assert.deepEqual(textOf(lossOf([silent(0), silent(1), silent(2), { ...reader, ordinal: 0 }])), [
    'quorum is lost',
    '3 of 3 voters are unavailable: db-0, db-1, db-2',
    noSurvivor,
  ]);
});

test('a voter without a pod and a volume is lost at once', () => {
  const outcome = lossOf([leaderless(0)], { status: { members: recordedVoters(3) } });
  assert.deepEqual(recoveryOf(outcome)?.lost, ['db-1', 'db-2']);
});

test('without a recorded loss, a voter is timed from when its pod became unready', () => {
  const stepWith = (readyChangedMs: number | null) =>
    recoveryOf(lossOf([leaderless(0), silent(1), silent(2, { readyChangedMs })]))?.step;
  assert.deepEqual([startMs - 300_000, startMs - 299_999, null].map(stepWith), ['Offered', undefined, undefined]);
});

test('a joining voter counts toward the quorum, but is no survivor', () => {
  const joining = leaderless(1, { state: 'Joining' });
  assert.deepEqual(textOf(lossOf([leaderless(0), joining, silent(2)])), [readFailed]);
  assert.deepEqual(recoveryOf(lossOf([leaderless(0), joining, silent(2), silent(3)]))?.survivors, ['db-0']);
});

test('survivors are ranked by last term, then by last index, and then by ordinal', () => {
  const rank = (first: Partial<ApiStatus>, second: Partial<ApiStatus>) =>
    recoveryOf(lossOf([leaderless(0, first), leaderless(1, second), silent(2), silent(3), silent(4)]))?.survivors;
  const log = (last_term: number, last_index: number) => ({ last_term, last_index });
  assert.deepEqual(rank(log(2, 90), log(3, 9)), ['db-1', 'db-0']);
  assert.deepEqual(rank(log(3, 9), log(2, 90)), ['db-0', 'db-1']);
  assert.deepEqual(rank(log(3, 9), log(3, 10)), ['db-1', 'db-0']);
  assert.deepEqual(rank(log(3, 10), log(3, 9)), ['db-0', 'db-1']);
  assert.deepEqual(rank(log(3, 9), log(3, 9)), ['db-0', 'db-1']);
});

test("the voters come from the newest configuration that one of this cluster's members reports", () => {
  const knows = (voters: number, config_index: number) => ({ members: configurationOf(voters).members, config_index });
  const lostWith = (first: Partial<ApiStatus>, second: Partial<ApiStatus>) =>
    recoveryOf(lossOf([leaderless(0, first), leaderless(1, second), silent(2), silent(3), silent(4)]))?.lost;
  assert.deepEqual(lostWith(knows(3, 9), knows(4, 10)), ['db-2', 'db-3']);
  assert.deepEqual(lostWith(knows(4, 10), knows(3, 9)), ['db-2', 'db-3']);
  assert.deepEqual(lostWith(knows(4, 10), { ...knows(5, 11), cluster_id: 'ff' }), ['db-2', 'db-3']);
});

test('a learner neither counts toward the quorum nor survives', () => {
  const members = [...configurationOf(3).members, memberOf(3, { role: 'Learner' })];
  const recorded = recordedVoters(4).map((one, at) => (at === 3 ? { ...one, role: 'Learner' as const } : one));
  for (const known of [{ members }, {}]) {
    const instances = [leaderless(0, known), silent(1), silent(2), leaderless(3, { last_index: 99 })];
    const outcome = lossOf(instances, { status: { members: recorded } });
    assert.deepEqual(recoveryOf(outcome)?.survivors, ['db-0']);
    assert.partialDeepStrictEqual(
      lossOf(instances, { status: { members: recorded, quorumRecovery: recoveryOf(outcome) } }),
      {
        blockers: [twoLost],
      },
    );
  }
});

test('an acknowledgment holds only for the voters that the offer names as lost', () => {
  const acknowledging = (...lost: string[]) =>
    recoveryOf(
      lossOf([leaderless(0), silent(1), silent(2)], {
        spec: { quorumRecovery: { acknowledge: 'n' } },
        status: { quorumRecovery: offered(...lost) },
      }),
    );
  assert.partialDeepStrictEqual(acknowledging('db-1', 'db-2'), {
    step: 'StoppingOthers',
    survivor: 'db-0',
    formerClusterID: clusterId,
    since: isoTime(startMs),
  });
  for (const renewed of [acknowledging('db-1'), acknowledging('db-0', 'db-2')]) {
    assert.deepEqual([renewed?.step, renewed?.lost], ['Offered', ['db-1', 'db-2']]);
    assert.notEqual(renewed?.nonce, 'n');
  }
});

test('a member whose data differs becomes the survivor only if the user names it', () => {
  const choosing = (choice: object) =>
    lossOf([leaderless(0), leaderless(1), silent(2), silent(3)], {
      spec: { quorumRecovery: { acknowledge: 'n', ...choice } },
      status: { quorumRecovery: offered('db-2', 'db-3') },
      observed: { comparison: { kind: 'Differs', members: ['db-0'], isDecided: true } },
    });
  assert.deepEqual(textOf(choosing({})), [
    'quorum is lost',
    "the data of db-0 differs from the former majority's: set spec.quorumRecovery.survivor to one of db-0, db-1",
  ]);
  for (const survivor of ['db-0', 'db-1']) assert.equal(recoveryOf(choosing({ survivor }))?.survivor, survivor);
});

test('stopped members start again, unless the status may have been lost during a recovery', () => {
  const instances = [leaderless(0), silent(1, {}, { pod: null }), silent(2, {}, { pod: null })];
  const observed = { sets: { Voters: { ...votersSet, replicas: 1 }, Readers: null } };
  const starts = (scene: Scene): boolean => {
    const outcome = lossOf(instances, { ...scene, observed });
    return outcome.kind === 'Action' && outcome.action.kind === 'ScaleSet' && outcome.action.replicas === 3;
  };
  const spec = { quorumRecovery: { acknowledge: 'n' } };
  assert.equal(starts({}), true);
  assert.equal(starts({ spec }), false);
  assert.equal(starts({ spec, status: { quorumRecovery: { ...offered(), step: 'Done' } } }), true);
  assert.equal(starts({ status: { members: undefined } }), false);
  assert.equal(starts({ status: { members: [{ name: 'db-0', role: 'None', ready: false }] } }), false);
});

test('unknown voters count as lost only if instances exist, and none may have data', () => {
  const reasonWith = (...instances: ObservedInstance[]) =>
    textOf(lossOf(instances, { status: { members: [] }, observed: { sets: { Voters: null, Readers: null } } }));
  assert.deepEqual(reasonWith(), [readFailed]);
  assert.deepEqual(reasonWith(silent(0, {}, { pod: null })), [readFailed]);
  assert.deepEqual(reasonWith(silent(0, {}, { volume: null })), [readFailed]);
  assert.deepEqual(reasonWith(silent(0, {}, { pod: null, volume: null })), [
    'quorum is lost',
    'no member has data to recover from, and the previous voters are unknown: restore a backup',
  ]);
});

test('the advice for a stuck election names the peer certificate only with peer TLS', () => {
  const adviceWith = (peer: object) =>
    textOf(lossOf([leaderless(0), leaderless(1), leaderless(2)], { spec: { tls: { peer } } }));
  const stuck = 'enough voters run, but they elect no leader: check their logs for';
  assert.deepEqual(adviceWith({ mode: 'Disabled' }), [readFailed, `${stuck} network errors`]);
  assert.deepEqual(adviceWith({ mode: 'Secret', secretName: 'mine' }), [
    readFailed,
    `${stuck} an expired or untrusted peer certificate (Secret mine), and for network errors`,
  ]);
});
