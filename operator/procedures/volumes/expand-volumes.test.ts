/** Tests volume sizing: when volumes expand, when an expansion is reverted, and when it requires a pod restart. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import {
  configurationOf,
  ledInstances,
  podOf,
  reportedStatusOf,
  settledOf,
  startMs,
  volumeOf,
} from '../../observe/testing/healthy.ts';
import type { ObservedInstance, PodView, VolumeView } from '../../observe/types.ts';
import { statusOf } from '../../status/status-of.ts';
import { type ClusterView, viewOf } from '../../view/cluster-view.ts';
import { type Changes, type Scene, testRule } from '../testing/rule-cases.ts';
import { chooseLargerSize, expandVolumes, revertExpansion } from './expand-volumes.ts';

const gibibytes = (count: number): number => count * 2 ** 30;

function decideOf(size: string, volume: Partial<VolumeView>, pod: Partial<PodView> = { createdMs: 0 }) {
  const instances = ledInstances([1, { volume: volumeOf(1, volume), pod: podOf(1, pod) }]);
  const others = instances.map((instance) =>
    instance.ordinal === 1
      ? instance
      : { ...instance, volume: volumeOf(instance.ordinal, { requestedBytes: gibibytes(10) }) },
  );
  return decide(viewOf(settledOf({ storage: { size } }, {}, { instances: others })));
}

test('a failed expansion is lowered to the desired size, but never below the capacity', () => {
  const failed = { requestedBytes: gibibytes(10_240), capacityBytes: gibibytes(5), hasGrowthFailed: true };
  const { action } = decideOf('10Gi', failed);
  assert.ok(action?.kind === 'GrowVolume');
  assert.deepEqual([action.volume.name, action.size], ['data-db-1', '10Gi']);
  assert.equal(decideOf('10Gi', { requestedBytes: gibibytes(20), capacityBytes: gibibytes(20) }).action, null);
});

test('a pod restarts only if its file system has not resized online for minutes', () => {
  const grown = { requestedBytes: gibibytes(10), capacityBytes: gibibytes(5) };
  assert.equal(decideOf('10Gi', { ...grown, resizePendingSinceMs: startMs - 240_000 }).action, null);
  const { action, plan } = decideOf('10Gi', { ...grown, resizePendingSinceMs: startMs - 360_000 });
  assert.equal(action, null);
  assert.match(plan.reason, /the rollout is waiting until db-\d has been ready for 5 s/);
  const together = { createdMs: startMs - 360_000 };
  const isDue =
    decideOf('10Gi', { ...grown, resizePendingSinceMs: startMs - 360_000 }, together).plan.action !== 'Steady';
  assert.ok(isDue, 'Kubernetes tells times in whole seconds: a pod of the same one may have started before');
  const restarted = { createdMs: startMs - 350_000 };
  const again = decideOf('10Gi', { ...grown, resizePendingSinceMs: startMs - 360_000 }, restarted);
  assert.equal(again.plan.action, 'Steady', 'a restart has not helped');
});

const growing = { storage: { size: '4Gi', growTo: '100Gi' } };
const hoursAgo = (hours: number): string => new Date(startMs - hours * 3_600_000).toISOString();

type Filling = {
  readonly spec?: RaftClusterSpecInput;
  readonly status?: RaftClusterStatus;
  /** The fields common to all volumes. */
  readonly volumes?: Partial<VolumeView>;
};

/** Three 4 GiB volumes. The second has this much free space, or null if its member does not report it. */
function filling(
  freeGibibytes: number | null,
  { spec = growing, status = {}, volumes = {} }: Filling = {},
): ClusterView {
  const sizes = { requestedBytes: gibibytes(4), capacityBytes: gibibytes(4), ...volumes };
  const instances = ledInstances().map((instance): ObservedInstance => {
    const { ordinal, report } = instance;
    const free = ordinal === 1 ? freeGibibytes : 2;
    const disk = free === null ? {} : { disk_free_bytes: gibibytes(free), disk_size_bytes: gibibytes(4) };
    assert.ok(report?.kind === 'Responded');
    return {
      ...instance,
      volume: volumeOf(ordinal, sizes),
      report: { ...report, status: { ...report.status, ...disk } },
    };
  });
  return viewOf(settledOf(spec, status, { instances }));
}

