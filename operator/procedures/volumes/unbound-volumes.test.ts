import assert from 'node:assert/strict';
import { test } from 'node:test';
import { annotations, labels } from '../../api/names.ts';
import { finalizer } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import { volumeView } from '../../observe/members/volume-view.ts';
import { classifyUnschedulable } from '../../observe/pods/pod-causes.ts';
import { clusterOf, instanceOf, observedOf, podOf, votersSet } from '../../observe/testing/healthy.ts';
import type { SetView } from '../../observe/types.ts';
import { viewOf } from '../../view/cluster-view.ts';

type Claim = { readonly marks?: object; readonly spec?: object; readonly status?: object };

/** Decides for a new cluster with one claim, which by default an earlier RaftCluster has left unbound. */
function decideWith({ marks, spec, status }: Claim, set: Partial<SetView> = {}) {
  const given = clusterOf(
    { replicas: 1 },
    { hasFormed: false, target: { replicas: 1, readReplicas: 0, generation: 1 } },
  );
  const { clusterID: _, ...unformed } = given.status;
  const cluster = { ...given, metadata: { ...given.metadata, finalizers: [finalizer] }, status: unformed };
  const metadata = {
    name: 'data-db-0',
    labels: { [labels.cluster]: 'db' },
    annotations: { [annotations.ownerUid]: 'earlier', ...marks },
  };
  const claim = { metadata, spec: { storageClassName: 'standrad', ...spec }, status };
  const volume = volumeView(claim as never, cluster, 'Absent', { kind: 'NotKnown' });
  const pod = podOf(0, {
    phase: 'Pending',
    isReady: false,
    node: null,
    unschedulable: classifyUnschedulable('unbound claims'),
  });
  const sets = { Voters: { ...votersSet, replicas: 1, ...set }, Readers: null };
  const instances = [instanceOf(0, { pod, volume, report: null })];
  return decide(viewOf(observedOf({ cluster, configuration: null, sets, instances })));
}

test("an earlier RaftCluster's claim that was never bound is deleted", () => {
  assert.partialDeepStrictEqual(decideWith({}).action, { kind: 'DisposeVolume', ownerUid: 'earlier' });
});

test('a claim that has or may get data, or that would only be created again, is kept', () => {
  const kept: readonly Claim[] = [
    { status: { phase: 'Bound' } },
    { spec: { volumeName: 'pv-1' } },
    { spec: { selector: { matchLabels: { disk: 'saved' } } } },
    { spec: { dataSourceRef: { kind: 'VolumeSnapshot', name: 'saved' } } },
    { marks: { [annotations.incarnation]: 'i0' } },
    { marks: { [annotations.ownerUid]: undefined } },
  ];
  for (const claim of kept) assert.notEqual(decideWith(claim).action?.kind, 'DisposeVolume', JSON.stringify(claim));
  assert.equal(decideWith({}, { claimOwnerUid: 'earlier' }).action, null);
});

test('the plan names the StorageClass that does not exist', () => {
  const { action, plan } = decideWith({ marks: { [annotations.ownerUid]: 'cluster-uid' } });
  assert.equal(action, null);
  assert.match(plan.blockers[0]!, /^StorageClass standrad does not exist: /);
});
