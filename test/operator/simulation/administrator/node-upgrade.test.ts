import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createStage } from '../run.ts';
import { nodesWithLocalDisks, upgradeNodes, upgradeStrategies } from './node-upgrade.ts';

for (const replicas of [3, 5])
  for (const strategy of upgradeStrategies)
    test(`${replicas} voters lose their local disks in turn (${strategy}), and none waits for the limit`, async () => {
      const stage = createStage(undefined, nodesWithLocalDisks(replicas));
      stage.editSpec({ replicas });
      await stage.settle();
      await upgradeNodes(stage, strategy);
      assert.equal(stage.trace.filter((line) => line.includes('event: Warning ReplacingMember')).length, replicas);
    });
