import type { ClusterView, ConfiguredView } from '../../view/cluster-view.ts';
import { assertActs, type Scene, testRule, testViews, type VolumeChange } from '../testing/rule-cases.ts';
import { scaleSet } from './scale-statefulset.ts';
import { sizeSets } from './size-statefulsets.ts';

const leftover = (name: string, volume: VolumeChange | null, replicas = 3): Scene => ({
  spec: { replicas: 5 },
  set: { replicas },
  changes: { [name]: { pod: null, volume } },
});
const released = { isReleased: true };

testRule(sizeSets, {
  'no pod starts on a terminating volume': [
    leftover('db-3', { isTerminating: true }),
    'db-3 starts after volume data-db-3 is deleted',
  ],
  'no pod starts on a retained volume': [
    leftover('db-3', released),
    'volume data-db-3 was retained after a scale-down: delete it to let db-3 start',
  ],
  "no pod starts on another application's volume": [
    leftover('db-3', { incarnation: null, otherApplication: 'etcd' }),
    /^volume data-db-3 belongs to the application "etcd": delete the claim if you no longer need its data; /,
  ],
  'a StatefulSet that skips the first ordinals is reset': [{ set: { start: 1 } }, 'ScaleSet db: the members need pods'],
  'a surplus pod without a member is removed': [
    { set: { replicas: 4 } },
    'ScaleSet db: the removed pods hold no members',
  ],
  'a surplus member keeps its pod': [{ voters: 4, set: { replicas: 4 } }, null],
  'the plan names a missing StatefulSet': [{ set: null }, 'a StatefulSet is being created'],
});

function nextSize(view: ConfiguredView) {
  const { action } = assertActs(sizeSets(view));
  return action.kind === 'ScaleSet' && action.replicas;
}

testViews(nextSize, {
  'a StatefulSet grows up to the first leftover volume': [leftover('db-4', released), 4],
  'a leftover volume beyond the target size does not enlarge the StatefulSet': [leftover('db-6', released), 5],
  'a leftover volume within the StatefulSet does not shrink it': [leftover('db-3', released, 4), 5],
  'a reusable volume does not delay a scale-up': [leftover('db-3', { clusterId: null }), 5],
  'an ordinal without a volume does not delay a scale-up': [leftover('db-3', null), 5],
  'a member gets its pod back even if its volume is terminating': [
    { ...leftover('db-3', { isTerminating: true }), voters: 4 },
    5,
  ],
});

function scaleToThree(view: ClusterView) {
  const outcome = scaleSet(view, 'Voters', { replicas: 3 }, 'why');
  return outcome && assertActs(outcome).action;
}

testViews(scaleToThree, {
  'a StatefulSet with the right ordinals is not scaled': [{}, null],
  'a StatefulSet with the right size but another first ordinal is scaled': [
    { set: { start: 1 } },
    { kind: 'ScaleSet', set: 'Voters', replicas: 3, start: 0, resourceVersion: '1' },
  ],
});
