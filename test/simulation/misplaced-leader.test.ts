/** Tests the handover of a distant or partly connected leader. A round lasts one election timeout. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { putOf } from './actors/writer.ts';
import type { Machine } from './machine/machine.ts';
import { ELECTION_TIMEOUT_MS, type Scenario, scenario } from './scenario.ts';

const THREE = { founders: 3, machines: 3 };
const FIVE = { founders: 5, machines: 5 };
const ENOUGH_ROUNDS = 20;

function moveToOtherRegion({ cluster }: Scenario, ...machines: Machine[]): void {
  const isInSite = (address: string): boolean => machines.some((machine) => machine.address === address);
  cluster.network.distanceMs = (from, to) => (isInSite(from) === isInSite(to) ? 0 : 15);
}

/** Waits, and returns the reasons of all handovers so far. */
async function handoversAfter(scene: Scenario, rounds: number): Promise<string[]> {
  await scene.sleep(rounds * ELECTION_TIMEOUT_MS);
  const { counts } = scene.cluster.world;
  return ['Distance', 'BrokenLink'].flatMap((reason) =>
    Array<string>(counts.get(`handover for ${reason}`) ?? 0).fill(reason),
  );
}

async function transferTo(scene: Scenario, { memberId }: Machine): Promise<void> {
  const options = { timeoutMs: 5_000, proposer: BY_MEMBER };
  assert.deepEqual(await scene.ask(scene.leader()!, (member) => member.transferLeader(memberId, options)), {
    response: memberId,
  });
}

for (const size of [THREE, FIVE]) {
  test(`an elected leader hands over to the region that has a majority of ${size.founders}`, () =>
    scenario(size, async (scene) => {
      const minority = [scene.leader()!, ...scene.followers().slice(3)];
      moveToOtherRegion(scene, ...minority);
      assert.deepEqual(await handoversAfter(scene, 10), []);
      assert.deepEqual(await handoversAfter(scene, 10), ['Distance']);
      assert.ok(!minority.includes(scene.leader()!));
    }));
}

for (const position of [0, 1]) {
  test(`a stopping leader does not choose follower ${position} in another region`, () =>
    scenario(THREE, async (scene) => {
      const leader = scene.leader()!;
      const followers = scene.followers();
      moveToOtherRegion(scene, followers[position]!);
      await scene.sleep(ELECTION_TIMEOUT_MS);
      await leader.stop();
      await scene.until('a successor leads', () => followers.includes(scene.leader()!));
      assert.equal(scene.leader()!.memberId, followers[1 - position]!.memberId);
    }));
}

const BREAKS: Record<string, (scene: Scenario, leader: Machine, follower: Machine) => void> = {
  'in both directions': (scene, leader, follower) => scene.cut(leader, follower),
  'toward the leader': ({ cluster }, leader, follower) => cluster.network.block(follower.address, leader.address),
  'toward the follower': ({ cluster }, leader, follower) => cluster.network.block(leader.address, follower.address),
};
for (const [direction, inject] of Object.entries(BREAKS)) {
  test(`even a chosen leader hands over if a link is broken ${direction}`, () =>
    scenario(THREE, async (scene) => {
      const cutOff = scene.leader()!;
      await transferTo(scene, scene.followers()[0]!);
      inject(scene, scene.leader()!, cutOff);
      assert.deepEqual(await handoversAfter(scene, ENOUGH_ROUNDS), ['BrokenLink']);
      await scene.until('all members follow', () => scene.isSettled());
    }));
}

test('the successor inherits the cooldown, and a member that is down does not hide a broken link', () =>
  scenario(FIVE, async (scene) => {
    const [down, cutOff] = scene.followers() as [Machine, Machine];
    down.kill();
    scene.cut(scene.leader()!, cutOff);
    assert.equal((await handoversAfter(scene, ENOUGH_ROUNDS)).length, 1);
    scene.cut(scene.leader()!, cutOff);
    assert.equal((await handoversAfter(scene, 45)).length, 1);
    assert.equal((await handoversAfter(scene, 25)).length, 2);
  }));

/** Breaks the link between the two near voters, so that the distant one takes over. */
async function handOverToOtherRegion(scene: Scenario): Promise<{ distant: Machine; breakLink: () => void }> {
  const leader = scene.leader()!;
  const [near, distant] = scene.followers() as [Machine, Machine];
  const breakLink = (): void => scene.cut(leader, near);
  moveToOtherRegion(scene, distant);
  breakLink();
  await scene.until('the distant voter leads', () => scene.leader() === distant);
  return { distant, breakLink };
}

