/** Tests a scale-up that meets a volume left by an earlier RaftCluster of the same name. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../decide/decide.ts';
import { configurationOf, instanceOf, ledInstances, settledOf, volumeOf } from '../../observe/testing/healthy.ts';
import type { Decision } from '../../plan/decision.ts';
import { viewOf } from '../../view/cluster-view.ts';

/** A scale-up from three to five members. */
function growthBeside(ordinal: number): Decision {
  const volume = volumeOf(ordinal, { ownerUid: 'earlier-uid' });
  const instances = [...ledInstances(), instanceOf(ordinal, { pod: null, report: null, volume })];
  const target = { replicas: 3, readReplicas: 0, generation: 1 };
  return decide(viewOf(settledOf({ replicas: 5 }, { target }, { instances, configuration: configurationOf(3) })));
}

test('a volume that blocks a scale-up is reported, and one beyond the new size is ignored', () => {
  const blocked = growthBeside(4);
  assert.equal(blocked.action, null);
  assert.match(blocked.plan?.reason ?? '', /waiting for you to delete volume data-db-4, left by an earlier/);
  assert.equal(growthBeside(5).plan?.reason, 'Scaling from 3 to 5 voters');
});
