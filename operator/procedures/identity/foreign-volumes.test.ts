import assert from 'node:assert/strict';
import { test } from 'node:test';
import { annotations, argoCdProtection, labels } from '../../api/names.ts';
import { decide } from '../../decide/decide.ts';
import { volumeView } from '../../observe/members/volume-view.ts';
import { clusterId, clusterOf, ledInstances, settledOf } from '../../observe/testing/healthy.ts';
import type { Observed, VolumeView } from '../../observe/types.ts';
import { type ClusterView, viewOf } from '../../view/cluster-view.ts';
import { type Scene, testRule, testViews } from '../testing/rule-cases.ts';
import { foreignVolumeProblems, foreignVolumes, usableSize } from './foreign-volumes.ts';

function claim(metadata: object): VolumeView {
  const spec = { resources: { requests: { storage: '1Gi' } } };
  const object = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data-db-0', uid: 'u', resourceVersion: '1', ...metadata },
    spec,
  };
  return volumeView(object, clusterOf(), 'NotKnown', { kind: 'OnNetwork' });
}

const runningOn = (volume: VolumeView): Observed =>
  settledOf({ storage: { reclaimPolicy: 'Delete' } }, {}, { instances: ledInstances([0, { volume }]) });

test("an etcd's claim that an earlier operator took over stays in use, and is deleted only if it is labeled", () => {
  const marks = {
    ...argoCdProtection,
    [annotations.ownerUid]: 'cluster-uid',
    [annotations.incarnation]: 'i0',
    [annotations.clusterId]: clusterId,
    [annotations.memberId]: '1',
    [annotations.home]: 'apps/db',
    [annotations.claimUid]: 'u',
  };
  const takenOver = (more: object) =>
    runningOn(claim({ labels: { [labels.name]: 'etcd', ...more }, annotations: marks }));
  const onDeletion = ({ cluster, instances, ...observed }: Observed) => {
    const metadata = { ...cluster.metadata, deletionTimestamp: '2026-01-02T00:00:00Z' };
    const sets = { Voters: null, Readers: null };
    return decide(viewOf({ ...observed, cluster: { ...cluster, metadata }, sets, instances: instances.slice(0, 1) }))
      .action?.kind;
  };
  assert.equal(decide(viewOf(takenOver({}))).plan.action, 'Steady');
  assert.equal(onDeletion(takenOver({})), 'RemoveFinalizer');
  assert.equal(onDeletion(takenOver({ [labels.cluster]: 'db' })), 'DisposeVolume');
});

test("a bare claim that already holds a member's data is adopted", () => {
  const { action } = decide(viewOf(runningOn(claim({}))));
  assert.ok(action?.kind === 'MarkVolume' && !action.isBorrowed);
});

const etcdClaim = { pod: null, volume: { incarnation: null, clusterId: null, otherApplication: 'etcd' } };
const unformed: Scene = { status: { hasFormed: false, clusterID: undefined }, observed: { configuration: null } };
const importing = { replicas: 5, readReplicas: 1, bootstrap: { etcd: {} } };

testRule(foreignVolumes, {
  "another application's volume blocks the bootstrap": [
    { ...unformed, changes: { 'db-2': etcdClaim } },
    /\| volume data-db-2 belongs to the application "etcd": set spec\.bootstrap\.etcd /,
  ],
  "another application's volume beyond the size does not block the bootstrap": [
    { ...unformed, changes: { 'db-3': etcdClaim } },
    null,
  ],
  "another application's volume does not stop a running cluster": [
    { spec: { replicas: 5 }, changes: { 'db-3': etcdClaim } },
    null,
  ],
});

const usable = (view: ClusterView) => [
  usableSize(view, 'Voters'),
  usableSize(view, 'Readers'),
  foreignVolumeProblems(view).length,
];

testViews(usable, {
  "an import may use etcd's volumes for voters only": [
    { ...unformed, spec: importing, changes: { 'db-3': etcdClaim, 'db-read-0': etcdClaim } },
    [5, 0, 1],
  ],
  "after an import, only members may use etcd's volumes": [
    { spec: importing, changes: { 'db-2': etcdClaim, 'db-3': etcdClaim } },
    [3, 1, 1],
  ],
});
