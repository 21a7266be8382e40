/** Tests when a new size in the spec takes effect. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../decide/decide.ts';
import { configurationOf, instanceOf, ledInstances, settledOf, volumeOf } from '../../observe/testing/healthy.ts';
import type { Decision } from '../../plan/decision.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { type Scene, testRule, type VolumeChange } from '../testing/rule-cases.ts';
import { updateTargetSize } from './target-size.ts';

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

const fromThree = { target: { replicas: 3, readReplicas: 0, generation: 1 } };
const toFive = { spec: { replicas: 5 }, status: fromThree };
const leftover = (volume: VolumeChange | null): Scene => ({ ...toFive, changes: { 'db-3': { pod: null, volume } } });
const replacing = { name: 'db-1', memberID: '2', incarnation: 'i1', since: 's' };
const SCALING = 'Record db: Scaling from 3 to 5 voters';
const WAITING = 'scaling to 5+0 is waiting for the previous scale-down to finish';

testRule(updateTargetSize, {
  'a new size waits for a replacement': [
    { ...toFive, status: { ...fromThree, replacing } },
    'scaling to 5+0 is waiting for the replacement of db-1',
  ],
  'a target of no voters is replaced even during a replacement': [
    { status: { target: { ...fromThree.target, replicas: 0 }, replacing } },
    'Record db: Scaling from 0 to 3 voters',
  ],
  'a scale-up waits for the pod of a removed member': [{ ...toFive, set: { replicas: 4 } }, WAITING],
  'a scale-up waits for the volume of a removed member': [leftover({}), WAITING],
  'a scale-up does not wait for a surplus member that was not removed yet': [
    { ...toFive, voters: 4, set: { replicas: 4 } },
    SCALING,
  ],
  'a scale-up does not wait for a retained volume': [leftover({ isReleased: true }), SCALING],
  'a scale-up does not wait for a volume that never had data': [leftover({ clusterId: null }), SCALING],
  'a scale-up does not wait for an ordinal without a volume': [leftover(null), SCALING],
  'a scale-up does not wait for a volume within the old size': [
    { ...toFive, voters: 2, changes: { 'db-2': {} } },
    SCALING,
  ],
  'a scale-up does not wait for a missing StatefulSet': [{ ...toFive, set: null }, SCALING],
  'a further scale-down does not wait for the previous one': [
    { spec: { replicas: 1 }, status: fromThree, set: { replicas: 4 } },
    'Record db: Scaling from 3 to 1 voters',
  ],
  'new read replicas do not wait for a scale-down of the voters': [
    { spec: { readReplicas: 1 }, status: fromThree, set: { replicas: 4 } },
    'Record db: Scaling from 0 to 1 read replicas',
  ],
  'the event names both changes of size': [
    { spec: { replicas: 5, readReplicas: 1 }, status: fromThree },
    `${SCALING}, and from 0 to 1 read replicas`,
  ],
});
