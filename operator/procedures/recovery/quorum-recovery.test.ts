/** Tests what each step of an acknowledged recovery requires. db-1 is the survivor. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../../client/api/status.ts';
import type { RaftClusterStatus } from '../../api/types.ts';
import {
  clusterId,
  configurationOf,
  instanceOf,
  memberOf,
  podOf,
  reportedStatusOf,
  settledOf,
  volumeOf,
  votersSet,
} from '../../observe/testing/healthy.ts';
import type { NodeView, Observed, ObservedInstance, VolumeView } from '../../observe/types.ts';
import { ref, viewOf } from '../../view/cluster-view.ts';
import { record, SOON_MS, skip, wait } from '../rule.ts';
import { quorumRecovery } from './quorum-recovery.ts';

type Step = NonNullable<RaftClusterStatus['quorumRecovery']>['step'];

const newId = '00000000000000bb';
const soon = { requeueAfterMs: SOON_MS };
const alone = { ...votersSet, start: 1, replicas: 1 };
const recovered = { cluster_id: newId, config_index: 10, members: [memberOf(1)] };
const exclusiveSteps = ['StoppingOthers', 'Recovering', 'WipingOthers'] as const;

const recoveryAt = (step: Step) => ({
  step,
  nonce: 'n',
  survivors: ['db-1'],
  survivor: 'db-1',
  lost: ['db-0', 'db-2'],
  clusterID: newId,
  since: '',
});
const survivor = (change: Partial<ApiStatus> = {}) =>
  instanceOf(1, { report: { kind: 'Responded', status: reportedStatusOf(1, { leader: 0, ...change }) } });
const stopped = (ordinal: number, change: Partial<VolumeView> = {}) =>
  instanceOf(ordinal, { pod: null, report: null, volume: volumeOf(ordinal, change) });

function outcomeAt(step: Step, instances: readonly ObservedInstance[], change: Partial<Observed> = {}) {
  const status = { quorumRecovery: recoveryAt(step), clusterID: step === 'StoppingOthers' ? clusterId : newId };
  const observed = { instances, sets: { Voters: alone, Readers: null }, configuration: null, ...change };
  return quorumRecovery(viewOf(settledOf({ quorumRecovery: { acknowledge: 'n' } }, status, observed)));
}

const withdrawn = (message: string) =>
  record({ quorumRecovery: recoveryAt('Withdrawing') }, 'Normal', 'RecoveryWithdrawn', message, 'db');

test('an offer and a finished recovery stop no member', () => {
  for (const step of ['Offered', 'Done'] as const) assert.equal(outcomeAt(step, [instanceOf(0), survivor()]), skip);
});

test('a recovery is canceled if the quorum returns before any data is discarded', () => {
  assert.deepEqual(
    outcomeAt('StoppingOthers', [survivor()], { configuration: configurationOf(3) }),
    withdrawn('Quorum is restored: the recovery is canceled, and no data was discarded'),
  );
});

test('a recovery is canceled if the survivor turns out to have no usable data', () => {
  assert.deepEqual(
    outcomeAt('StoppingOthers', [survivor({ state: 'Parked', reason: 'Damaged' })]),
    withdrawn('db-1 has no data to recover from (Damaged): no data was discarded'),
  );
});

test('the new cluster ID is recorded only once the survivor responds as a member without a leader', () => {
  for (const unfit of [instanceOf(1, { report: null }), survivor({ state: 'Joining' }), survivor({ leader: 1 })])
    assert.deepEqual(
      outcomeAt('StoppingOthers', [unfit]),
      wait('the survivor must respond and have no leader', ['waiting for db-1'], soon),
    );
  assert.partialDeepStrictEqual(outcomeAt('StoppingOthers', [survivor()]), {
    action: { status: { clusterID: newId, quorumRecovery: { step: 'Recovering' } } },
  });
});

test('the survivor is asked to recover only while it responds and has no leader', () => {
  assert.deepEqual(
    outcomeAt('Recovering', [instanceOf(1, { report: null })]),
    wait('the survivor must respond', ['waiting for db-1'], soon),
  );
  assert.deepEqual(
    outcomeAt('Recovering', [survivor({ leader: 1 })]),
    wait('the survivor still has a leader', ['db-1 rejects a recovery while it has a leader']),
  );
  assert.partialDeepStrictEqual(outcomeAt('Recovering', [survivor()]), {
    action: { kind: 'RecoverQuorum', slot: 'db-1', clusterId: newId, nonce: 'n' },
  });
});

test('every step stops the read replicas and then the other voters, if their StatefulSets were scaled up again', () => {
  for (const step of exclusiveSteps) {
    const withReaders = (replicas: number) =>
      outcomeAt(step, [survivor()], { sets: { Voters: votersSet, Readers: { ...votersSet, replicas } } });
    assert.partialDeepStrictEqual(withReaders(1), { action: { kind: 'ScaleSet', set: 'Readers', replicas: 0 } });
    assert.partialDeepStrictEqual(withReaders(0), { action: { set: 'Voters', start: 1, replicas: 1 } });
  }
});

test('every step waits for the other pods to disappear, and advises fencing only for an unready node', () => {
  const node = podOf(0).node!;
  const fencing = '; if its node node-0 is lost, taint the node with node.kubernetes.io/out-of-service or delete it';
  const cases: readonly (readonly [NodeView | null, string])[] = [
    [node, ''],
    [null, ''],
    [{ ...node, isReady: false }, fencing],
  ];
  for (const step of exclusiveSteps)
    for (const [node, advice] of cases)
      assert.deepEqual(
        outcomeAt(step, [instanceOf(0, { pod: podOf(0, { node }), report: null }), survivor()]),
        wait('all other members must be confirmed stopped', [`pod db-0 still exists${advice}`], soon),
      );
});

test('no step continues without the pod and the volume of the survivor', () => {
  for (const step of exclusiveSteps)
    assert.deepEqual(
      outcomeAt(step, [stopped(0)], { sets: { Voters: { ...votersSet, replicas: 0 }, Readers: null } }),
      wait('the pod and volume of db-1 no longer exist', [], { requeueAfterMs: null }),
    );
});

test('no volume is wiped until the recovered cluster confirms its membership', () => {
  for (const configuration of [null, { ...recovered, cluster_id: clusterId }])
    assert.deepEqual(
      outcomeAt('WipingOthers', [stopped(0), survivor()], { configuration }),
      wait('waiting for the survivor to become leader', [], soon),
    );
});

const wiping = (other: ObservedInstance, own = survivor({ cluster_id: newId })) =>
  outcomeAt('WipingOthers', [other, own], { configuration: recovered });

test('the recovery ends only once the volumes of the former members are gone', () => {
  assert.partialDeepStrictEqual(wiping(stopped(0)), {
    action: { kind: 'DeleteVolume', volume: ref(volumeOf(0)), incarnation: 'i0', clusterId: newId },
  });
  for (const [change, blocker] of [
    [{ isTerminating: true }, 'volume data-db-0 is being deleted'],
    [{ ownerUid: 'another' }, 'volume data-db-0 was not created for this RaftCluster: delete it manually'],
  ] as const)
    assert.deepEqual(wiping(stopped(0, change)), wait('the other volumes must be deleted', [blocker], soon));
});

test("retained and unmarked volumes, and any volume with the survivor's data, are neither wiped nor awaited", () => {
  const done = record(
    { quorumRecovery: recoveryAt('Done'), replacing: undefined },
    'Normal',
    'QuorumRecovered',
    `Cluster ${newId} has one voter, db-1, and is scaling up again`,
    'db',
  );
  for (const change of [{ isReleased: true }, { incarnation: null }, { incarnation: 'i1' }])
    assert.deepEqual(wiping(stopped(0, change)), done);
  const borrowed = { ...survivor({ cluster_id: newId }), volume: volumeOf(1, { ownerUid: null }) };
  assert.deepEqual(wiping(stopped(0, { isReleased: true }), borrowed), done);
  assert.deepEqual(wiping(stopped(0, { isReleased: true }), { ...borrowed, volume: null }), done);
});
