/** Tests each refusal at its boundary, with proposals that no rule would make. decide.test.ts searches for harm. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../client/api/status.ts';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../api/types.ts';
import { unlessBlocked } from '../decide/blocked-actions.ts';
import { decide } from '../decide/decide.ts';
import { classifyUnschedulable } from '../observe/pods/pod-causes.ts';
import {
  clusterId,
  configurationOf,
  instanceOf,
  memberOf,
  peerOf,
  podOf,
  reportedStatusOf,
  settledOf,
  startMs,
  volumeOf,
  votersSet,
} from '../observe/testing/healthy.ts';
import { warnRefused } from '../observe/testing/warnings.ts';
import type { Observed, ObservedInstance } from '../observe/types.ts';
import type { Action } from '../plan/actions.ts';
import { action } from '../procedures/rule.ts';
import { statusOf } from '../status/status-of.ts';
import { isoTime, viewOf } from '../view/cluster-view.ts';
import { checkSafety } from './gate.ts';
import { manualReplacementRefusal } from './manual-replacement.ts';

type Changes = Readonly<Record<number, Partial<ObservedInstance>>>;

/** Voters led by db-0, healthy and up to date except for the changes. */
function cluster(
  voters: number,
  changes: Changes = {},
  spec: RaftClusterSpecInput = {},
  status: RaftClusterStatus = {},
): Observed {
  const leader = reportedStatusOf(0, { peers: [2, 3, 4, 5].map(peerOf), last_index: 9 });
  const instances = Array.from({ length: voters }, (_, ordinal) =>
    instanceOf(ordinal, {
      ...(ordinal === 0 ? { report: { kind: 'Responded', status: leader } } : {}),
      ...changes[ordinal],
    }),
  );
  const { replicas = voters } = spec;
  const target = { replicas: replicas || voters, readReplicas: 0, generation: 1 };
  const sets = { Voters: { ...votersSet, replicas: voters }, Readers: null };
  const pdb = voters < 3 ? { pdb: null } : {};
  return settledOf(
    { replicas, ...spec },
    { target, ...status },
    { instances, sets, configuration: configurationOf(voters), ...pdb },
  );
}

const down = (ordinal: number): Partial<ObservedInstance> => ({
  pod: podOf(ordinal, { isReady: false }),
  report: null,
});
const terminating = (ordinal: number): Partial<ObservedInstance> => ({
  volume: volumeOf(ordinal, { isTerminating: true }),
});
const outdated = (ordinal: number): Partial<ObservedInstance> => ({
  pod: podOf(ordinal, { templateHash: 'before', readyChangedMs: 0 }),
});

const stop = (ordinal: number): Action => ({ kind: 'DeletePod', pod: podOf(ordinal) });
const scale = (replicas: number): Action => ({
  kind: 'ScaleSet',
  set: 'Voters',
  replicas,
  start: 0,
  resourceVersion: '1',
});
function remove(ordinal: number): Action {
  const { id: memberId, name, incarnation } = memberOf(ordinal);
  return { kind: 'RemoveMember', memberId, name, incarnation, expectedConfigIndex: 9 };
}

const verdict = (observed: Observed, proposal: Action): string => checkSafety(viewOf(observed), proposal) ?? 'allowed';

function conditionOf(observed: Observed, type: string): string {
  const view = viewOf(observed);
  const found = statusOf(view, decide(view), view.status).conditions?.find((condition) => condition.type === type);
  return `${found?.status} ${found?.reason}`;
}

test('a voter is removed only if a quorum of the remaining voters is healthy', () => {
  const shrinking = (changes: Changes) => cluster(5, changes, { replicas: 3 });
  assert.equal(verdict(shrinking({ 4: down(4), 3: down(3) }), remove(4)), 'allowed');
  assert.equal(
    verdict(shrinking({ 4: down(4), 3: down(3), 2: down(2) }), remove(4)),
    'db-4 is not removed yet: without db-4, only 2 of the remaining 4 voters would be healthy',
  );
  assert.match(
    verdict(cluster(3, { 1: down(1), 2: down(2) }, { replicas: 1 }), remove(2)),
    /only 1 of the remaining 2/,
  );
});

