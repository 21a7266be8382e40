// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { putOf } from './actors/writer.ts';
import { MIN_FREE_BYTES } from './machine/member-options.ts';
import { scenario } from './scenario.ts';

test('a follower that is low on space stops blocking writes when its disk hangs', () =>
  scenario({ founders: 3, machines: 3 }, async (scene) => {
    const { disk } = scene.followers()[0]!;
    const { space } = scene.leader()!.member!.replica!;
    disk.fillUntil(MIN_FREE_BYTES / 2);
    await scene.sleep(8_000);
    assert.ok(space.isGrowthRefused);
    disk.stall(1e9);
    await scene.sleep(8_000);
    assert.ok(!space.isGrowthRefused);
    await scene.propose(putOf('k', 'v', 0n));
  }));
