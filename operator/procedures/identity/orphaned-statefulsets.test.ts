import assert from 'node:assert/strict';
import { test } from 'node:test';
import { finalizer } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import {
  clusterOf,
  image,
  instanceOf,
  observedOf,
  podOf,
  settledOf,
  startMs,
  volumeOf,
  votersSet,
} from '../../observe/testing/healthy.ts';
import type { Observed, PodView } from '../../observe/types.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { type Scene, testRule } from '../testing/rule-cases.ts';
import { orphanedStatefulSets } from './orphaned-statefulsets.ts';

/** A recreated RaftCluster whose predecessor's last pod is still terminating. */
function beside(former: Partial<PodView>): Observed {
  const target = { replicas: 3, readReplicas: 0, generation: 1 };
  const cluster = clusterOf({}, { image, target });
  const pod = podOf(1, { setUid: 'former', ...former });
  return observedOf({
    cluster: { ...cluster, metadata: { ...cluster.metadata, finalizers: [finalizer] } },
    configuration: null,
    instances: [instanceOf(0, { pod: null, report: null }), instanceOf(1, { pod, report: null })],
  });
}

test('no StatefulSet is created while a pod of its predecessor still exists', () => {
  for (const deletionDueMs of [null, startMs + 60_000, startMs - 1000]) {
    const { desired, plan, requeueAfterMs } = decide(viewOf(beside({ deletionDueMs })));
    assert.equal(desired.mayApply, false);
    assert.match(plan.reason, /pod db-1 .* still terminating/);
    assert.equal(requeueAfterMs, 1000);
  }
});

test('a pod on a dead node or without an owner does not block the new StatefulSet', () => {
  assert.equal(decide(viewOf(beside({ deletionDueMs: startMs - 60_000 }))).desired.mayApply, true);
  assert.equal(decide(viewOf(beside({ setUid: null }))).desired.mayApply, true);
});

test('an orphaned StatefulSet is adopted without a restart after its previous owner is recorded', () => {
  const sets = { Voters: { ...votersSet, ownerUid: null, madeForUid: 'former' }, Readers: null };
  const { action } = decide(viewOf(settledOf({}, {}, { sets })));
  assert.deepEqual(action?.kind === 'Record' && action.status, { adoptedUID: 'former' });
  const { action: next, plan, desired } = decide(viewOf(settledOf({}, { adoptedUID: 'former' }, { sets })));
  assert.deepEqual([next, plan.action, desired.mayApply], [null, 'Steady', true]);
});

test('a RaftCluster does not readopt a StatefulSet that it is orphaning', () => {
  const observed = settledOf(
    { deletionProtection: true },
    {},
    { sets: { Voters: { ...votersSet, ownerUid: null }, Readers: null } },
  );
  const metadata = { ...observed.cluster.metadata, deletionTimestamp: '2026-01-02T00:00:00Z' };
  const releaseResources = (finalizers: readonly string[]) =>
    decide(viewOf({ ...observed, cluster: { ...observed.cluster, metadata: { ...metadata, finalizers } } }));
  for (const finalizers of [[finalizer, 'orphan'], [finalizer]]) {
    const { action, desired } = releaseResources(finalizers);
    assert.deepEqual([action, desired.mayApply], [null, false]);
  }
});

test('restored pods of an older operator are adopted with the owner that their volumes name', () => {
  const instances = [instanceOf(0, { volume: volumeOf(0, { ownerUid: 'former' }) })];
  const { action } = decide(viewOf(observedOf({ cluster: { ...clusterOf(), status: {} }, instances })));
  assert.deepEqual(action?.kind === 'Record' && action.status, { adoptedUID: 'former' });
});

const restoredPods: Scene = {
  set: null,
  status: { hasFormed: undefined },
  changes: { 'db-0': { pod: { madeForUid: 'former' } } },
};

testRule(orphanedStatefulSets, {
  'restored pods are adopted with the owner that their template names': [
    restoredPods,
    'Record db: Adopting the pods of an earlier RaftCluster without a restart',
  ],
  'restored pods are adopted only once': [
    { ...restoredPods, status: { hasFormed: undefined, adoptedUID: 'former' } },
    null,
  ],
  'a bootstrapped cluster does not take on the owner of a stray pod': [{ ...restoredPods, status: {} }, null],
  "a RaftCluster's own orphaned pods need no adoption": [{ ...restoredPods, changes: {} }, null],
  "a RaftCluster's own orphaned StatefulSet needs no adoption": [{ set: { ownerUid: null } }, null],
  'an orphaned StatefulSet that names no owner needs no adoption': [
    { set: { ownerUid: null, madeForUid: null } },
    null,
  ],
});