test('a voter restarts only if the others are a healthy quorum, or are too few to be one', () => {
  assert.equal(verdict(cluster(5, { 1: down(1) }), stop(4)), 'allowed');
  assert.match(verdict(cluster(5, { 1: down(1), 2: down(2) }), stop(4)), /only 2 of the other 4 voters are healthy/);
  assert.match(verdict(cluster(3, { 1: down(1) }), stop(2)), /only 1 of the other 2 voters are healthy/);
  assert.match(verdict(cluster(2, { 0: down(0) }), stop(1)), /the other voter is not healthy/);
  assert.match(verdict({ ...cluster(3), configuration: null }, stop(1)), /no quorum confirms/);
  assert.equal(verdict(cluster(2), stop(1)), 'allowed');
  assert.equal(verdict(cluster(1), stop(0)), 'allowed');
});

test('a current member keeps its ordinal and its volume, and a healthy one is not replaced', () => {
  const volume = volumeOf(2);
  assert.match(verdict(cluster(3), scale(2)), /^db-2 is not stopped/);
  assert.match(verdict(cluster(3), remove(2)), /a new volume would not help/);
  for (const proposal of [
    { kind: 'DeleteVolume', volume, incarnation: volume.incarnation!, clusterId },
    { kind: 'DisposeVolume', volume, ownerUid: volume.ownerUid! },
    { kind: 'ReleaseVolume', volume },
  ] as const) {
    assert.match(verdict(cluster(3), proposal), /may hold the data of a current member/);
    assert.equal(verdict({ ...cluster(3), configuration: configurationOf(2) }, proposal), 'allowed');
  }
});

test('members that a bad certificate hides from the operator restart one at a time', () => {
  const report = { kind: 'Unreachable', error: 'expired', tlsFailure: 'Certificate' } as const;
  const verdictWith = (deletionDueMs: number | null): string => {
    const observed = cluster(5, { 1: { pod: podOf(1, { deletionDueMs }) } });
    const instances = observed.instances.map((instance) => ({ ...instance, report }));
    return verdict(
      { ...observed, instances, configuration: null, pdb: { minAvailable: 3, disruptionsAllowed: 1 } },
      stop(4),
    );
  };
  assert.equal(verdictWith(null), 'allowed');
  assert.notEqual(verdictWith(1), 'allowed');
});

test('a hidden member restarts only if a quorum of the others is both ready and known to be alive', () => {
  const hidden = { report: { kind: 'Unreachable', error: 'expired', tlsFailure: 'Certificate' } } as const;
  const verdictWith = (other: Partial<ObservedInstance>): string =>
    verdict({ ...cluster(3, { 0: hidden, 1: other, 2: hidden }), configuration: null }, stop(2));
  assert.equal(verdictWith(hidden), 'allowed');
  assert.match(verdictWith({ ...hidden, pod: podOf(1, { isReady: false }) }), /no quorum confirms/);
  assert.match(verdictWith({ report: { kind: 'Unreachable', error: 'timed out' } }), /no quorum confirms/);
});

test('a promotion drops no voter, and a member that must stay does not leave the Services', () => {
  const setVoters = (voters: number[]): Action => ({ kind: 'SetVoters', voters, expectedConfigIndex: 9 });
  assert.equal(verdict(cluster(3), setVoters([1, 2, 3, 4])), 'allowed');
  assert.notEqual(verdict(cluster(3), setVoters([1, 2, 4])), 'allowed');
  assert.notEqual(verdict(cluster(3), { kind: 'LeaveServices', slot: 'db-2' }), 'allowed');
});

test('a quorum recovery is refused at every step but the one after the acknowledgment', () => {
  const verdictAt = (step?: string): string => {
    const status = step === undefined ? {} : ({ quorumRecovery: { step } } as RaftClusterStatus);
    return verdict(cluster(3, {}, {}, status), {
      kind: 'RecoverQuorum',
      slot: 'db-0',
      clusterId: 'bb',
      nonce: 'n',
    });
  };
  assert.equal(verdictAt('Recovering'), 'allowed');
  for (const step of [undefined, 'Offered', 'StoppingOthers', 'Done'])
    assert.notEqual(verdictAt(step), 'allowed', step);
});

test("another's volume and an unmarked volume of a member are kept, and a deletion frees volumes only under Delete", () => {
  const dispose: Action = { kind: 'DisposeVolume', volume: volumeOf(2), ownerUid: 'cluster-uid' };
  const foreign = cluster(3, { 2: { volume: volumeOf(2, { ownerUid: 'another' }) } });
  assert.notEqual(verdict({ ...foreign, configuration: configurationOf(2) }, dispose), 'allowed');
  assert.notEqual(verdict(cluster(3, { 2: { volume: volumeOf(2, { incarnation: null }) } }), dispose), 'allowed');
  assert.notEqual(verdict({ ...cluster(3), configuration: null }, dispose), 'allowed');
  for (const reclaimPolicy of ['Retain', 'Delete'] as const) {
    const { cluster: live, ...observed } = cluster(3, {}, { storage: { reclaimPolicy } });
    const deleted = { ...live, metadata: { ...live.metadata, deletionTimestamp: '2026-01-02T00:00:00Z' } };
    assert.equal(verdict({ ...observed, cluster: deleted }, dispose) === 'allowed', reclaimPolicy === 'Delete');
  }
});

