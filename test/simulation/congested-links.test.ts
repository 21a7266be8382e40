// @test {"suite": "core"}

/** Tests members whose streams are narrow or stalled, beside their urgent connections. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { putOf } from './actors/writer.ts';
import type { Congestion } from './machine/links.ts';
import type { Machine } from './machine/machine.ts';
import { ELECTION_TIMEOUT_MS, type Scenario, scenario } from './scenario.ts';

const SIZE = { founders: 3, machines: 3 };
const OPTIONS = { timeoutMs: 20_000, proposer: BY_MEMBER };

/** Congests the leader's links, and starts a write that occupies them for five election timeouts. */
async function startBulkWrite(scene: Scenario, congestion: Congestion): Promise<{ isDone: boolean }> {
  for (const { address } of scene.followers())
    scene.cluster.network.congest(scene.leader()!.address, address, congestion);
  const write = { isDone: false };
  void scene
    .ask(scene.leader()!, (member) => member.propose(putOf('bulk', 'x'.repeat(30_000), 0n), OPTIONS))
    .then(() => {
      write.isDone = true;
    });
  await scene.until('the write is in the log', () => !scene.isSettled());
  return write;
}

async function assertReads(scene: Scenario, machine: Machine): Promise<void> {
  assert.deepEqual(await scene.ask(machine, (member) => member.readBarrier(OPTIONS)), { response: undefined });
}

test('reads and renewals through every member overtake a large write', () =>
  scenario(SIZE, async (scene) => {
    await scene.propose({ kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 });
    await scene.sleep(ELECTION_TIMEOUT_MS);
    const write = await startBulkWrite(scene, 'Narrow');
    for (const machine of scene.cluster.machines) {
      await assertReads(scene, machine);
      const renewal = await scene.ask(machine, (member) => member.keepAlive(7n, OPTIONS));
      assert.deepEqual(renewal, { response: { ttlSeconds: 60 } });
    }
    assert.equal(write.isDone, false);
  }));

test('a stalled urgent connection fails no read and causes no election', () =>
  scenario(SIZE, async (scene) => {
    await scene.sleep(ELECTION_TIMEOUT_MS);
    await startBulkWrite(scene, 'UrgentStalled');
    await Promise.all(scene.cluster.machines.map((machine) => assertReads(scene, machine)));
    assert.equal(scene.cluster.world.counts.get('SteppedDown'), undefined);
  }));

test('followers hear nothing from a leader whose streams are stalled, and replace it', () =>
  scenario(SIZE, async (scene) => {
    const [leader, followers] = [scene.leader()!, scene.followers()];
    await startBulkWrite(scene, 'StreamStalled');
    await scene.sleep(ELECTION_TIMEOUT_MS / 2);
    for (const { member } of followers)
      assert.ok(member!.replica!.peers.lastContactMs(leader.memberId!)! >= ELECTION_TIMEOUT_MS / 2);
    await scene.until('a new leader', () => followers.includes(scene.leader()!));
  }));

test('reads complete although every confirmation takes longer than an election timeout', () =>
  scenario(SIZE, async (scene) => {
    for (let distanceMs = 0; distanceMs <= ELECTION_TIMEOUT_MS; distanceMs += 30) {
      scene.cluster.network.distanceMs = () => distanceMs;
      await scene.sleep(ELECTION_TIMEOUT_MS);
    }
    for (const machine of scene.cluster.machines) await assertReads(scene, machine);
  }));
