import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../client/api/status.ts';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../api/types.ts';
import { decide } from '../decide/decide.ts';
import {
  configurationOf,
  ledInstances,
  peerOf,
  podOf,
  reportedStatusOf,
  settledOf,
  startMs,
  volumeOf,
  votersSet,
} from '../observe/testing/healthy.ts';
import type { NodeView, Observed, ObservedInstance, PodView, SuccessorNeed } from '../observe/types.ts';
import { isoTime, viewOf } from '../view/cluster-view.ts';
import { isLossConfirmed, trackNoContact } from '../view/dead-node.ts';
import { deadNodeBlocker } from './dead-node.ts';
import { checkSafety } from './gate.ts';

type Situation = {
  readonly healing?: RaftClusterSpecInput['healing'];
  readonly storage?: RaftClusterSpecInput['storage'];
  readonly node?: Partial<NodeView>;
  readonly pod?: Partial<PodView>;
  readonly instance?: Partial<ObservedInstance>;
  readonly follower?: Partial<PodView>;
  readonly leader?: Partial<ApiStatus>;
  readonly tenureSeconds?: number;
  readonly status?: RaftClusterStatus;
  readonly observed?: Partial<Observed>;
};

const ago = (seconds: number): string => isoTime(startMs - seconds * 1000);
const dryRun = (refusal: string | null) => ({ claimDeletions: [{ name: 'data-db-2', refusal }] });
const lacking = (lacks: SuccessorNeed | null) => ({ successors: [{ name: 'db-2', lacks }] });
const lastContact = (ms: number | null) => ({ peers: [peerOf(2), { ...peerOf(3), last_contact_ms: ms }] });

/** By default, the evidence for replacing db-2 has just become complete. */
function observe({ healing = { deadNodeAfterSeconds: 900 }, storage = {}, tenureSeconds = 60, ...change }: Situation) {
  const node = { ...podOf(2).node!, isReady: false, unreadySinceMs: startMs - 900_000, ...change.node };
  const pod = podOf(2, { isReady: false, createdMs: 0, deletionDueMs: 0, node, ...change.pod });
  const status = reportedStatusOf(0, { last_index: 9, ...lastContact(900_000), ...change.leader });
  const instances = ledInstances(
    [0, { pod: podOf(0, { createdMs: 0 }), report: { kind: 'Responded', status } }],
    [1, { pod: podOf(1, { createdMs: startMs - 900_000, ...change.follower }) }],
    [2, { pod, report: null, ...change.instance }],
  );
  const noContact = { term: 3, since: ago(tenureSeconds) };
  const members = [{ name: 'db-2', role: 'Follower' as const, ready: false, lostSince: ago(900), noContact }];
  return viewOf(
    settledOf(
      { healing, storage },
      { members, ...change.status },
      { instances, ...lacking(null), ...dryRun(null), ...change.observed },
    ),
  );
}

/** The pod is gone, and its successor waits for the node of the local disk. */
function strand(change: Partial<NodeView> = {}): Situation {
  const host = { ...podOf(2).node!, isReady: false, unreadySinceMs: startMs - 900_000, ...change };
  const disk = { kind: 'InNode', node: host.name, host, isNodeGone: false, isStranded: true } as const;
  const unschedulable = { causes: [], message: 'no node' };
  return {
    pod: { node: null, phase: 'Pending', createdMs: startMs, deletionDueMs: null, unschedulable },
    instance: { volume: volumeOf(2, { disk }) },
    tenureSeconds: 900,
  };
}

test('a member on a dead node is replaced after its own delay', () => {
  for (const situation of [
    {},
    strand(),
    { node: { isCordoned: true } },
    { leader: lastContact(null) },
    { healing: { deadNodeAfterSeconds: 900, notReadyAfterSeconds: 9000 } },
  ])
    assert.match(decide(observe(situation)).plan.reason, /^Replacing db-2, member 3: its node node-2 is dead/);
});