function chosenSize(view: ClusterView): string | undefined {
  const { action } = decide(view);
  return action?.kind === 'Record' ? action.status.volumeGrowth?.size : undefined;
}

test('all volumes expand by a quarter when one has less than a fifth free, up to storage.growTo', () => {
  assert.equal(chosenSize(filling(0.81)), undefined);
  assert.equal(chosenSize(filling(0.79)), '5Gi');
  assert.equal(chosenSize(filling(0.79, { spec: { storage: { size: '4Gi', growTo: '4500Mi' } } })), '4500Mi');
  assert.equal(chosenSize(filling(0.79, { spec: { storage: { size: '4Gi' } } })), undefined);
});

test('a higher free space threshold makes volumes expand earlier', () => {
  const early = { spec: { ...growing, config: { minFreeSpace: '1Gi' } } };
  assert.equal(chosenSize(filling(1.6, early)), undefined);
  assert.equal(chosenSize(filling(1.4, early)), '5Gi');
});

test('volumes expand again only after six hours and after the previous expansion has finished', () => {
  const after = (hours: number) => ({ status: { volumeGrowth: { size: '4Gi', at: hoursAgo(hours) } } });
  assert.equal(chosenSize(filling(0.5, after(5.9))), undefined);
  assert.equal(chosenSize(filling(0.5, after(6))), '5Gi');
  assert.equal(chosenSize(filling(0.5, { volumes: { requestedBytes: gibibytes(6) } })), undefined);
});

test('the chosen size applies to all volumes, unless the size in the spec is larger', () => {
  const status = { volumeGrowth: { size: '5Gi', at: hoursAgo(0) } };
  const sizeFor = (size: string) => {
    const { action } = decide(filling(2, { spec: { storage: { size, growTo: '100Gi' } }, status }));
    return action?.kind === 'GrowVolume' ? [action.volume.name, action.size] : action;
  };
  assert.deepEqual(sizeFor('4Gi'), ['data-db-0', '5Gi']);
  assert.deepEqual(sizeFor('20Gi'), ['data-db-0', '20Gi']);
  const larger = { requestedBytes: gibibytes(9), capacityBytes: gibibytes(9) };
  assert.equal(decide(filling(2, { status, volumes: larger })).action, null, 'what somebody else has enlarged stays');
});

test('after the status is lost, volumes expand from their actual size', () => {
  const larger = { requestedBytes: gibibytes(9), capacityBytes: gibibytes(9) };
  assert.equal(chosenSize(filling(0.5, { volumes: larger })), '12Gi');
});

test('lowering storage.growTo reverts a failed expansion', () => {
  const failed = { requestedBytes: gibibytes(8), capacityBytes: gibibytes(4), hasGrowthFailed: true };
  const spec = { storage: { size: '4Gi', growTo: '6Gi' } };
  const chosen = (size: string) => ({ volumeGrowth: { size, at: hoursAgo(1) } });
  assert.equal(chosenSize(filling(0.5, { spec, volumes: failed, status: chosen('8Gi') })), '6Gi');
  const { action } = decide(filling(0.5, { spec, volumes: failed, status: chosen('6Gi') }));
  assert.equal(action?.kind === 'GrowVolume' && action.size, '6Gi');
  const given = { requestedBytes: gibibytes(8), capacityBytes: gibibytes(8) };
  assert.equal(decide(filling(2, { spec, volumes: given, status: chosen('8Gi') })).action, null, 'none shrinks');
});

