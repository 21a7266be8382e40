// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testClient } from '../../node/admission/testing/test-admission.ts';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import type { Put } from '../../node/store/types.ts';
import type { Machine } from './machine/machine.ts';
import { type Scenario, scenario } from './scenario.ts';

const MIB = 1 << 20;
let putCount = 0;

/** The simulation requires unique values. */
function nextPut(): Put {
  return { kind: 'Put', key: Buffer.from('k'), value: Buffer.from(`${++putCount}`), lease: 0n, returnPrevious: false };
}

/** Makes six writes in a row, and returns how long they were queued. */
async function queuedMsOfWrites(scene: Scenario, machine: Machine, scanCost: number): Promise<number> {
  const outcome = await scene.ask(machine, async (member) => {
    const request = member.admission.begin(testClient(member.admission), 'Put');
    for (let n = 0; n < 6; n += 1)
      await member.propose(nextPut(), { timeoutMs: 5000, request, scanCost, proposer: BY_MEMBER });
    request.end('OK');
    return request.queuedMs;
  });
  assert.ok('response' in outcome);
  return outcome.response;
}

for (const [until, stallMs] of Object.entries({ 'it has caught up': 2500, 'it stands still for long': 20_000 })) {
  test(`a lagging voter slows down only floods of writes, on all members, until ${until}`, () =>
    scenario({ founders: 3, machines: 3 }, async (scene) => {
      const leader = scene.leader()!;
      const [lagging, follower] = scene.cluster.machines.filter((machine) => machine !== leader) as [Machine, Machine];
      await queuedMsOfWrites(scene, lagging, 0);
      lagging.disk.stall(stallMs);
      assert.equal(await queuedMsOfWrites(scene, leader, MIB), 0);

      void scene.ask(lagging, (member) => member.readBarrier({ timeoutMs: 30_000 }));
      await scene.sleep(700);
      for (const machine of [leader, follower]) {
        assert.equal(await queuedMsOfWrites(scene, machine, MIB / 100), 0);
        assert.ok((await queuedMsOfWrites(scene, machine, MIB)) > 400);
      }

      await scene.sleep(Math.min(stallMs, 5000));
      assert.equal(await queuedMsOfWrites(scene, leader, MIB), 0);
    }));
}

test('a voter with a slow disk that keeps up slows down no writes', () =>
  scenario({ founders: 3, machines: 3 }, async (scene) => {
    const leader = scene.leader()!;
    const slow = scene.cluster.machines.find((machine) => machine !== leader)!;
    const performSync = slow.disk.performSync.bind(slow.disk);
    slow.disk.performSync = async (life, ...operation) => {
      await new Promise<void>((resolve) => life.after(800, resolve));
      return performSync(life, ...operation);
    };
    for (let round = 0; round < 40; round += 1) {
      const queuedMs = await queuedMsOfWrites(scene, leader, MIB);
      // The first writes show the voter its disk's latency.
      if (round >= 15) {
        assert.equal(queuedMs, 0);
        void scene.ask(slow, (member) => member.readBarrier({ timeoutMs: 30_000 }));
      }
      await scene.sleep(200);
    }
  }));
