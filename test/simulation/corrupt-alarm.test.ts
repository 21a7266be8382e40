/** Data under a CORRUPT alarm must not spread. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { putOf } from './actors/writer.ts';
import type { Machine } from './machine/machine.ts';
import { type Scenario, scenario } from './scenario.ts';

const SIZE = { founders: 3, machines: 3, maxLogBytes: 4_000 };
const DISARM = { kind: 'MarkCorrupt', members: [0], isCorrupt: false } as const;

/** Stops a follower until it needs a snapshot. */
async function leaveBehind(scene: Scenario): Promise<Machine> {
  const behind = scene.followers()[0]!;
  await scene.sleep(200);
  behind.kill();
  for (let n = 0; n < 300; n++) await scene.propose(putOf('k', `${n}`.padEnd(200), 0n));
  await scene.sleep(500);
  return behind;
}

function raiseAlarm(scene: Scenario, members: readonly number[]): Promise<void> {
  scene.cluster.observers.oracle.model.expectsCorruptAlarm = true;
  return scene.propose({ kind: 'MarkCorrupt', members, isCorrupt: true });
}

const countSnapshots = ({ cluster }: Scenario): number => cluster.world.counts.get('snapshot Installed') ?? 0;

test('no snapshot is sent while no quorum agrees, and the follower catches up after the disarm', () =>
  scenario(SIZE, async (scene) => {
    const behind = await leaveBehind(scene);
    await raiseAlarm(scene, [0]);
    behind.start();
    await scene.sleep(3_000);
    assert.equal(countSnapshots(scene), 0);
    await scene.propose(DISARM);
    await scene.until('the follower has caught up', () => scene.isSettled() && countSnapshots(scene) === 1);
  }));

test('a marked leader hands over, and its successor sends the snapshot', () =>
  scenario(SIZE, async (scene) => {
    const behind = await leaveBehind(scene);
    const marked = scene.leader()!;
    await raiseAlarm(scene, [marked.memberId!]);
    behind.start();
    await scene.until('the follower has a snapshot', () => countSnapshots(scene) === 1);
    assert.notEqual(scene.leader()?.name, marked.name);
  }));

test('a marked leader that has no successor sends no snapshot', () =>
  scenario(SIZE, async (scene) => {
    const behind = await leaveBehind(scene);
    await raiseAlarm(scene, [scene.leader()!.memberId!, scene.followers()[0]!.memberId!]);
    behind.start();
    await scene.sleep(3_000);
    assert.equal(countSnapshots(scene), 0);
  }));

test('marked members do not pass leadership among themselves', () =>
  scenario(SIZE, async (scene) => {
    await scene.sleep(200);
    const { raft } = scene.leader()!.member!.replica!;
    const { term } = raft;
    await raiseAlarm(scene, [1, 2, 3]);
    await scene.sleep(3_000);
    assert.equal(raft.term, term);
  }));

/** Leaves only the leader and the follower that needs a snapshot, so that no entry can commit without it. */
async function loseCurrentFollower(scene: Scenario, behind: Machine, crashesLeader: boolean): Promise<void> {
  const leader = scene.leader()!;
  scene.followers()[0]!.kill();
  if (crashesLeader) {
    leader.losePower();
    leader.start();
  }
  behind.start();
  await scene.sleep(3_000);
  assert.equal(scene.leader()?.name, leader.name);
}

for (const role of ['leader', 'crashed leader', 'follower']) {
  test(`if a withheld snapshot blocks the disarm, a quorum recovery continues from the ${role}`, () =>
    scenario(SIZE, async (scene) => {
      const behind = await leaveBehind(scene);
      const leader = scene.leader()!;
      await raiseAlarm(scene, [0]);
      await loseCurrentFollower(scene, behind, role === 'crashed leader');
      assert.equal(countSnapshots(scene), 0);
      assert.deepEqual(leader.member!.corruptMembers(), role === 'crashed leader' ? [] : [0]);

      const [survivor, other] = role === 'follower' ? [behind, leader] : [leader, behind];
      other.kill();
      await scene.until('no leader is known', () => !survivor.member!.replica!.leader.isKnown);
      await scene.ask(survivor, (member) => member.recover({ clusterId: 'a1b2c3d4e5f60718', nonce: 'consent' }));
      await scene.until('the survivor leads', () => survivor.member!.replica!.leadership.duties !== null);
      assert.deepEqual(survivor.member!.corruptMembers(), role === 'follower' ? [] : [0]);
      await scene.propose(DISARM);
      await scene.propose(putOf('k', 'after', 0n));
    }));
}

test('a crashed leader that has not reapplied a disarm sends the snapshot', () =>
  scenario(SIZE, async (scene) => {
    const behind = await leaveBehind(scene);
    await raiseAlarm(scene, [0]);
    await scene.propose(DISARM);
    await loseCurrentFollower(scene, behind, true);
    assert.equal(countSnapshots(scene), 1);
    await scene.propose(putOf('k', 'after', 0n));
  }));