test('a refusal holds back the preparatory step too, and ends the reconciliation unless the rule is skippable', () => {
  const transfer = action({ kind: 'TransferLeader', to: 2, toName: 'db-1' }, 'db-0', '');
  const proposal = action(stop(0), 'db-0', '', transfer);
  assert.equal(unlessBlocked(viewOf(cluster(3)), proposal), transfer);
  assert.equal(unlessBlocked(viewOf(cluster(3, { 2: down(2) })), proposal).kind, 'Wait');
  assert.equal(unlessBlocked(viewOf(cluster(3, { 2: down(2) })), proposal, true).kind, 'Note');
});

test('with several deleted claims, every refusal and condition names the same pod, and none while it stops', () => {
  const stopping = { ...terminating(1), pod: podOf(1, { deletionDueMs: 1, isReady: false }) };
  for (const first of [terminating(1), { ...terminating(1), ...down(1) }, stopping]) {
    const observed = cluster(3, { 1: first, 2: terminating(2) });
    const view = viewOf(observed);
    const texts = [
      ...view.instances.map((instance) => manualReplacementRefusal(view, instance)),
      ...[0, 1, 2].map((ordinal) => verdict(observed, stop(ordinal))),
      ...statusOf(view, decide(view), observed.cluster.status).conditions!.map(({ message }) => message),
    ];
    const named = [...new Set(texts.join().match(/delete pod db-\d|delete no pod until db-\d/g))];
    assert.deepEqual(named, [first === stopping ? 'delete no pod until db-1' : 'delete pod db-1']);
  }
});

test('a pod keeps its terminating volume unless the other voters can replace the member', () => {
  const advice = /the cluster depends on volume data-db-0, which is being deleted: take a snapshot/;
  const only = cluster(1, { 0: { ...terminating(0), ...outdated(0) } });
  assert.match(decide(viewOf(only)).plan.reason, advice);
  assert.equal(conditionOf(only, 'Stalled'), 'True VolumeTerminating');
  assert.equal(conditionOf(only, 'Degraded'), 'True VolumeTerminating');
  assert.match(verdict(cluster(2, { 0: terminating(0) }), stop(0)), advice);
  assert.match(verdict(cluster(1, { 0: terminating(0) }, { replicas: 0 }), scale(0)), advice);
  assert.match(verdict(cluster(3, { 0: terminating(0) }, { replicas: 1 }), remove(2)), advice);
  assert.equal(verdict(cluster(3, { 0: terminating(0) }), stop(0)), 'allowed');
  assert.equal(verdict(cluster(3, { 0: terminating(0) }, { replicas: 0 }), scale(0)), 'allowed');
  assert.equal(verdict(cluster(3, { 1: terminating(1), 2: terminating(2) }, { replicas: 1 }), remove(2)), 'allowed');
  assert.equal(conditionOf(cluster(3, { 0: terminating(0) }), 'Stalled'), 'False NotStalled');
});

test('a failed template outlasts its pod, until it changes or a pod becomes ready with it', () => {
  const remembered = (observed: Observed) => {
    const view = viewOf(observed);
    return statusOf(view, decide(view), view.status).failedTemplate;
  };
  const old = { 0: outdated(0), 1: outdated(1) };
  const pending = podOf(2, {
    isReady: false,
    phase: 'Pending',
    node: null,
    unschedulable: classifyUnschedulable('Insufficient cpu'),
  });
  const failedTemplate = remembered(cluster(3, { ...old, 2: { pod: pending, report: null } }));
  assert.equal(failedTemplate?.reason, 'Unschedulable');
  const refused = { pod: null, report: null, warning: warnRefused('exceeded quota') };
  assert.equal(remembered(cluster(3, { ...old, 2: refused }))?.reason, 'PodRefused');
  assert.equal(remembered(cluster(3, { ...old, 2: down(2) })), undefined, 'the pod is still starting');

  const scaledIn = cluster(2, old, {}, { failedTemplate });
  assert.match(
    decide(viewOf(scaledIn)).plan.reason,
    /^db-1 is not restarted yet: .*Insufficient cpu.*spec\.restartedAt/,
  );
  assert.equal(conditionOf(scaledIn, 'Stalled'), 'True TemplateFailed');
  assert.deepEqual(remembered(scaledIn), failedTemplate);
  assert.equal(remembered(cluster(3, old, {}, { failedTemplate })), undefined);

  const edited = { ...scaledIn, templateHashes: { Voters: 'next', Readers: 'next' } };
  assert.match(verdict(edited, stop(1)), /has failed/, 'the StatefulSet still has the failed template');
  const applied = { ...edited, sets: { Voters: { ...votersSet, replicas: 2, templateHash: 'next' }, Readers: null } };
  assert.equal(decide(viewOf(applied)).action?.kind, 'DeletePod');
  assert.equal(remembered(applied), undefined);
});