const unconfirmed = /needs the leader to confirm/;
const kept: Readonly<Record<string, readonly [Situation, RegExp]>> = {
  'the field is not set': [{ healing: {} }, /taint it .* set spec.healing.deadNodeAfterSeconds/],
  'healing is disabled': [{ healing: { deadNodeAfterSeconds: 900, mode: 'Disabled' } }, /mode is Disabled/],
  'the node was ready within the delay': [{ node: { unreadySinceMs: startMs - 899_000 } }, /has not elapsed/],
  'the node has only lost the API server': [{ leader: lastContact(10) }, /bring node node-2 back/],
  'the node is out of service': [{ node: { isOutOfService: true } }, /keeps its volume/],
  'the operator may not read nodes': [{ pod: { node: podOf(2).node } }, /rbac.nodes/],
  'the leader had contact within the delay': [{ leader: lastContact(899_000) }, unconfirmed],
  'the leader is less than a minute old': [{ tenureSeconds: 59 }, unconfirmed],
  'another term has begun': [{ leader: { term: 4 } }, unconfirmed],
  'no leader reports': [{ leader: { role: 'Follower' } }, unconfirmed],
  'the leader does not list it': [{ leader: { peers: [peerOf(2)] } }, unconfirmed],
  'it responds to the operator': [
    { instance: { report: { kind: 'Responded', status: reportedStatusOf(2) } } },
    unconfirmed,
  ],
  'another voter lags': [{ leader: { last_index: 9000 } }, /needs a healthy quorum/],
  'its claim has another owner': [{ instance: { volume: volumeOf(2, { ownerUid: null }) } }, /may delete/],
  'its claim is retained': [{ instance: { volume: volumeOf(2, { isReleased: true }) } }, /may delete/],
  'its claim has lost its annotations': [{ instance: { volume: volumeOf(2, { incarnation: null }) } }, /may delete/],
  'only the deletion of another claim is tested': [
    { observed: { claimDeletions: [{ name: 'data-db-1', refusal: null }] } },
    /may delete \(not checked yet\)/,
  ],
  'only the successor of another member is checked': [
    { observed: { successors: [{ name: 'db-1', lacks: null }] } },
    /needs another ready node/,
  ],
  'a policy protects its claim': [{ observed: dryRun('denied') }, /may delete \(denied\)/],
  'the deletion of its claim is untested': [{ observed: { claimDeletions: [] } }, /may delete/],
  'its pod is younger than the delay': [{ pod: { createdMs: startMs - 899_000 } }, /has not elapsed/],
  'no other node suits it': [{ observed: lacking('AllowedNode') }, /needs another ready node/],
  'its successor is unchecked': [{ observed: { successors: [] } }, /needs another ready node/],
  'the quorum returned within the delay': [{ follower: { advancedMs: startMs - 899_000 } }, /since the other voters/],
  'its local disk has no successor': [
    { instance: strand().instance!, observed: lacking('Volume') },
    /give up its local disk/,
  ],
  'its pod awaits removal from a deleted node': [
    { instance: strand().instance!, node: { exists: false } },
    /counts as lost/,
  ],
  'the node may be booting after an uncordon': [{ ...strand(), tenureSeconds: 899 }, unconfirmed],
  'its pod is gone, and the field is not set': [{ ...strand(), healing: {} }, /delete its PersistentVolumeClaim/],
  'the node was drained': [strand({ isCordoned: true }), /uncordon node node-2/],
  'the node of its disk was ready within the delay': [strand({ unreadySinceMs: startMs - 899_000 }), /not elapsed/],
  'its pod is gone, and its disk is zonal': [
    { ...strand(), instance: { volume: volumeOf(2, { disk: { kind: 'OnNetwork', isStranded: true } }) } },
    /cannot be scheduled/,
  ],
  'the rate limit is reached': [
    { status: { replacements: [1, 2].map((n) => ({ name: 'db-1', at: ago(n) })) } },
    /in the last hour/,
  ],
};

for (const [why, [situation, blocker]] of Object.entries(kept)) {
  test(`a member on an unready node is kept if ${why}`, () => {
    const { action, plan } = decide(observe(situation));
    assert.equal(action, null);
    assert.match(plan.blockers.join(), blocker);
  });
}

