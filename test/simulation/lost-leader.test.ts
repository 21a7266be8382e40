// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Machine } from './machine/machine.ts';
import { ELECTION_TIMEOUT_MS, scenario } from './scenario.ts';

for (const role of ['leader', 'follower'] as const) {
  test(`a partitioned ${role} reports the lost leader within a few election timeouts, and the other members never do`, () =>
    scenario({ founders: 3, machines: 3 }, async (scene) => {
      const { machines, world } = scene.cluster;
      const leader = scene.leader()!;
      const cutOff = role === 'leader' ? leader : machines.find((machine) => machine !== leader)!;
      const others = machines.filter((machine) => machine !== cutOff);
      const cutMs = world.nowMs;
      for (const other of others) scene.cut(cutOff, other);
      await scene.until('it knows', () => {
        assert.ok(others.every(isLed));
        return !isLed(cutOff);
      });
      const timeouts = (world.nowMs - cutMs) / ELECTION_TIMEOUT_MS;
      assert.ok(timeouts > 2.9 && timeouts < 6, `${timeouts} election timeouts`);
      scene.heal();
      await scene.until('all is well', () => isLed(cutOff));
    }));
}

function isLed({ member }: Machine): boolean {
  try {
    member!.assertHasLeader();
    return true;
  } catch {
    return false;
  }
}