test('a member that has only crashed keeps its pod and its volume while the template has failed', () => {
  const failedTemplate = { hash: 'now', reason: 'ImagePullBackOff', message: 'pod db-4 cannot pull its image' };
  const status = reportedStatusOf(0, { peers: [peerOf(2)], last_index: 9 });
  const old: Changes = { 0: { ...outdated(0), report: { kind: 'Responded', status } }, 1: outdated(1) };
  const crashed = { pod: podOf(2, { templateHash: 'before', isReady: false, createdMs: 0 }), report: null };
  const members = [{ name: 'db-2', role: 'Follower', ready: false, lostSince: '2026-01-01T00:00:00Z' }] as const;
  const halted = cluster(3, { ...old, 2: crashed }, {}, { failedTemplate, members: [...members] });
  assert.match(verdict(halted, stop(2)), /the pod template has failed/);
  assert.match(verdict(halted, remove(2)), /the pod template has failed/);
  assert.equal(verdict(cluster(3, { ...old, 2: crashed }), stop(2)), 'allowed');

  // The template's pod runs now, and cannot become ready until the crashed members are back.
  const waiting = cluster(3, { ...old, 1: { pod: podOf(1, { isReady: false }) }, 2: crashed }, {}, { failedTemplate });
  assert.equal(verdict({ ...waiting, configuration: null }, stop(2)), 'allowed');
});

test('a failed template no longer stalls the cluster once the spec is fixed', () => {
  const failedTemplate = { hash: 'now', reason: 'ImagePullBackOff', message: 'pod db-2 cannot pull its image' };
  const halted = cluster(2, { 0: outdated(0), 1: outdated(1) }, {}, { failedTemplate });
  const edited = { ...halted, templateHashes: { Voters: 'next', Readers: 'next' } };
  assert.equal(conditionOf(edited, 'Stalled'), 'False NotStalled');
});

test('a refused hibernation advises raising spec.replicas, without which no member is replaced', () => {
  const { plan } = decide(
    viewOf(cluster(1, { 0: terminating(0) }, { replicas: 0 }, { hibernation: { replicas: 1, readReplicas: 0 } })),
  );
  assert.match(plan.reason, /^the cluster does not hibernate yet: .*spec\.replicas/);
});

test('a refused hibernation keeps the disruption budget, because its pods keep running', () => {
  const budgetWith = (changes: Parameters<typeof cluster>[1]) => {
    const observed = cluster(3, changes, { replicas: 0 }, { hibernation: { replicas: 3, readReplicas: 0 } });
    return decide(viewOf({ ...observed, pdb: { minAvailable: 2, disruptionsAllowed: 1 } })).desired.minAvailable;
  };
  assert.equal(budgetWith({ 0: terminating(0), 1: terminating(1) }), 2);
  assert.equal(budgetWith({}), null);
});

test("a member's volume is kept although it has lost its annotations", () => {
  const volume = volumeOf(2, { incarnation: null, clusterId: null, memberId: null });
  const observed = cluster(3, { 2: { volume } });
  const dispose = { kind: 'DisposeVolume', volume, ownerUid: volume.ownerUid! } as const;
  assert.match(verdict(observed, dispose), /may hold the data of a current member/);
  assert.equal(verdict({ ...observed, configuration: configurationOf(2) }, dispose), 'allowed');
});

test('an unavailable voter is not removed while it has the only volume that is not terminating', () => {
  const shrinking = (changes: Changes) => cluster(3, { ...changes, 2: down(2) }, { replicas: 2 });
  assert.match(verdict(shrinking({ 0: terminating(0), 1: terminating(1) }), remove(2)), /are being deleted/);
  assert.equal(verdict(shrinking({ 0: terminating(0) }), remove(2)), 'allowed');
});