test('blocked automatic expansion is explained in the plan and status, and never makes the cluster unready', () => {
  const status = { volumeGrowth: { size: '4Gi', at: hoursAgo(0) } };
  const reached = { storage: { size: '4Gi', growTo: '4Gi' } };
  for (const [view, why] of [
    [filling(null), /: db-1 does not report its disk usage$/],
    [filling(0, { spec: reached }), /^the volume of db-1 is filling up and has reached storage\.growTo$/],
    [filling(2, { volumes: { canExpand: false } }), /: the storage class of data-db-0 does not allow it$/],
    [filling(0, { status }), /possible at 2026-01-02T09:04:05\.000Z, six hours after the last one$/],
  ] as const) {
    const decision = decide(view);
    assert.equal(decision.action, null);
    assert.match(decision.plan.reason, why);
    const since = { ...view.status, plan: { ...decision.plan, blockers: [], since: hoursAgo(24) } };
    const { conditions = [] } = statusOf(view, decision, { ...since, observedGeneration: 1 });
    const found = (type: string) => conditions.find((condition) => condition.type === type);
    assert.deepEqual([found('StorageReady')?.status, found('StorageReady')?.reason], ['True', 'GrowthHeldUp']);
    assert.deepEqual([found('Ready')?.status, found('Stalled')?.status], ['True', 'False']);
  }
});

test('a cluster is ready during automatic expansion, but not while volumes are below the size in the spec', () => {
  const status = { volumeGrowth: { size: '5Gi', at: hoursAgo(0) } };
  const readyWith = (size: string) => {
    const view = filling(0.5, { spec: { storage: { size, growTo: '100Gi' } }, status });
    const { conditions = [] } = statusOf(view, decide(view), view.status);
    return conditions.filter(({ type }) => type === 'Ready' || type === 'StorageReady').map((one) => one.status);
  };
  assert.deepEqual(readyWith('4Gi'), ['True', 'True']);
  assert.deepEqual(readyWith('8Gi'), ['False', 'False']);
});

/** Two members with 9 GiB volumes, and a new member whose volume has the size of the claim template. */
function joining(volume: Partial<VolumeView>) {
  const incarnation = 'new';
  const empty = volumeOf(2, { incarnation, clusterId: null, memberId: null, ...volume });
  const {
    cluster_id: _,
    member_id: __,
    ...known
  } = reportedStatusOf(2, { incarnation, state: 'Parked', reason: 'NoData' });
  const instances = ledInstances([2, { volume: empty, report: { kind: 'Responded', status: known } }]).map(
    (instance) =>
      instance.ordinal === 2
        ? instance
        : {
            ...instance,
            volume: volumeOf(instance.ordinal, { requestedBytes: gibibytes(9), capacityBytes: gibibytes(9) }),
          },
  );
  return decide(viewOf(settledOf({ storage: { size: '4Gi' } }, {}, { instances, configuration: configurationOf(2) })));
}

test('a new member joins after its volume has expanded to the size of the others', () => {
  const template = { requestedBytes: gibibytes(4), capacityBytes: gibibytes(4) };
  const { action } = joining(template);
  assert.deepEqual(action?.kind === 'GrowVolume' && [action.volume.name, action.size], ['data-db-2', '9Gi']);
  const asked = joining({ ...template, requestedBytes: gibibytes(9) });
  assert.equal(asked.action, null);
  assert.equal(asked.plan.reason, 'db-2 joins after its volume has expanded to 9Gi');
  const grown = { requestedBytes: gibibytes(9), capacityBytes: gibibytes(9) };
  assert.equal(joining(grown).action?.kind, 'AddLearner');
  assert.equal(
    joining({ ...template, canExpand: false }).action?.kind,
    'AddLearner',
    'a smaller one is better than none',
  );
});

test('volumes expand even while full disks have broken the quorum', () => {
  const spec = { storage: { size: '8Gi' } };
  const { observed } = filling(2, { spec });
  const stopped = { ...observed, configuration: null, configurationError: 'nobody answers' };
  assert.equal(decide(viewOf(stopped)).action?.kind, 'GrowVolume');
});

const withVolume = (volume: Partial<VolumeView>, name = 'db-1'): Scene => ({
  spec: { storage: { size: '1Gi' } },
  changes: { [name]: { volume } },
});
const small = { requestedBytes: gibibytes(0.5), capacityBytes: gibibytes(0.5) };
const overdrawn = { ...small, requestedBytes: gibibytes(2) };

