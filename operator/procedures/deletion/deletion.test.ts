import assert from 'node:assert/strict';
import { test } from 'node:test';
import { observedCluster } from '../../actions/testing/observed.ts';
import { finalizer } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import { configurationOf, instanceOf, podOf, volumeOf, votersSet } from '../../observe/testing/healthy.ts';
import type { Observed, SetView, VolumeView } from '../../observe/types.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { isLost } from '../../view/lost-members.ts';
import { wait } from '../rule.ts';
import { deletion } from './deletion.ts';

function deleted(change: Partial<Observed>): Observed {
  const observed = observedCluster(change);
  const { cluster } = observed;
  const metadata = { ...cluster.metadata, deletionTimestamp: '2026-01-02T00:00:00Z' };
  const target = { replicas: 3, readReplicas: 0, generation: 1 };
  return { ...observed, cluster: { ...cluster, metadata, status: { ...cluster.status, image: 'quorate:1', target } } };
}

test('in a terminating namespace the finalizer is removed and nothing is created', () => {
  const { action, desired } = decide(viewOf(deleted({ isNamespaceTerminating: true })));
  assert.equal(action?.kind, 'RemoveFinalizer');
  assert.equal(desired.mayApply, false);
});

test('in a terminating namespace the members are told not to wait for each other', () => {
  const going = observedCluster({ isNamespaceTerminating: true });
  const instances = going.instances.map((instance) => ({
    ...instance,
    pod: { ...podOf(instance.ordinal), deletionDueMs: 60_000 },
  }));
  const { action, desired } = decide(viewOf({ ...going, instances }));
  assert.deepEqual(action, { kind: 'LetStop', slots: ['db-0', 'db-1', 'db-2'] });
  assert.equal(desired.mayApply, false);
  const silent = instances.map((instance) => ({ ...instance, report: null }));
  assert.equal(decide(viewOf({ ...going, instances: silent })).action, null);
  assert.equal(decide(viewOf(going)).action, null);
});

test('a RaftCluster that retains its volumes is finalized immediately, even without quorum', () => {
  const { action, desired } = decide(viewOf(deleted({ configuration: null, configurationError: 'no member answers' })));
  assert.equal(action?.kind, 'RemoveFinalizer');
  assert.equal(desired.mayApply, false, 'a child object that is refused would hold it up for ever');
});

function heldBack(change: Partial<Observed>, finalizers: readonly string[] = [finalizer]): Observed {
  const { cluster, ...observed } = deleted(change);
  const spec = { ...cluster.spec, deletionProtection: true };
  return { ...observed, cluster: { ...cluster, metadata: { ...cluster.metadata, finalizers }, spec } };
}

test('a deleted RaftCluster with deletion protection is still managed', () => {
  const { action, desired } = decide(viewOf(heldBack({})));
  assert.equal(action, null);
  assert.equal(desired.mayApply, true);
});

test('a lost member of a protected RaftCluster is still timed for replacement', () => {
  const lost = (observed: Observed): boolean => {
    const view = viewOf({
      ...observed,
      instances: observed.instances.map((instance) => ({ ...instance, pod: null, report: null })),
    });
    return isLost(view, view.instances[0]!);
  };
  assert.equal(lost(heldBack({ configuration: configurationOf(3) })), true);
  assert.equal(lost(deleted({ configuration: configurationOf(3) })), false);
});

test('orphaned pods keep their volumes, regardless of the reclaim policy', () => {
  const { cluster, ...observed } = deleted({ instances: [instanceOf(0)] });
  const storage = { ...cluster.spec.storage, reclaimPolicy: 'Delete' as const };
  const spec = { ...cluster.spec, storage };
  const actionWith = (change: Partial<Observed>) =>
    decide(viewOf({ ...observed, cluster: { ...cluster, spec }, ...change })).action;
  assert.equal(actionWith({})?.kind, 'DisposeVolume');
  const sets = { Voters: { ...votersSet, ownerUid: null }, Readers: null };
  const metadata = { ...cluster.metadata, finalizers: [finalizer, 'orphan'] };
  for (const change of [{ sets }, { cluster: { ...cluster, metadata, spec } }]) {
    const action = actionWith(change);
    assert.ok(action?.kind === 'RemoveFinalizer' && action.podsStay);
  }
});