test('the leadership returns from another region after the cooldown, if the broken link has healed', () =>
  scenario(THREE, async (scene) => {
    const { distant } = await handOverToOtherRegion(scene);
    scene.heal();
    assert.deepEqual(await handoversAfter(scene, 60), ['BrokenLink']);
    assert.deepEqual(await handoversAfter(scene, ENOUGH_ROUNDS), ['Distance', 'BrokenLink']);
    assert.notEqual(scene.leader(), distant);
  }));

test('the leadership stays in another region while the link is broken', () =>
  scenario(THREE, async (scene) => {
    await handOverToOtherRegion(scene);
    assert.deepEqual(await handoversAfter(scene, 60 + 2 * ENOUGH_ROUNDS), ['BrokenLink']);
  }));

test('a link that keeps failing moves the leadership each time, after a cooldown that doubles', () =>
  scenario(THREE, async (scene) => {
    const { distant, breakLink } = await handOverToOtherRegion(scene);
    scene.heal();
    await scene.until('a near voter leads', () => ![null, distant].includes(scene.leader()) && scene.isSettled());
    breakLink();
    assert.equal((await handoversAfter(scene, 120)).length, 2);
    assert.equal((await handoversAfter(scene, ENOUGH_ROUNDS)).length, 3);
    assert.equal(scene.leader(), distant);
    scene.heal();
    assert.equal((await handoversAfter(scene, 200)).length, 3);
  }));

test('a transfer to another region stands, although the previous leader was slow for a moment', () =>
  scenario(THREE, async (scene) => {
    const [vacated, distant] = [scene.leader()!, scene.followers()[0]!];
    moveToOtherRegion(scene, distant);
    await scene.sleep(6 * ELECTION_TIMEOUT_MS);
    vacated.disk.extraSyncMs = ELECTION_TIMEOUT_MS / 3;
    await scene.propose(putOf('k', 'slow', 0n));
    await scene.sleep(2 * ELECTION_TIMEOUT_MS);
    vacated.disk.extraSyncMs = 0;
    await transferTo(scene, distant);
    assert.deepEqual(await handoversAfter(scene, 60 + ENOUGH_ROUNDS), []);
  }));

const HARMLESS: Record<string, (scene: Scenario, leader: Machine, follower: Machine) => unknown> = {
  'all members are equally distant, with jitter': ({ cluster: { network } }) => {
    network.distanceMs = () => 15;
    network.settings = { ...network.settings, mostDelayMs: 10 };
  },
  'only a follower is distant': (scene, _, follower) => moveToOtherRegion(scene, follower),
  'a follower is down': (_scene, _, follower) => follower.losePower(),
  'a follower is frozen with its connections open': (_scene, _, follower) => follower.process!.life.pause(),
  'a link flaps': async (scene, leader, follower) => {
    for (let flap = 0; flap < 4; flap++) {
      scene.cut(leader, follower);
      await scene.sleep(4 * ELECTION_TIMEOUT_MS);
      scene.heal();
      await scene.until('the follower is back', () => scene.isSettled());
      await scene.sleep(ELECTION_TIMEOUT_MS);
    }
  },
  'a transfer installed it in another region': (scene, _, follower) => {
    moveToOtherRegion(scene, follower);
    return transferTo(scene, follower);
  },
  'members in two regions restart one at a time': async (scene, leader, follower) => {
    moveToOtherRegion(scene, follower);
    for (const machine of [...scene.followers(), leader]) {
      if (machine === leader) await transferTo(scene, follower);
      await machine.stop();
      await scene.sleep(15 * ELECTION_TIMEOUT_MS);
      machine.start();
      await scene.until('the member is back', () => scene.isSettled());
    }
  },
};
for (const [circumstance, arrange] of Object.entries(HARMLESS)) {
  test(`a leader does not hand over if ${circumstance}`, () =>
    scenario(THREE, async (scene) => {
      await arrange(scene, scene.leader()!, scene.followers()[0]!);
      assert.deepEqual(await handoversAfter(scene, ENOUGH_ROUNDS), []);
    }));
}

test('a misplaced leader stays if the handover is off', () =>
  scenario({ ...THREE, slowLeaderHandover: 'off' }, async (scene) => {
    scene.cut(scene.leader()!, scene.followers()[0]!);
    assert.deepEqual(await handoversAfter(scene, ENOUGH_ROUNDS), []);
  }));
