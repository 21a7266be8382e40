// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { nextBatch } from '../../node/store/watch/next-batch.ts';
import { putOf } from './actors/writer.ts';
import type { Machine } from './machine/machine.ts';
import { type Scenario, scenario } from './scenario.ts';

const TIMEOUT_MS = 5_000;
const KEYS = { key: Buffer.from('a'), rangeEnd: Buffer.from('z') };
const NEW_CLUSTER = { clusterId: 'a1b2c3d4e5f60718', nonce: 'consent' };

test('a rejected recovery changes nothing', () =>
  scenario({ founders: 3, machines: 3 }, async (scene) => {
    const survivor = await loseQuorum(scene);
    const sameId = { ...NEW_CLUSTER, clusterId: scene.cluster.clusterId };
    const refused = await scene.ask(survivor, (member) => member.recover(sameId));
    assert.deepEqual(refused, { code: 'grant_conflict' });
    const asked = await scene.ask(survivor, (member) => member.readBarrier({ timeoutMs: 100 }));
    assert.deepEqual(asked, { code: 'no_leader' }, 'it serves on as what it was');
    assert.ok('response' in (await scene.ask(survivor, (member) => member.recover(NEW_CLUSTER))));
    assert.equal(await put(scene, survivor), 'acknowledged');
  }));

test('a disk failure at any step of a recovery ends the process, and a retry after the restart succeeds', async () => {
  let isWithoutFailure = false;
  for (let count = 1; !isWithoutFailure; count++) {
    await scenario({ founders: 3, machines: 3 }, async (scene) => {
      const survivor = await loseQuorum(scene);
      survivor.mayDiskFail = true;
      survivor.disk.failSync(count);
      isWithoutFailure = 'response' in (await scene.ask(survivor, (member) => member.recover(NEW_CLUSTER)));
      assert.ok(!isWithoutFailure || count > 5, 'it syncs more often than that');
      survivor.disk.failSync(0);
      survivor.start();
      await scene.until('the survivor is up', () => survivor.member?.phase.state === 'Member');
      const again = await scene.ask(survivor, (member) => member.recover(NEW_CLUSTER));
      assert.ok('response' in again, `sync ${count}: ${JSON.stringify(again)}`);
      assert.equal(await put(scene, survivor), 'acknowledged', `sync ${count}`);
    });
  }
});

test('a watch created while a recovery replaces the state is rejected cleanly', () =>
  scenario({ founders: 3, machines: 3 }, async (scene) => {
    const leader = scene.leader()!;
    assert.equal(await put(scene, leader), 'acknowledged');
    const survivor = await loseQuorum(scene);
    let isRecovered = false;
    void scene
      .ask(survivor, (member) => member.recover(NEW_CLUSTER))
      .then(() => {
        isRecovered = true;
      });
    const codes = new Set<string>();
    while (!isRecovered) {
      const asked = await scene.ask(survivor, async (member) => {
        const watch = await member.watch({ ...KEYS, startRevision: 2, returnPrevious: false });
        return nextBatch(watch);
      });
      if ('code' in asked) codes.add(asked.code);
      await scene.sleep(0.5);
    }
    codes.delete('compacted'); // the new cluster's response for its predecessor's revisions
    assert.deepEqual([...codes], ['stopping']);
  }));

/** Stops all members but one, and waits until that member has no leader. */
async function loseQuorum(scene: Scenario): Promise<Machine> {
  const survivor = scene.cluster.machines[0]!;
  for (const machine of scene.cluster.machines) {
    if (machine === survivor) continue;
    machine.losePower();
    machine.mayRun = false;
  }
  await scene.until('a survivor without a leader', () => survivor.member?.replica?.leader.isKnown === false);
  return survivor;
}

async function put(scene: Scenario, machine: Machine): Promise<string> {
  const response = await scene.ask(machine, (member) =>
    member.propose(putOf('after', 'x', 0n), { timeoutMs: TIMEOUT_MS, proposer: BY_MEMBER }),
  );
  return 'response' in response ? 'acknowledged' : response.code;
}
