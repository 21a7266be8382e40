/** One observation for each safety guarantee that the gate does not enforce. decide.test.ts searches all states. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../client/api/status.ts';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../api/types.ts';
import {
  clusterId,
  configurationOf,
  instanceOf,
  ledInstances,
  memberOf,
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
import { continueReplacement } from '../procedures/healing/replace-member.ts';
import { isConfigured, viewOf } from '../view/cluster-view.ts';
import { decide } from './decide.ts';

const decideOn = (observed: Observed): Decision => decide(viewOf(observed));
const reporting = (status: ApiStatus): Partial<ObservedInstance> => ({ report: { kind: 'Responded', status } });
const targetOf = (replicas: number) => ({ target: { replicas, readReplicas: 0, generation: 1 } });
const setOf = (replicas: number): Observed['sets'] => ({ Voters: { ...votersSet, replicas }, Readers: null });

function emptyInstance(ordinal: number, incarnation = `i${ordinal}`): ObservedInstance {
  const { cluster_id: _, member_id: __, role: ___, ...status } = reportedStatusOf(ordinal, { incarnation });
  const volume = volumeOf(ordinal, { incarnation, clusterId: null, memberId: null });
  return instanceOf(ordinal, { volume, ...reporting({ ...status, state: 'Parked', reason: 'NoData' }) });
}

function emptyCluster(status: RaftClusterStatus, change: Partial<Observed> = {}): Observed {
  const instances = [0, 1, 2].map((ordinal) => emptyInstance(ordinal));
  return settledOf({}, status, { instances, configuration: null, configurationError: 'no member', ...change });
}

const isBootstrap = ({ action }: Decision): boolean =>
  action?.kind === 'Bootstrap' || (action?.kind === 'Record' && action.status.founding !== undefined);
const unformed = { hasFormed: false, clusterID: undefined };

test('empty members are bootstrapped only if the cluster has never existed, and only with one record', () => {
  const { action } = decideOn(emptyCluster(unformed));
  assert.ok(action?.kind === 'Record' && action.status.founding !== undefined);
  const { founding } = action.status;
  assert.partialDeepStrictEqual(decideOn(emptyCluster({ ...unformed, founding })).action, {
    kind: 'Bootstrap',
    record: { cluster_id: founding.cluster_id },
  });
  assert.ok(!isBootstrap(decideOn(emptyCluster({}))));
  const leftOver = instanceOf(3, { report: null, pod: null, volume: volumeOf(3, { isTerminating: true }) });
  assert.ok(!isBootstrap(decideOn(emptyCluster(unformed, { instances: [...emptyCluster({}).instances, leftOver] }))));
});

test('a restored RaftCluster creates nothing until its Secrets arrive, and never bootstraps an empty cluster', () => {
  const restored = (missingSecrets: string[], change: Partial<Observed> = {}): Decision =>
    decideOn(emptyCluster(unformed, { origin: { kind: 'Restored', missingSecrets }, ...change }));
  assert.equal(restored(['db-peer-ca']).desired.mayApply, false);
  assert.equal(restored([]).action, null);
  const { action, desired } = restored([], { instances: [], nowMs: startMs + 3_600_000 });
  assert.deepEqual([action, desired.mayApply], [null, false]);
});

test("nothing is written while a member or a volume has another cluster's data", () => {
  for (const change of [
    reporting(reportedStatusOf(2, { cluster_id: 'another' })),
    { volume: volumeOf(2, { clusterId: 'another' }) },
  ]) {
    const { action, desired } = decideOn(settledOf({ replicas: 5 }, {}, { instances: ledInstances([2, change]) }));
    assert.deepEqual([action, desired.mayApply], [null, false]);
  }
});

test('nothing changes during a pause or a joint configuration', () => {
  assert.notEqual(decideOn(settledOf({ replicas: 5 }, {})).action, null);
  const { action, desired } = decideOn(settledOf({ replicas: 5, paused: true }, {}));
  assert.deepEqual([action, desired.mayApply], [null, false]);
  const configuration = { ...configurationOf(3), leaving: [3] };
  assert.equal(decideOn(settledOf({ replicas: 5 }, {}, { configuration })).action, null);
});

test('every change of the membership or the StatefulSet names the version that it was decided on', () => {
  const growing = (
    voters: number,
    learners: number,
    replicas: number,
    added: readonly ObservedInstance[] = [],
  ): Observed => {
    const members = Array.from({ length: voters + learners }, (_, ordinal) =>
      memberOf(ordinal, { role: ordinal < voters ? 'Voter' : 'Learner' }),
    );
    const peers = members.slice(1).map(({ id }) => peerOf(id));
    const instances = members.map((_, ordinal) => {
      const change = ordinal === 0 ? { peers, last_index: 9 } : ordinal < voters ? {} : ({ role: 'Learner' } as const);
      return instanceOf(ordinal, reporting(reportedStatusOf(ordinal, change)));
    });
    return settledOf({ replicas }, targetOf(replicas), {
      instances: [...instances, ...added],
      sets: setOf(instances.length + added.length),
      configuration: { ...configurationOf(0), members },
    });
  };
  for (const [observed, kind] of [
    [growing(3, 0, 5, [emptyInstance(3)]), 'AddLearner'],
    [growing(3, 1, 5), 'Promote'],
    [growing(1, 2, 3), 'SetVoters'],
    [growing(3, 1, 3), 'RemoveMember'],
  ] as const) {
    const instances = observed.instances.map((instance) =>
      kind === 'RemoveMember' && instance.ordinal === 3 ? { ...instance, pod: null, report: null } : instance,
    );
    assert.partialDeepStrictEqual(decideOn({ ...observed, instances }).action, { kind, expectedConfigIndex: 9 });
  }
  const { resourceVersion } = votersSet;
  const hibernation = { replicas: 3, readReplicas: 0 };
  for (const observed of [growing(3, 0, 5), settledOf({ replicas: 0 }, { hibernation })])
    assert.partialDeepStrictEqual(decideOn(observed).action, { kind: 'ScaleSet', resourceVersion });
});

/** Three voters, and the volume of a fourth member that has been removed. */
function withFormerMember(
  spec: RaftClusterSpecInput,
  volume: Partial<VolumeView>,
  instance: Partial<ObservedInstance> = {},
): Observed {
  const { replicas = 3 } = spec;
  const former = instanceOf(3, { pod: null, report: null, volume: volumeOf(3, volume), ...instance });
  return settledOf(spec, targetOf(replicas), {
    instances: [...ledInstances(), former],
    sets: setOf(replicas),
    configuration: configurationOf(3),
  });
}

