// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from './cluster.ts';
import { quietPlan } from './scenario.ts';
import { synchronously } from './scheduler.ts';
import { World } from './world.ts';

const MAX_WAIT_MS = 60_000;

test('bootstrap completes when an initial member loses its disk just after accepting the record', () =>
  synchronously(() => {
    const world = new World('lost answer');
    const cluster = new Cluster(world, quietPlan({ founders: 3, machines: 3 }));
    const [initialMember] = cluster.machines as [Cluster['machines'][number]];
    let hasFormed = false;
    void cluster.form().then(() => {
      hasFormed = true;
    });
    assert.ok(cluster.run(MAX_WAIT_MS, () => initialMember.lastMemberId !== null));
    initialMember.wipe();
    initialMember.start();
    assert.ok(
      cluster.run(2 * MAX_WAIT_MS, () => hasFormed),
      world.failure ?? 'it is asked for ever',
    );
  }));
