// @test {"suite": "core"}

/** Tests docs/guides/remote-learners.md: failover and planned switchover to remote learners. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { putOf } from './actors/writer.ts';
import { addLearner } from './add-learner.ts';
import type { Machine } from './machine/machine.ts';
import { type Scenario, scenario } from './scenario.ts';

const TIMEOUT_MS = 5_000;

test('when all voters are lost, a learner recovers alone with all acknowledged writes', () =>
  scenario({ founders: 3, machines: 4 }, async (scene) => {
    const { machines } = scene.cluster;
    const learner = machines[3]!;
    await addLearner(scene, learner);
    const last = await put(scene, scene.leader()!, 'before');
    await scene.until('the learner has it, too', () => scene.isSettled());
    for (const machine of machines) {
      if (machine === learner) continue;
      machine.losePower();
      machine.mayRun = false;
    }
    await scene.until('it knows no leader', () => learner.member?.replica?.leader.isKnown === false);
    const recovered = await scene.ask(learner, (member) =>
      member.recover({ clusterId: 'a1b2c3d4e5f60718', nonce: 'consent' }),
    );
    assert.ok('response' in recovered, JSON.stringify(recovered));
    assert.deepEqual(votersOf(learner), [learner.memberId]);
    assert.ok((await put(scene, learner, 'after')) > last + 10 ** 12, 'no revision is given twice');
  }));

test('a planned switchover makes three learners the voters in one change, with no revision gap', () =>
  scenario({ founders: 3, machines: 6 }, async (scene) => {
    const there = scene.cluster.machines.slice(3);
    for (const machine of there) await addLearner(scene, machine);
    const last = await put(scene, scene.leader()!, 'before');
    const voters = there.map(({ memberId }) => memberId!);
    const moved = await scene.ask(scene.leader()!, (member) =>
      member.changeMembership({ kind: 'ReplaceVoters', voters }, null, { timeoutMs: TIMEOUT_MS, proposer: BY_MEMBER }),
    );
    assert.ok('response' in moved, JSON.stringify(moved));
    await scene.until('one of them leads', () => there.some(({ member }) => member?.replica?.leader.isSelf === true));
    assert.equal(await put(scene, there[0]!, 'after'), last + 1);
    assert.deepEqual(votersOf(there[0]!), voters);
  }));

/** @returns the revision of the put */
async function put(scene: Scenario, machine: Machine, key: string): Promise<number> {
  const response = await scene.ask(machine, (member) =>
    member.propose(putOf(key, 'x', 0n), { timeoutMs: TIMEOUT_MS, proposer: BY_MEMBER }),
  );
  assert.ok('response' in response && 'revision' in response.response, JSON.stringify(response));
  return response.response.revision;
}

function votersOf({ member }: Machine): readonly number[] {
  return member?.replica?.state.membership?.voters ?? [];
}