test("a scale-down deletes a volume only under the Delete policy, and never a retained one or another's", () => {
  const unmarked = { incarnation: null, clusterId: null, memberId: null };
  for (const [scaleDownPolicy, volume, kind] of [
    ['Delete', {}, 'DeleteVolume'],
    ['Delete', unmarked, 'DisposeVolume'],
    ['Delete', { isReleased: true }, undefined],
    ['Delete', { ownerUid: 'another' }, undefined],
    ['Retain', {}, 'ReleaseVolume'],
    ['Retain', unmarked, undefined],
  ] as const) {
    const { action } = decideOn(withFormerMember({ storage: { scaleDownPolicy } }, volume));
    assert.equal(action?.kind, kind, `${scaleDownPolicy} ${JSON.stringify(volume)}`);
  }
});

test("a scale-up wipes a former member's volume only if it is neither retained nor possibly the only copy", () => {
  const isWiped = (
    scaleDownPolicy: 'Delete' | 'Retain',
    volume: Partial<VolumeView>,
    reason: ApiStatus['reason'] = 'Removed',
  ): boolean => {
    const instance = { pod: podOf(3), ...reporting(reportedStatusOf(3, { state: 'Parked', reason })) };
    const { action } = decideOn(withFormerMember({ replicas: 5, storage: { scaleDownPolicy } }, volume, instance));
    return action?.kind === 'Record' && action.status.replacing !== undefined;
  };
  assert.ok(isWiped('Delete', {}));
  assert.ok(!isWiped('Retain', {}));
  assert.ok(!isWiped('Delete', { isReleased: true }));
  assert.ok(!isWiped('Delete', { ownerUid: 'another' }));
  assert.ok(!isWiped('Delete', {}, 'ForeignCluster'));
});

