/** Tests that a cluster that follows another store neither loses nor repeats revisions when members crash. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rangeOf } from '../../node/store/commands/range-of.ts';
import type { RangeResult } from '../../node/store/types.ts';
import { call } from './actors/calls.ts';
import { DiskLossBudget } from './actors/disk-loss-budget.ts';
import { Faults } from './actors/faults.ts';
import { ForeignHistory } from './actors/foreign-history.ts';
import { Cluster } from './cluster.ts';
import { drawPlan, type Plan } from './plan.ts';
import { synchronously } from './scheduler.ts';
import { World } from './world.ts';

const ZERO = Buffer.from([0]);
const SEEDS = 12;
const MAX_WAIT_MS = 120_000;
const READ = { timeoutMs: 3_000, consistency: 'linearizable' } as const;

test('a followed history is replicated completely despite crashes at any step', async () => {
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    await synchronously(() => {
      const world = new World(`following ${seed}`);
      const cluster = new Cluster(world, planOf(world));
      const history = new ForeignHistory(cluster);
      const faults = new Faults(cluster, new DiskLossBudget(cluster));
      const fail = (error: unknown): void => world.fail((error as Error).stack!);
      const because = (): string => `seed ${seed}: ${world.failure}\n${world.trace.lastLines(40).join('\n')}`;
      faults.start();
      cluster
        .form()
        .then(() => history.run())
        .catch(fail);
      cluster.run(world.nowMs + cluster.plan.durationMs, () => history.isOver);
      assert.equal(world.failure, null, because());
      faults.stop();
      assert.ok(
        cluster.run(world.nowMs + MAX_WAIT_MS, () => history.isOver),
        because(),
      );
      assert.equal(cluster.observers.oracle.model.revision, history.lastRevision, because());

      const responses: RangeResult[] = [];
      const readAll = async (): Promise<void> => {
        while (responses.length < cluster.machines.length) {
          const machine = cluster.machines[responses.length]!;
          const range = rangeOf({ key: ZERO, rangeEnd: ZERO });
          const response = await call(world, machine, MAX_WAIT_MS, (member) => member.range(range, READ));
          if (response.kind === 'Answered') responses.push(response.value);
        }
      };
      readAll().catch(fail);
      assert.ok(
        cluster.run(world.nowMs + MAX_WAIT_MS, () => responses.length === cluster.machines.length),
        because(),
      );
      for (const { items } of responses) {
        assert.deepEqual(
          items.map(({ key, value }) => `${key}=${value}`),
          history.content,
          because(),
        );
      }
      cluster.end();
    });
  }
});

/** Enables all faults that do not destroy a member's data. */
function planOf(world: World): Plan {
  const plan = drawPlan(world.random.fork('plan'));
  const faults = {
    ...plan.faults,
    crash: 400,
    crashPoint: 300,
    wipe: null,
    bitFlip: null,
    damagedBlock: null,
    membership: null,
    diskFull: null,
  };
  return { ...plan, initialMemberCount: 3, machineCount: 3, disaster: 'None', durationMs: 6_000, faults };
}
