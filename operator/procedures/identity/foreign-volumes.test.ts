import assert from 'node:assert/strict';
import { test } from 'node:test';
import { annotations, argoCdProtection, labels } from '../../api/names.ts';
import { decide } from '../../decide/decide.ts';
import { volumeView } from '../../observe/members/volume-view.ts';
import { clusterId, clusterOf, ledInstances, settledOf } from '../../observe/testing/healthy.ts';
import type { Observed, VolumeView } from '../../observe/types.ts';
import { viewOf } from '../../view/cluster-view.ts';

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
