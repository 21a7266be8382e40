import assert from 'node:assert/strict';
import { test } from 'node:test';
import { finalizer } from '../api/types.ts';
import type { Observed, PodView } from '../observe/types.ts';
import {
  clusterOf,
  image,
  observedOf,
  podOf,
  settledOf,
  slotOf,
  startMs,
  votersSet,
} from '../status/testing/healthy.ts';
import { viewOf } from './cluster-view.ts';
import { decide } from './decide.ts';

/** A RaftCluster that was made anew under the name of a deleted one, whose last pod is still ending. */
function beside(former: Partial<PodView>): Observed {
  const target = { replicas: 3, readReplicas: 0, generation: 1 };
  const cluster = clusterOf({}, { image, target });
  const pod = podOf(1, { setUid: 'former', ...former });
  return observedOf({
    cluster: { ...cluster, metadata: { ...cluster.metadata, finalizers: [finalizer] } },
    configuration: null,
    slots: [slotOf(0, { pod: null, report: null }), slotOf(1, { pod, report: null })],
  });
}

test('no StatefulSet is made while a pod of a former one still has its name', () => {
  for (const deletionDueMs of [null, startMs + 60_000, startMs - 1000]) {
    const { desired, plan, requeueAfterMs } = decide(viewOf(beside({ deletionDueMs })));
    assert.equal(desired.mayApply, false);
    assert.match(plan.reason, /pod db-1 .* still terminating/);
    assert.equal(requeueAfterMs, 1000);
  }
});

test('one that hangs on a dead node does not hold up the others, nor does one that nobody owns', () => {
  assert.equal(decide(viewOf(beside({ deletionDueMs: startMs - 60_000 }))).desired.mayApply, true);
  assert.equal(decide(viewOf(beside({ setUid: null }))).desired.mayApply, true);
});

test('a StatefulSet that was let go by its RaftCluster is taken over as it runs, once it is written down whose it was', () => {
  const sets = { Voters: { ...votersSet, ownerUid: null, madeForUid: 'former' }, Readers: null };
  const { action } = decide(viewOf(settledOf({}, {}, { sets })));
  assert.deepEqual(action?.kind === 'Record' && action.status, { adoptedUID: 'former' });
  const { action: next, plan, desired } = decide(viewOf(settledOf({}, { adoptedUID: 'former' }, { sets })));
  assert.deepEqual([next, plan.action, desired.mayApply], [null, 'Steady', true]);
});

test('a RaftCluster that lets its StatefulSet go does not take it back', () => {
  const observed = settledOf(
    { deletionProtection: true },
    {},
    { sets: { Voters: { ...votersSet, ownerUid: null }, Readers: null } },
  );
  const metadata = { ...observed.cluster.metadata, deletionTimestamp: '2026-01-02T00:00:00Z' };
  const letGo = (finalizers: readonly string[]) =>
    decide(viewOf({ ...observed, cluster: { ...observed.cluster, metadata: { ...metadata, finalizers } } }));
  for (const finalizers of [[finalizer, 'orphan'], [finalizer]]) {
    const { action, desired } = letGo(finalizers);
    assert.deepEqual([action, desired.mayApply], [null, false]);
  }
});