test('raising the start ordinal stops no member', () => {
  const shift = { kind: 'ScaleSet', set: 'Voters', replicas: 3, start: 1, resourceVersion: '1' } as const;
  assert.match(verdict(cluster(3), shift), /^db-0 is not stopped/);
});

test('a member that only the operator cannot reach is not replaced', () => {
  const unreachable = (
    contactMs: number,
    failure: { error: string; tlsFailure?: 'Certificate' } = { error: 'timed out' },
    isReady = false,
  ) => {
    const status = reportedStatusOf(0, {
      peers: [peerOf(2), { ...peerOf(3), last_contact_ms: contactMs }],
      last_index: 9,
    });
    const changes: Changes = {
      0: { report: { kind: 'Responded', status } },
      2: { pod: podOf(2, { createdMs: 0, isReady }), report: { kind: 'Unreachable', ...failure } },
    };
    return cluster(
      3,
      changes,
      {},
      { members: [{ name: 'db-2', role: 'Follower', ready: false, lostSince: '2026-01-01T00:00:00Z' }] },
    );
  };
  assert.match(verdict(unreachable(9_999), remove(2)), /a new volume would not help/);
  assert.match(verdict(unreachable(10_000, undefined, true), remove(2)), /a new volume would not help/);
  assert.equal(verdict(unreachable(10_000), remove(2)), 'allowed');
  assert.match(
    verdict(unreachable(10_000, { error: 'certificate has expired', tlsFailure: 'Certificate' }), remove(2)),
    /TLS handshake.*has expired/,
  );
});

test('a budget protects a terminating last copy at any size, and a refused hibernation stays available', () => {
  const budget = (observed: Observed) => decide(viewOf(observed)).desired.minAvailable;
  const refused = cluster(1, { 0: terminating(0) }, { replicas: 0 }, { hibernation: { replicas: 1, readReplicas: 0 } });
  assert.deepEqual(
    [cluster(1), cluster(1, { 0: terminating(0) }), cluster(2, { 0: terminating(0) }), refused].map(budget),
    [null, 1, 2, 1],
  );
  assert.equal(conditionOf(refused, 'Available'), 'True QuorumServes');
});

test('the plan is not Steady while a pod restarts', () => {
  assert.equal(decide(viewOf(cluster(3, { 2: down(2) }))).plan.reason, 'pod db-2 is not ready yet');
});

const reporting = (ordinal: number, change: Partial<ApiStatus>): Partial<ObservedInstance> => ({
  report: { kind: 'Responded', status: reportedStatusOf(ordinal, change) },
});

test('a removal needs a quorum that lists the member, and never takes the last voter', () => {
  const unconfirmed = 'db-2 is not removed: no quorum confirms that it is a member';
  for (const observed of [
    cluster(2),
    { ...cluster(3), configuration: null },
    { ...cluster(3), configuration: configurationOf(2) },
  ])
    assert.equal(verdict(observed, remove(2)), unconfirmed);
  assert.equal(
    verdict(cluster(1, { 0: reporting(0, { data_directory_deleted: true }) }), remove(0)),
    'db-0 is not replaced: db-0 is the last voter',
  );
});

test('a learner is restarted or removed whatever the health of the voters', () => {
  const configuration = {
    ...configurationOf(3),
    members: [...configurationOf(3).members, memberOf(3, { role: 'Learner' })],
  };
  const observed = { ...cluster(4, { 1: down(1), 2: down(2) }, { replicas: 3 }), configuration };
  assert.equal(verdict(observed, stop(3)), 'allowed');
  assert.equal(verdict(observed, remove(3)), 'allowed');
});

test('a scale-down awaits an unhealthy remaining voter, unless only the removal can free capacity for it', () => {
  const unschedulable = classifyUnschedulable('3 Insufficient cpu');
  const pending = {
    pod: podOf(1, { isReady: false, phase: 'Pending', node: null, createdMs: 0, unschedulable }),
    report: null,
  };
  const verdictAfter = (seconds: number, changes: Changes) => {
    const members = [
      { name: 'db-1', role: 'Follower' as const, ready: false, lostSince: isoTime(startMs - seconds * 1000) },
    ];
    const observed = cluster(6, { 5: { pod: null, report: null }, ...changes }, { replicas: 3 }, { members });
    return verdict({ ...observed, configuration: configurationOf(5) }, remove(4));
  };
  const refusal = 'db-4 is not removed yet: the remaining voter db-1 must be healthy first';
  assert.equal(verdictAfter(300, { 1: pending }), 'allowed');
  assert.equal(verdictAfter(299, { 1: pending }), refusal);
  assert.equal(
    verdictAfter(300, { 1: pending, 5: down(5) }),
    refusal,
    "a removed member's pod is about to free capacity",
  );
  assert.equal(verdictAfter(300, { 1: { pod: null, report: null } }), refusal);
  assert.equal(verdictAfter(300, { 1: { ...pending, pod: { ...pending.pod, unschedulable: null } } }), refusal);
});