testRule(expandVolumes, {
  'a small volume expands to the size in the spec': [
    withVolume(small),
    'GrowVolume data-db-1: spec.storage.size is 1Gi',
  ],
  'the plan names a volume whose class forbids expansion': [
    withVolume({ ...small, canExpand: false }),
    'volume data-db-1 cannot be expanded: its storage class does not allow it',
  ],
  'a surplus volume does not expand': [withVolume(small, 'db-3'), null],
  'an unbound claim does not expand': [withVolume({ ...small, phase: 'Pending' }), null],
});
testRule(revertExpansion, {
  'a request beyond the desired size is lowered': [
    withVolume(overdrawn),
    'GrowVolume data-db-1: the volume cannot be expanded beyond 1Gi',
  ],
  'a request is not lowered to the capacity': [withVolume({ requestedBytes: gibibytes(2) }), null],
  'the request of an unbound claim is not lowered': [withVolume({ ...overdrawn, capacityBytes: null }), null],
});
for (const [kind, volume] of [
  ['terminating', { isTerminating: true }],
  ['retained', { isReleased: true }],
  ['foreign', { incarnation: null, otherApplication: 'etcd' }],
] as const) {
  testRule(expandVolumes, { [`a ${kind} volume does not expand`]: [withVolume({ ...small, ...volume }), null] });
  testRule(revertExpansion, {
    [`a ${kind} volume keeps its request`]: [withVolume({ ...overdrawn, ...volume }), null],
  });
}

const roomy = { reports: { disk_free_bytes: gibibytes(1), disk_size_bytes: gibibytes(1) } };
const full = { reports: { disk_free_bytes: 0, disk_size_bytes: gibibytes(1) } };
const automatic = (changes: Changes, status: RaftClusterStatus = {}): Scene => ({
  spec: { storage: { size: '1Gi', growTo: '4Gi' } },
  status,
  changes: { 'db-0': roomy, 'db-1': roomy, 'db-2': roomy, ...changes },
});

/** 8Gi was chosen before storage.growTo was lowered to 4Gi. Only db-1 may lack that size. */
function lowered(requested: number, capacity: number, hasGrowthFailed: boolean): Scene {
  const sized = (request: number, size: number) => ({
    requestedBytes: gibibytes(request),
    capacityBytes: gibibytes(size),
  });
  const grown = { ...roomy, volume: sized(8, 8) };
  const changes = {
    'db-0': grown,
    'db-1': { ...roomy, volume: { ...sized(requested, capacity), hasGrowthFailed } },
    'db-2': grown,
  };
  return automatic(changes, { volumeGrowth: { size: '8Gi', at: hoursAgo(1) } });
}
const LOWERED =
  'Record db: Expanding the volumes to 4Gi: the storage cannot provide more, and storage.growTo was lowered';

testRule(chooseLargerSize, {
  'a full volume causes an expansion': [
    automatic({ 'db-1': full }),
    'Record db: Expanding the volumes to 2Gi: the volume of db-1 is filling up',
  ],
  'a full surplus volume causes no expansion': [automatic({ 'db-3': full }), null],
  'a full terminating volume causes no expansion': [
    automatic({ 'db-1': { ...full, volume: { isTerminating: true } } }),
    null,
  ],
  'a member without a pod or volume does not hold up automatic expansion': [
    automatic({ 'db-1': { pod: null, volume: null } }),
    null,
  ],
  'an unresponsive member does not hold up automatic expansion': [automatic({ 'db-1': { reports: null } }), null],
  'no larger size is chosen while a claim requests less than the current one': [
    automatic({ 'db-1': { ...full, volume: small } }),
    null,
  ],
  'a lowered storage.growTo replaces a size that one claim was refused': [lowered(1, 1, false), LOWERED],
  'a lowered storage.growTo replaces a size that one volume failed to reach': [lowered(8, 1, true), LOWERED],
  'a lowered storage.growTo does not interrupt a running expansion': [lowered(8, 1, false), null],
  'a lowered storage.growTo cannot revert a volume that already has that capacity': [lowered(8, 4, true), null],
});