test('from the start, the plan names the node and promises only a timer that can act', () => {
  const early = { node: { unreadySinceMs: startMs }, pod: { deletionDueMs: null }, status: { members: [] } };
  for (const [change, advice] of [
    [{}, 'spec.healing.deadNodeAfterSeconds has not elapsed yet'],
    [{ observed: lacking('NodeWithoutVoter') }, 'spec.healing.deadNodeAfterSeconds needs another node without a voter'],
    [{ healing: {} }, 'to replace such members automatically, set spec.healing.deadNodeAfterSeconds'],
  ] as const)
    assert.equal(decide(observe({ ...early, ...change })).plan.reason, `node node-2 of db-2 is not ready; ${advice}`);
});

test('a failed poll of the leader neither restarts nor confirms the wait, but the end of its term restarts it', () => {
  const withoutPoll = (follower: Partial<ApiStatus>) => {
    const { observed } = observe(strand());
    const [leader, other, lost] = observed.instances as [ObservedInstance, ObservedInstance, ObservedInstance];
    const report = { kind: 'Responded', status: reportedStatusOf(1, follower) } as const;
    const view = viewOf({ ...observed, instances: [{ ...leader, report: null }, { ...other, report }, lost] });
    assert.equal(isLossConfirmed(view, view.instances[2]!), false);
    return trackNoContact(view, view.instances[2]!);
  };
  assert.deepEqual(withoutPoll({}), { term: 3, since: ago(900) });
  assert.equal(withoutPoll({ term: 4 }), undefined);
  assert.equal(withoutPoll({ leader: 0 }), undefined);
});

test('a failed read of the Raft configuration neither restarts nor confirms the wait', () => {
  const view = observe({ ...strand(), observed: { configuration: null } });
  assert.deepEqual(trackNoContact(view, view.instances[2]!), { term: 3, since: ago(900) });
  assert.equal(isLossConfirmed(view, view.instances[2]!), false);
});

const recorded = { status: { replacing: { name: 'db-2', memberID: '3', incarnation: 'i2', since: ago(1) } } };
const removed = { observed: { configuration: configurationOf(2) } };
const unclaimed = { instance: { volume: volumeOf(2, { isTerminating: true }) } };
const forced = { kind: 'DeletePod', pod: podOf(2), isForced: true } as const;

test('the removal precedes the deletion of the claim, which precedes the forced deletion of the pod', () => {
  assert.equal(decide(observe(recorded)).action?.kind, 'RemoveMember');
  assert.equal(decide(observe({ ...recorded, ...removed })).action?.kind, 'DeleteVolume');
  for (const status of [recorded, {}])
    assert.partialDeepStrictEqual(decide(observe({ ...status, ...removed, ...unclaimed })).action, { isForced: true });
  for (const early of [removed, unclaimed, { ...removed, ...unclaimed, healing: {} }])
    assert.match(checkSafety(observe(early), forced) ?? '', /is not force-deleted/);
});

test('contact before the removal cancels the replacement', () => {
  assert.match(decide(observe({ ...recorded, leader: lastContact(10) })).plan.reason, /not replaced after all/);
});

test('a finalizer that outlasts the forced deletion is only reported', () => {
  const { action, plan } = decide(observe({ ...recorded, ...removed, ...unclaimed, pod: { awaitsFinalizer: true } }));
  assert.equal(action, null);
  assert.match(plan.blockers.join(), /data-db-2 is being deleted .* finalizers/);
});

test('an election before the removal does not use up the rate limit', () => {
  const replacements = [600, 1].map((seconds) => ({ name: 'db-2', at: ago(seconds) }));
  const { action } = decide(observe({ status: { ...recorded.status, replacements }, leader: { term: 4 } }));
  assert.equal(action?.kind, 'Record');
  assert.deepEqual(action.status, { replacing: undefined, replacements: replacements.slice(0, 1) });
});