test('a surplus voter stays until a missing voter has joined', () => {
  const configuration = { ...configurationOf(3), members: [0, 1, 3].map((ordinal) => memberOf(ordinal)) };
  assert.equal(
    verdict({ ...cluster(4, {}, { replicas: 3 }), configuration }, remove(3)),
    'db-3 is not removed yet: only 2 of the desired 3 voters would remain',
  );
});

test('a pod that does not contribute to the quorum may stop while another voter is down', () => {
  const fenced = podOf(2, { node: { ...podOf(2).node!, isReady: false, isOutOfService: true } });
  for (const change of [reporting(2, { state: 'Parked', reason: 'Damaged' }), { pod: fenced }])
    assert.equal(verdict(cluster(3, { 1: down(1), 2: change }), stop(2)), 'allowed');
});

test('a serving member restarts only once the StatefulSet controller has observed the proven template', () => {
  const verdictWith = (isObserved: boolean) => {
    const sets = { Voters: { ...votersSet, isObserved, proven: { hash: 'now', format: 1 } }, Readers: null };
    return verdict({ ...cluster(3), sets, templateHashes: { Voters: 'next', Readers: 'next' } }, stop(2));
  };
  assert.equal(verdictWith(true), 'allowed');
  assert.equal(verdictWith(false), 'db-2 is not restarted yet: its StatefulSet holds an unproven pod template');
});

test('without a quorum, every pod of a bootstrapped cluster keeps its ordinal', () => {
  const shrink = (changes: Changes, status: RaftClusterStatus = {}) =>
    verdict({ ...cluster(3, changes, {}, status), configuration: null }, scale(2));
  assert.equal(shrink({}), 'db-2 is not stopped: it may still be a member');
  assert.equal(shrink({ 2: { pod: null, report: null } }), 'allowed');
  assert.equal(shrink({}, { hasFormed: undefined }), 'allowed');
});

test('scaling is checked only for the ordinals that the StatefulSet runs now', () => {
  const alone = { Voters: { ...votersSet, start: 1, replicas: 1 }, Readers: null };
  const keep = { kind: 'ScaleSet', set: 'Voters', replicas: 1, start: 1, resourceVersion: '1' } as const;
  assert.equal(verdict({ ...cluster(3), sets: alone }, keep), 'allowed');
  const endangered = cluster(1, { 0: terminating(0) }, { replicas: 0 });
  const sets = { ...endangered.sets, Readers: { ...votersSet, replicas: 0 } };
  assert.equal(verdict({ ...endangered, sets }, { ...keep, set: 'Readers', start: 0, replicas: 0 }), 'allowed');
});

test('a StatefulSet is deleted only by a restore that has stopped every pod', () => {
  const deleteSet = { kind: 'DeleteSet', set: 'Voters', uid: 'set-uid', resourceVersion: '1' } as const;
  const gone = { pod: null, report: null };
  const verdictAt = (step: 'Stopping' | 'Deleting', changes: Changes) =>
    verdict(cluster(2, changes, {}, { restore: { step, since: '' } }), deleteSet);
  assert.equal(verdictAt('Deleting', { 0: gone, 1: gone }), 'allowed');
  assert.equal(verdictAt('Deleting', { 0: gone }), 'no restore has stopped the members');
  assert.equal(verdictAt('Stopping', { 0: gone, 1: gone }), 'no restore has stopped the members');
});

test('the refusal to remove the last lasting copy names the terminating volumes of the serving voters', () => {
  const changes = {
    0: terminating(0),
    1: terminating(1),
    2: reporting(2, { data_directory_deleted: true }),
    3: down(3),
  };
  assert.match(
    verdict(cluster(4, changes, { replicas: 3 }), remove(3)),
    /^db-3 is not removed yet: the cluster depends on volumes data-db-0 and data-db-1, which are being deleted/,
  );
});