test('a foreground deletion of a protected RaftCluster stops deleting its pods', () => {
  const { action } = decide(viewOf(heldBack({}, [finalizer, 'foregroundDeletion'])));
  assert.equal(action?.kind, 'StopCascade');
});

test('remaining volumes are protected from Argo CD before the StatefulSet is deleted, under any policy', () => {
  const volumes = [
    volumeOf(0, { hasArgoCdProtection: false }),
    volumeOf(1),
    volumeOf(2, { hasArgoCdProtection: false, isReleased: true }),
  ];
  const observed = deleted({});
  const instances = observed.instances.map((instance, ordinal) => ({ ...instance, volume: volumes[ordinal]! }));
  const { action } = decide(viewOf({ ...observed, instances }));
  assert.ok(action?.kind === 'RemoveFinalizer');
  assert.deepEqual(
    action.toProtect.map(({ name }) => name),
    ['data-db-0', 'data-db-2'],
  );
  const { cluster } = observed;
  const storage = { ...cluster.spec.storage, reclaimPolicy: 'Delete' as const };
  const released = decide(
    viewOf({
      ...observed,
      cluster: { ...cluster, spec: { ...cluster.spec, storage } },
      instances: instances.map((instance) => (instance.ordinal === 2 ? instance : { ...instance, volume: null })),
    }),
  );
  assert.ok(released.action?.kind === 'RemoveFinalizer' && released.action.toProtect.length === 1);
});

test('nothing is written while Kubernetes orphans the resources of a protected RaftCluster', () => {
  assert.deepEqual(
    deletion(viewOf(heldBack({}, [finalizer, 'orphan']))),
    wait("Kubernetes is orphaning the cluster's resources, as the deletion requested", [], { mayApply: false }),
  );
});

test('without its finalizer, the operator leaves a deleted RaftCluster alone', () => {
  assert.deepEqual(
    deletion(viewOf(heldBack({}, ['example.com/other']))),
    wait('the RaftCluster is being deleted', [], { requeueAfterMs: null, mayApply: false }),
  );
});

/** The next step of a deletion under the reclaim policy Delete. */
function deleting(set: Partial<SetView>, volume: Partial<VolumeView> = {}) {
  const instances = [instanceOf(0, { volume: volumeOf(0, volume) })];
  const { cluster, ...observed } = deleted({ instances, sets: { Voters: { ...votersSet, ...set }, Readers: null } });
  const spec = { ...cluster.spec, storage: { ...cluster.spec.storage, reclaimPolicy: 'Delete' as const } };
  return deletion(viewOf({ ...observed, cluster: { ...cluster, spec } }));
}

test('before the volumes are deleted, only an own StatefulSet that could start pods is scaled down', () => {
  assert.partialDeepStrictEqual(deleting({}), { action: { kind: 'ScaleSet', set: 'Voters', replicas: 0 } });
  for (const set of [
    { replicas: 0 },
    { ownerUid: 'another' },
    { isTerminating: true },
    { isTerminating: true, ownerUid: null },
  ])
    assert.partialDeepStrictEqual(deleting(set), { action: { kind: 'DisposeVolume', volume: { name: 'data-db-0' } } });
});

test("a deletion neither deletes nor awaits a volume that is terminating, retained or another's", () => {
  for (const volume of [{ isTerminating: true }, { isReleased: true }, { ownerUid: 'another' }])
    assert.partialDeepStrictEqual(deleting({ replicas: 0 }, volume), {
      action: { kind: 'RemoveFinalizer', podsStay: false },
      reason: 'its volumes are deleted',
    });
});

test('a terminating namespace notifies only the members whose pods are stopping', () => {
  const instances = [
    instanceOf(0),
    instanceOf(1, { pod: podOf(1, { deletionDueMs: 1 }) }),
    instanceOf(2, { pod: null, report: null }),
  ];
  const { action } = decide(viewOf(observedCluster({ isNamespaceTerminating: true, instances })));
  assert.deepEqual(action, { kind: 'LetStop', slots: ['db-1'] });
});
