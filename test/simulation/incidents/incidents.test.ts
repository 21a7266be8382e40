import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawPlan } from '../plan.ts';
import { synchronously } from '../scheduler.ts';
import { World } from '../world.ts';
import { INCIDENTS, runIncident } from './incidents.ts';

const SEEDS = 6;

for (const name of Object.keys(INCIDENTS)) {
  test(`the invariants hold when ${name}`, async () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const world = new World(String(seed));
      await synchronously(() => runIncident(world, drawPlan(world.random.fork('plan')), name));
      assert.equal(world.failure, null, `seed ${seed}: ${world.failure}\n${world.trace.lastLines(30).join('\n')}`);
    }
  });
}
