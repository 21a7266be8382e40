/** Tests which volumes a scale-down deletes, releases or keeps. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../decide/decide.ts';
import { configurationOf, ledInstances, settledOf, volumeOf, votersSet } from '../../observe/testing/healthy.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { type PodChange, type Scene, testRule, type VolumeChange } from '../testing/rule-cases.ts';
import { disposeVolumes } from './scale-down-volumes.ts';

test('a member keeps its volume after the mark and the ordinal were removed externally', () => {
  const volume = volumeOf(2, { incarnation: null, clusterId: null, memberId: null });
  const instances = ledInstances([2, { pod: null, report: null, volume }]);
  const sets = { Voters: { ...votersSet, replicas: 2 }, Readers: null };
  const spec = { storage: { scaleDownPolicy: 'Delete' } } as const;
  const { action } = decide(viewOf(settledOf(spec, {}, { instances, sets })));
  assert.ok(action?.kind === 'ScaleSet' && action.replicas === 3);

  const target = { replicas: 2, readReplicas: 0, generation: 1 };
  const without = { instances, sets, configuration: configurationOf(2) };
  const unused = decide(viewOf(settledOf({ ...spec, replicas: 2 }, { target }, without)));
  assert.equal(unused.action?.kind, 'DisposeVolume');
});

const surplus = (
  scaleDownPolicy: 'Retain' | 'Delete',
  volume: VolumeChange = {},
  pod: PodChange | null = null,
): Scene => ({ spec: { storage: { scaleDownPolicy } }, changes: { 'db-3': { pod, volume } } });
const DELETED = 'DeleteVolume data-db-3: its member was removed by a scale-down';

testRule(disposeVolumes, {
  "a removed member's volume is deleted under the policy Delete": [surplus('Delete'), DELETED],
  "a removed member's volume is deleted also without a StatefulSet": [{ ...surplus('Delete'), set: null }, DELETED],
  "a removed member's volume is released under the policy Retain": [surplus('Retain'), /^ReleaseVolume data-db-3: /],
  'a surplus volume is kept while it has the data of a current member': [{ ...surplus('Delete'), voters: 4 }, null],
  'a surplus volume is kept while it has the data of a member of another name': [
    surplus('Delete', { incarnation: 'i1' }),
    null,
  ],
  'a surplus volume is kept while its pod exists': [surplus('Delete', {}, {}), null],
  'a surplus volume is kept while the StatefulSet has its ordinal': [
    { ...surplus('Delete'), set: { start: 3, replicas: 1 } },
    null,
  ],
  'a surplus volume is kept if it was retained earlier': [surplus('Delete', { isReleased: true }), null],
  'a surplus volume is kept if it belongs to an earlier RaftCluster': [
    surplus('Delete', { ownerUid: 'earlier' }),
    null,
  ],
  'a surplus volume is not deleted twice': [surplus('Delete', { isTerminating: true }), null],
  'an empty surplus volume stays reusable under the policy Retain': [surplus('Retain', { clusterId: null }), null],
  'an unmarked surplus volume is kept under the policy Retain': [surplus('Retain', { incarnation: null }), null],
});
