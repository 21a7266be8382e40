// @test {"suite": "core"}

/**
 * Tests that a timestamp maps to the same revision on all members, across a leader change, at no cost to an idle
 * cluster.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { type Scenario, scenario } from './scenario.ts';

/** Longer than the interval between two recorded timestamps. */
const A_WHILE_MS = 12_000;
const READ = { timeoutMs: 1000, consistency: 'linearizable' } as const;

async function put(scene: Scenario, value: string): Promise<number> {
  const flags = { lease: 0n, returnPrevious: false };
  const command = { kind: 'Put', key: Buffer.from('key'), value: Buffer.from(value), ...flags } as const;
  const outcome = await scene.ask(scene.leader()!, (member) =>
    member.propose(command, { timeoutMs: 1000, proposer: BY_MEMBER }),
  );
  assert.ok('response' in outcome && outcome.response.kind === 'Put');
  return outcome.response.revision;
}

test('every member maps a time to its revision, and an idle cluster records no timestamps', () =>
  scenario({ founders: 3, machines: 3 }, async (scene) => {
    const { machines } = scene.cluster;
    for (let round = 0; round < 3; round++) {
      const revision = await put(scene, `round ${round}`);
      await scene.sleep(A_WHILE_MS);
      for (const machine of machines) {
        const outcome = await scene.ask(machine, (member) => member.revisionAt(machine.time.wallMs(), READ));
        assert.ok('response' in outcome && outcome.response.isKnown);
        assert.deepEqual([outcome.response.revision, outcome.response.firstRevision], [revision, revision]);
      }
      const leader = scene.leader()!;
      await scene.ask(leader, (member) => member.transferLeader(null, { timeoutMs: 1000, proposer: BY_MEMBER }));
      await scene.until('another leads', () => scene.isSettled() && scene.leader() !== leader);
    }
    await scene.sleep(A_WHILE_MS);
    const lastIndex = (): number => scene.leader()!.member!.replica!.raft.status().lastIndex;
    const before = lastIndex();
    await scene.sleep(10 * A_WHILE_MS);
    assert.equal(lastIndex(), before);
  }));
