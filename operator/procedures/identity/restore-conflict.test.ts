import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../../api/types.ts';
import { finalizer } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import {
  clusterOf,
  image,
  instanceOf,
  ledInstances,
  observedOf,
  settledOf,
  volumeOf,
} from '../../observe/testing/healthy.ts';
import type { VolumeView } from '../../observe/types.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { digest } from '../../view/digest.ts';
import { type Scene, testViews, type VolumeChange } from '../testing/rule-cases.ts';
import { conflictingVolumes } from './restore-conflict.ts';

function made(spec: RaftClusterSpecInput, volume: Partial<VolumeView>) {
  const target = { replicas: 3, readReplicas: 0, generation: 1 };
  const { status: _, ...cluster } = clusterOf(spec);
  return decide(
    viewOf(
      observedOf({
        cluster: { ...cluster, metadata: { ...cluster.metadata, finalizers: [finalizer] }, status: { image, target } },
        configuration: null,
        instances: [instanceOf(0, { pod: null, report: null, volume: volumeOf(0, volume) })],
      }),
    ),
  );
}

const restored: RaftClusterSpecInput = { bootstrap: { restore: { url: 'http://backup/' } } };

test('a cluster that restores a snapshot neither adopts nor starts on the volumes of a deleted one', () => {
  const { action, plan, desired } = made(restored, { ownerUid: 'former' });
  assert.equal(action, null);
  assert.equal(desired.mayApply, false);
  const [advice] = plan.blockers;
  assert.equal(
    advice,
    'remove spec.bootstrap to keep the data in data-db-0, or delete it to discard that data and restore the snapshot',
  );
});

test("volumes are adopted if no snapshot is requested, or if they are the cluster's own after a status loss", () => {
  for (const { action } of [made({}, { ownerUid: 'former' }), made(restored, { ownerUid: 'cluster-uid' })]) {
    assert.ok(action?.kind === 'Record' && action.status.hasFormed === true);
  }
});

test('reapplying the manifest of a restored cluster adopts its volumes', () => {
  const restoredFrom = digest({ url: 'http://backup/' });
  const { action } = made(restored, { ownerUid: 'former', restoredFrom });
  assert.ok(action?.kind === 'Record' && action.status.hasFormed === true);
  assert.equal(
    made({ bootstrap: { restore: { url: 'http://other/' } } }, { ownerUid: 'former', restoredFrom }).action,
    null,
  );
});

test('volumes are marked with the restore source, even after it is removed from the spec', () => {
  const restoredFrom = digest({ url: 'http://backup/' });
  const marked = (spec: RaftClusterSpecInput, others: string | null): string | null => {
    const instances = ledInstances(
      [0, { volume: volumeOf(0, { restoredFrom: others }) }],
      [1, { volume: volumeOf(1, { restoredFrom: others }) }],
      [2, { volume: volumeOf(2, { memberId: null }) }],
    );
    const { action } = decide(viewOf(settledOf(spec, {}, { instances })));
    assert.equal(action?.kind, 'MarkVolume');
    return action.restoredFrom;
  };
  assert.equal(marked(restored, null), restoredFrom);
  assert.equal(marked({}, restoredFrom), restoredFrom);
  assert.equal(marked({}, null), null);
});

const restoringOver = (volume: VolumeChange | null): Scene => ({
  spec: { bootstrap: { restore: { url: 'https://backups/1' } } },
  status: { hasFormed: false, clusterID: undefined },
  voters: 1,
  changes: { 'db-0': { volume: volume && { ownerUid: 'former', ...volume } } },
});

testViews(conflictingVolumes, {
  "a deleted RaftCluster's data conflicts with a restore": [restoringOver({}), ['data-db-0']],
  'an empty volume does not conflict with a restore': [restoringOver({ clusterId: null }), []],
  'a retained volume does not conflict with a restore': [restoringOver({ isReleased: true }), []],
  'a pod without a volume does not conflict with a restore': [restoringOver(null), []],
});
