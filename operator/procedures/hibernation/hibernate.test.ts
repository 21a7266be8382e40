/** Tests which members resume from hibernation: all that may have data, because the membership is not known yet. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterStatus } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import { clusterId, instanceOf, settledOf, volumeOf, votersSet } from '../../observe/testing/healthy.ts';
import type { Observed, VolumeView } from '../../observe/types.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { SOON_MS, wait } from '../rule.ts';
import { hibernate } from './hibernate.ts';

const unknown = { configuration: null, configurationError: 'nobody answers' };
const asleep = (ordinal: number, change: Partial<VolumeView> = {}) =>
  instanceOf(ordinal, { pod: null, report: null, volume: volumeOf(ordinal, change) });

test('members also resume for volumes that the user restores during the resume', () => {
  const status = { hibernation: { replicas: 1, readReplicas: 0 } };
  const instances = [instanceOf(0, { report: null }), asleep(1), asleep(2)];
  const sizeAfter = (replicas: number): number => {
    const sets = { Voters: { ...votersSet, replicas }, Readers: null };
    const { action } = decide(viewOf(settledOf({}, status, { ...unknown, instances, sets })));
    return action?.kind === 'ScaleSet' ? action.replicas : replicas;
  };
  assert.deepEqual([sizeAfter(1), sizeAfter(3)], [3, 3]);
});

test('an initial member resumes even if its volume was never marked with the cluster ID', () => {
  const unmarked = { clusterId: null, memberId: null };
  const instances = [asleep(0), asleep(1, unmarked), asleep(2, { ...unmarked, incarnation: null })];
  const status = { hasFormed: false, clusterID: undefined };
  const sets = { Voters: null, Readers: null };
  const { action } = decide(viewOf(settledOf({}, status, { ...unknown, instances, sets })));
  assert.deepEqual(action?.kind === 'Record' && action.status.hibernation, { replicas: 3, readReplicas: 0 });
});

test('a bootstrapped cluster has resumed only once it has a quorum', () => {
  const hibernation = { replicas: 3, readReplicas: 0 };
  const kindOf = (status: RaftClusterStatus, change: Partial<Observed>) =>
    hibernate(viewOf(settledOf({}, { hibernation, ...status }, change))).kind;
  assert.equal(kindOf({}, unknown), 'Note');
  assert.equal(kindOf({}, {}), 'Action');
  const founding = { cluster_id: clusterId, founders: [] };
  assert.equal(kindOf({ hasFormed: false, founding }, unknown), 'Action', 'the bootstrap must continue first');
});

test('a hibernated cluster reports no blocker, and is not polled', () => {
  const status = { hibernation: { replicas: 3, readReplicas: 0 } };
  const sets = { Voters: { ...votersSet, replicas: 0 }, Readers: null };
  const instances = [asleep(0), asleep(1), asleep(2)];
  const { action, plan, requeueAfterMs } = decide(
    viewOf(settledOf({ replicas: 0 }, status, { ...unknown, instances, sets })),
  );
  assert.deepEqual([action, plan.blockers, requeueAfterMs], [null, [], null]);
});

test('neither a hibernation nor a resume continues while the StatefulSet is missing', () => {
  const sets = { Voters: null, Readers: null };
  const awaited = wait('the StatefulSet is being created', [], { requeueAfterMs: SOON_MS });
  assert.deepEqual(hibernate(viewOf(settledOf({ replicas: 0 }, {}, { sets }))), awaited);
  assert.deepEqual(
    hibernate(viewOf(settledOf({}, { hibernation: { replicas: 3, readReplicas: 0 } }, { sets }))),
    awaited,
  );
});

test('the recorded sizes include the read replicas, and the ordinals below a survivor that runs alone', () => {
  const sets = { Voters: { ...votersSet, start: 2, replicas: 1 }, Readers: { ...votersSet, replicas: 2 } };
  assert.partialDeepStrictEqual(hibernate(viewOf(settledOf({ replicas: 0 }, {}, { sets }))), {
    action: { status: { hibernation: { replicas: 3, readReplicas: 2 } } },
  });
});

test('the read replicas resume at their recorded size, or with all of their volumes', () => {
  const sets = { Voters: votersSet, Readers: { ...votersSet, replicas: 0 } };
  const instances = [asleep(0), { ...asleep(1), set: 'Readers', name: 'db-read-1' }] as const;
  for (const [readReplicas, replicas] of [
    [1, 2],
    [3, 3],
  ] as const) {
    const observed = settledOf({}, { hibernation: { replicas: 3, readReplicas } }, { ...unknown, sets, instances });
    assert.partialDeepStrictEqual(hibernate(viewOf(observed)), { action: { set: 'Readers', replicas } });
  }
});