test('a volume that only has the right name is marked as borrowed, so that it is never deleted', () => {
  for (const isLabelled of [false, true]) {
    const volume = volumeOf(2, { isLabelled, ownerUid: null, incarnation: null, clusterId: null, memberId: null });
    const { action } = decideOn(settledOf({}, {}, { instances: ledInstances([2, { ...emptyInstance(2), volume }]) }));
    assert.ok(action?.kind === 'MarkVolume');
    assert.equal(action.isBorrowed === true, !isLabelled);
  }
});

test('a replacement spares a member that has recovered, a retained volume, and a volume with new data', () => {
  const replacing = { name: 'db-2', memberID: '3', incarnation: 'i2', since: new Date(startMs).toISOString() };
  const actionOn = (
    instance: Partial<ObservedInstance>,
    change: Partial<Observed> = { configuration: configurationOf(2) },
  ) => decideOn(settledOf({}, { replacing }, { instances: ledInstances([2, instance]), ...change })).action;
  const down = { pod: podOf(2, { isReady: false }), report: null };
  assert.partialDeepStrictEqual(actionOn(down), { kind: 'DeleteVolume', incarnation: 'i2', clusterId });
  assert.partialDeepStrictEqual(actionOn({}, {}), { kind: 'Record', event: { reason: 'Recovered' } });
  assert.notEqual(actionOn({ ...down, volume: volumeOf(2, { isReleased: true }) })?.kind, 'DeleteVolume');
  const view = viewOf(
    settledOf(
      {},
      { replacing },
      {
        instances: ledInstances([2, { ...emptyInstance(2, 'new'), volume: volumeOf(2) }]),
        configuration: configurationOf(2),
      },
    ),
  );
  assert.ok(isConfigured(view));
  assert.partialDeepStrictEqual(continueReplacement(view), { action: { kind: 'Record' } });
});

test('the Delete policy stops the pods first, and then deletes only the volumes that the cluster uses', () => {
  const actionOn = (reclaimPolicy: 'Delete' | 'Retain', change: Partial<Observed>) => {
    const { cluster, ...observed } = settledOf({ storage: { reclaimPolicy } }, {}, change);
    const metadata = { ...cluster.metadata, deletionTimestamp: '2026-01-02T00:00:00Z' };
    return decideOn({ ...observed, cluster: { ...cluster, metadata } }).action;
  };
  const stopped = (volume: Partial<VolumeView>): Partial<Observed> => ({
    sets: setOf(0),
    instances: [instanceOf(0, { pod: null, report: null, volume: volumeOf(0, volume) })],
  });
  assert.equal(actionOn('Retain', {})?.kind, 'RemoveFinalizer');
  assert.partialDeepStrictEqual(actionOn('Delete', {}), { kind: 'ScaleSet', replicas: 0 });
  assert.equal(actionOn('Delete', stopped({}))?.kind, 'DisposeVolume');
  for (const volume of [{ isReleased: true }, { ownerUid: 'another' }])
    assert.equal(actionOn('Delete', stopped(volume))?.kind, 'RemoveFinalizer');
  const foreignSet = { Voters: { ...votersSet, ownerUid: 'another' }, Readers: null };
  assert.notEqual(actionOn('Delete', { sets: foreignSet })?.kind, 'ScaleSet');
});
