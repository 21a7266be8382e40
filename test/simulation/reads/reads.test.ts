// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ELECTION_TIMEOUT_MS, scenario } from '../scenario.ts';
import { TRAPS } from './traps.ts';

for (const [name, run] of Object.entries(TRAPS)) test(`no read is stale with ${name}`, run);

test('concurrent reads take one simulated round trip through any of three voters', () =>
  scenario({ founders: 3, machines: 3 }, async (scene) => {
    const { network, machines, world } = scene.cluster;
    const roundTripMs = 100;
    network.distanceMs = () => roundTripMs / 2;
    await scene.sleep(2 * ELECTION_TIMEOUT_MS);
    for (const machine of machines) {
      const reads = Array.from({ length: 16 }, async (_, client) => {
        await scene.sleep(7 * client);
        const startMs = world.nowMs;
        assert.ok('response' in (await scene.ask(machine, (member) => member.readBarrier({ timeoutMs: 5_000 }))));
        return (world.nowMs - startMs) / roundTripMs;
      });
      const roundTrips = Math.max(...(await Promise.all(reads)));
      assert.ok(roundTrips < 1.2, `a read through ${machine.name} took ${roundTrips} round trips`);
    }
  }));
