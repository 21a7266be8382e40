/** Tests that an unmarked volume is deleted only if it cannot hold member data. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../decide/decide.ts';
import { configurationOf, ledInstances, settledOf, volumeOf, votersSet } from '../../observe/testing/healthy.ts';
import { viewOf } from '../../view/cluster-view.ts';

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
