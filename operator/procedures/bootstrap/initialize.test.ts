import { image } from '../../observe/testing/healthy.ts';
import type { ClusterView } from '../../view/cluster-view.ts';
import { assertActs, type Scene, testRule, testViews } from '../testing/rule-cases.ts';
import { initialize } from './initialize.ts';

const withoutFinalizer = { metadata: { finalizers: [] } };

testViews((view) => assertActs(initialize(view)).isSkippable === true, {
  'a running cluster is managed even if its finalizer cannot be restored': [withoutFinalizer, true],
  'nothing is created before the finalizer is added': [{ ...withoutFinalizer, status: { image: undefined } }, false],
});

testRule(initialize, {
  'a RaftCluster that is being deleted gets no finalizer': [
    { metadata: { finalizers: ['other'], deletionTimestamp: 'now' } },
    null,
  ],
});

function recordedIn(view: ClusterView) {
  const { action } = assertActs(initialize(view));
  return action.kind === 'Record' && [action.status.image, action.status.target?.replicas];
}

const old = { pod: { image: 'quorate:0.9.0' } };
const lostImage: Scene = { status: { image: undefined }, changes: { 'db-0': { pod: null }, 'db-1': old } };

testViews(recordedIn, {
  'a lost image is taken from a running voter': [lostImage, ['quorate:0.9.0', 3]],
  'the image in the spec precedes that of a running voter': [
    { ...lostImage, spec: { image: 'custom' } },
    ['custom', 3],
  ],
  'a lost image is not taken from a read replica': [
    { ...lostImage, voters: 1, changes: { 'db-0': { pod: null }, 'db-read-0': old } },
    [image, 3],
  ],
  'a lost size is recorded without changing the image': [
    { spec: { replicas: 5, image: 'custom' }, status: { target: undefined } },
    [image, 5],
  ],
  'a lost image is recorded without changing the size': [
    { status: { image: undefined, target: { replicas: 5, readReplicas: 0, generation: 1 } } },
    [image, 5],
  ],
});