test('a pod that has not joined loses its claim under the same conditions as a member', () => {
  const volume = volumeOf(2, { clusterId: null, memberId: null });
  const findAction = (change: Situation) =>
    decide(observe({ ...removed, instance: { volume }, ...change })).action?.kind;
  assert.equal(findAction({}), 'DeleteVolume');
  assert.equal(findAction({ instance: { volume: { ...volume, incarnation: null } } }), 'DisposeVolume');
  for (const change of [
    { healing: {} },
    { healing: { deadNodeAfterSeconds: 901 } },
    { healing: { deadNodeAfterSeconds: 900, mode: 'Disabled' } },
    { instance: { volume: { ...volume, ownerUid: null } } },
    { observed: { ...removed.observed, ...lacking('Volume') } },
  ] as const)
    assert.equal(findAction(change), undefined);
});

test('with the policy Retain, only a claim that is known to be empty is deleted', () => {
  const findAction = (incarnation: string | null) => {
    const volume = volumeOf(2, { incarnation, clusterId: null, memberId: null });
    return decide(observe({ ...removed, storage: { scaleDownPolicy: 'Retain' }, instance: { volume } })).action?.kind;
  };
  assert.equal(findAction('i2'), 'DeleteVolume');
  assert.equal(findAction(null), undefined, 'the claim may have lost its annotations');
});

function blockerOf(situation: Situation): string | null {
  const view = observe(situation);
  return deadNodeBlocker(view, view.instances[2]!);
}

test('only a member whose own disk is movable need not wait for the other voters to run for the whole delay', () => {
  const blockerWith = (movable: string) => {
    const successors = ['db-1', 'db-2'].map((name) => ({ name, lacks: null, isMovable: name === movable }));
    return blockerOf({ follower: { advancedMs: startMs }, observed: { successors } });
  };
  assert.equal(blockerWith('db-2'), null);
  assert.equal(blockerWith('db-1'), 'spec.healing.deadNodeAfterSeconds has not elapsed since the other voters started');
});

test('a claim that is already terminating needs no dry run, and a surplus member needs no successor', () => {
  assert.equal(blockerOf({ ...unclaimed, observed: { claimDeletions: [] } }), null);
  const status = { target: { replicas: 2, readReplicas: 0, generation: 1 } };
  assert.equal(blockerOf({ status, observed: lacking('Volume') }), null);
});

test('a member on a dead node is kept while its successor would get a failed template', () => {
  const failedTemplate = { hash: 'next', reason: 'ImagePullBackOff', message: 'no image' };
  const sets = { Voters: { ...votersSet, templateHash: 'next' }, Readers: null };
  assert.equal(
    blockerOf({ status: { failedTemplate }, observed: { sets, templateHashes: { Voters: 'next', Readers: 'next' } } }),
    'spec.healing.deadNodeAfterSeconds needs a pod template that works',
  );
});

test('a pod is not force-deleted without a quorum, or if it runs on no node', () => {
  const { pod, instance } = strand();
  const unscheduled = {
    pod: { ...pod, createdMs: 0 },
    instance: { volume: { ...instance!.volume!, isTerminating: true } },
  };
  for (const situation of [
    { ...unclaimed, observed: { configuration: null } },
    { ...removed, ...unscheduled },
  ])
    assert.equal(checkSafety(observe(situation), forced), 'pod db-2 is not force-deleted: it may still run a member');
});

test('the plan names what the successor lacks', () => {
  for (const [need, advice] of [
    ['StorageInformation', /StorageClasses \(rbac\.nodes\)$/],
    ['ZoneWithoutQuorum', /not to put a quorum into one zone$/],
    ['ZoneSpread', /a required zone spread/],
    ['LargerNode', /large enough for spec\.resources$/],
    ['Volume', /a provisioner or an Available PersistentVolume/],
    ['DelayedBinding', /check volumeBindingMode and claimRef/],
    ['UncontestedVolume', /may take the spare ones$/],
  ] as const)
    assert.match(blockerOf({ observed: lacking(need) })!, advice);
});
