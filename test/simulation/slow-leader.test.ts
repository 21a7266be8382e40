/** Tests the handover of a slow leader. A round lasts one election timeout. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { stutter } from './liveness/permanent-faults.ts';
import type { Machine } from './machine/machine.ts';
import { MIN_FREE_BYTES } from './machine/member-options.ts';
import { ELECTION_TIMEOUT_MS, type Scenario, scenario } from './scenario.ts';

const SIZE = { founders: 3, machines: 3 };
const SLOW_SYNC_MS = 0.4 * ELECTION_TIMEOUT_MS;
const ENOUGH_ROUNDS = 22;
const OPTIONS = { timeoutMs: 5_000, proposer: BY_MEMBER };

/** Writes for some rounds, and returns the successive leaders. No alarm keeps a compaction out of the log. */
async function observeLeaders(scene: Scenario, rounds: number, onLeader = (_: Machine): void => {}): Promise<string[]> {
  const { world, machines } = scene.cluster;
  const names: string[] = [];
  for (const untilMs = world.nowMs + rounds * ELECTION_TIMEOUT_MS; world.nowMs < untilMs; await scene.sleep(150)) {
    const leader = scene.leader();
    if (leader !== null && leader.name !== names.at(-1)) {
      names.push(leader.name);
      onLeader(leader);
    }
    void scene.ask(leader ?? machines[0]!, (member) => member.propose({ kind: 'Compact', revision: 1 }, OPTIONS));
  }
  return names;
}

function slowDownDisk({ disk }: Machine): void {
  disk.extraSyncMs = SLOW_SYNC_MS;
}

const FAULTS: Record<string, (leader: Machine, scene: Scenario) => unknown> = {
  SlowDisk: slowDownDisk,
  ProcessPauses: (leader, { cluster }) => stutter(cluster, leader, 0.5 * ELECTION_TIMEOUT_MS),
};
for (const [reason, inject] of Object.entries(FAULTS)) {
  test(`a leader hands over once for ${reason}`, () =>
    scenario(SIZE, async (scene) => {
      inject(scene.leader()!, scene);
      assert.equal((await observeLeaders(scene, 10)).length, 1);
      assert.equal((await observeLeaders(scene, ENOUGH_ROUNDS)).length, 2);
      assert.equal(scene.cluster.world.counts.get(`handover for ${reason}`), 1);
    }));
}

const OBSTACLES: Record<string, (scene: Scenario) => unknown> = {
  'all members are equally slow': (scene) => scene.followers().map(slowDownDisk),
  'a follower is down': (scene) => scene.followers()[0]!.kill(),
  'the followers cannot reach each other': (scene) => scene.cut(scene.followers()[0]!, scene.followers()[1]!),
  'the followers are low on space': (scene) => scene.followers().map(({ disk }) => disk.fillUntil(MIN_FREE_BYTES / 2)),
  'the followers are stopping': (scene) => scene.followers().map(({ member }) => member!.replica!.handover.stop()),
  'a CORRUPT alarm is active': async (scene) => {
    await scene.sleep(200);
    scene.cluster.observers.oracle.model.expectsCorruptAlarm = true;
    await scene.propose({ kind: 'MarkCorrupt', members: [0], isCorrupt: true });
  },
};
for (const [obstacle, arrange] of Object.entries(OBSTACLES)) {
  test(`a slow leader stays if ${obstacle}`, () =>
    scenario(SIZE, async (scene) => {
      await arrange(scene);
      slowDownDisk(scene.leader()!);
      assert.equal((await observeLeaders(scene, ENOUGH_ROUNDS)).length, 1);
    }));
}

test('short bursts of slowness do not add up', () =>
  scenario(SIZE, async (scene) => {
    const leader = scene.leader()!;
    for (let burst = 0; burst < 6; burst++) {
      slowDownDisk(leader);
      await observeLeaders(scene, 3);
      leader.disk.extraSyncMs = 0;
      assert.deepEqual(await observeLeaders(scene, 5), [leader.name]);
    }
  }));

test('a slow leader stays if the handover is off', () =>
  scenario({ ...SIZE, slowLeaderHandover: 'off' }, async (scene) => {
    slowDownDisk(scene.leader()!);
    assert.equal((await observeLeaders(scene, ENOUGH_ROUNDS)).length, 1);
  }));

test('a healthy leader of distant members stays', () =>
  scenario(SIZE, async (scene) => {
    const { network } = scene.cluster;
    network.delayMs = () => 0.2 * ELECTION_TIMEOUT_MS;
    assert.equal((await observeLeaders(scene, ENOUGH_ROUNDS)).length, 1);
  }));

test('leadership does not return to the member from which an administrator moved it', () =>
  scenario(SIZE, async (scene) => {
    const vacated = scene.leader()!;
    const [slow, third] = scene.followers() as [Machine, Machine];
    // The slower disk of a pair wins, because its own write overlaps the round trip.
    vacated.disk.extraSyncMs = 3;
    await scene.sleep(200);
    await scene.ask(vacated, (member) => member.transferLeader(slow.memberId, OPTIONS));
    slowDownDisk(slow);
    assert.deepEqual(await observeLeaders(scene, ENOUGH_ROUNDS), [slow.name, third.name]);
  }));

test('leadership does not return to a member that was slow when an administrator moved it', () =>
  scenario(SIZE, async (scene) => {
    const vacated = scene.leader()!;
    const [slow, third] = scene.followers() as [Machine, Machine];
    slowDownDisk(vacated);
    assert.deepEqual(await observeLeaders(scene, 10), [vacated.name]);
    vacated.disk.extraSyncMs = 3;
    await scene.ask(vacated, (member) => member.transferLeader(slow.memberId, OPTIONS));
    slowDownDisk(slow);
    assert.deepEqual(await observeLeaders(scene, 60 + ENOUGH_ROUNDS), [slow.name, third.name]);
  }));

test('handovers become rarer if the slowness follows the leadership', () =>
  scenario(SIZE, async (scene) => {
    const moveFault = (leader: Machine): void => {
      for (const { disk } of scene.cluster.machines) disk.extraSyncMs = 0;
      slowDownDisk(leader);
    };
    // The cooldowns are 5, 60 and 120 rounds.
    assert.equal((await observeLeaders(scene, 180, moveFault)).length, 3);
  }));
