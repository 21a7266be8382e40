// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { rangeOf } from '../../node/store/commands/range-of.ts';
import { ALL_KEYS } from './actors/workload.ts';
import { putOf } from './actors/writer.ts';
import type { Machine } from './machine/machine.ts';
import { ELECTION_TIMEOUT_MS, type Scenario, scenario } from './scenario.ts';

const TIMEOUT_MS = 5_000;
const SIZE = { founders: 3, machines: 3 };

test('a restarted member serves no state older than the commit index at its restart', () =>
  scenario(SIZE, async (scene) => {
    const restarted = scene.cluster.machines.find((machine) => machine !== scene.leader())!;
    restarted.kill();
    const committed = await write(scene, 200);
    restarted.start();
    await scene.until('it takes calls', () => restarted.member?.phase.state === 'Member');
    assert.ok(restarted.member!.position().revision < committed, 'it is behind');
    assert.equal(restarted.member!.readiness().ready, false);
    const seen = await Promise.all([
      scene.ask(restarted, (member) => revisionOf(member)),
      scene.ask(restarted, async (member) => (await member.watch(WATCHED)).revision),
      scene.ask(restarted, async (member) => (await member.hash(0)).revision),
      scene.ask(restarted, async (member) => {
        await member.caughtUp({ timeoutMs: TIMEOUT_MS });
        return member.position().revision;
      }),
    ]);
    for (const one of seen) assert.ok('response' in one && one.response >= committed, JSON.stringify(seen));
    assert.equal(restarted.member!.readiness().ready, true);
  }));

test('a member that restarts alone serves its local state once it knows that there is no leader', () =>
  scenario(SIZE, async (scene) => {
    const committed = await write(scene, 5);
    for (const machine of scene.cluster.machines) machine.kill();
    const [alone] = scene.cluster.machines as [Machine];
    alone.start();
    await scene.until('it takes calls', () => alone.member?.phase.state === 'Member');
    const { world } = scene.cluster;
    const askedMs = world.nowMs;
    const seen = await scene.ask(alone, (member) => revisionOf(member));
    assert.ok('response' in seen && seen.response > 0 && seen.response <= committed, JSON.stringify(seen));
    assert.ok(world.nowMs - askedMs < 4 * ELECTION_TIMEOUT_MS, `${world.nowMs - askedMs} ms`);
  }));

for (const count of [2, 3]) {
  test(`${count} of 3 members that restart together elect a leader within an election timeout`, () =>
    scenario(SIZE, async (scene) => {
      const { machines, world } = scene.cluster;
      await write(scene, 5);
      for (const machine of machines) machine.kill();
      const startedMs = world.nowMs;
      for (const machine of machines.slice(0, count)) machine.start();
      await scene.until('a leader', () => scene.leader() !== null);
      assert.ok(world.nowMs - startedMs < ELECTION_TIMEOUT_MS, `${world.nowMs - startedMs} ms`);
    }));
}

test('a restarted follower that finds its leader requests no votes', () =>
  scenario(SIZE, async (scene) => {
    const { machines, world } = scene.cluster;
    const before = world.counts.get('ElectionStarted');
    assert.ok(before !== undefined);
    const restarted = machines.find((machine) => machine !== scene.leader())!;
    restarted.kill();
    restarted.start();
    await scene.sleep(3 * ELECTION_TIMEOUT_MS);
    assert.ok(scene.isSettled());
    assert.equal(world.counts.get('ElectionStarted'), before);
  }));

test('members that all restart together find each other and serve all committed writes', () =>
  scenario(SIZE, async (scene) => {
    const committed = await write(scene, 50);
    for (const machine of scene.cluster.machines) machine.kill();
    for (const machine of scene.cluster.machines) machine.start();
    await scene.until('they take calls', () =>
      scene.cluster.machines.every(({ member }) => member?.phase.state === 'Member'),
    );
    for (const machine of scene.cluster.machines) {
      const seen = await scene.ask(machine, (member) => revisionOf(member));
      assert.ok('response' in seen && seen.response >= committed, `${machine.name}: ${JSON.stringify(seen)}`);
    }
  }));

test('a stopping member does not report data loss', () =>
  scenario(SIZE, async (scene) => {
    const stopped = scene.cluster.machines.find((machine) => machine !== scene.leader())!;
    const reported: unknown[] = [];
    stopped.member!.onEvent((event) => {
      if (event.kind === 'StateChanged') reported.push([event.state, event.reason]);
    });
    void stopped.stop();
    await scene.until('its process has ended', () => stopped.member === null);
    assert.deepEqual(reported, [['Parked', 'Stopped']]);
  }));

const WATCHED = { ...ALL_KEYS, startRevision: 0, returnPrevious: false };

/** The revision of a serializable read from this member. */
async function revisionOf(member: NonNullable<Machine['member']>): Promise<number> {
  const { revision } = await member.range(rangeOf(ALL_KEYS), { timeoutMs: TIMEOUT_MS, consistency: 'serializable' });
  return revision;
}

/** Writes `count` times and returns the last revision. */
async function write(scene: Scenario, count: number): Promise<number> {
  let revision = 0;
  for (let at = 0; at < count; at++) {
    await scene.until('a leader', () => scene.leader() !== null);
    const put = await scene.ask(scene.leader()!, (member) =>
      member.propose(putOf(`k${at % 5}`, `${at}`, 0n), { timeoutMs: TIMEOUT_MS, proposer: BY_MEMBER }),
    );
    assert.ok('response' in put && 'revision' in put.response, JSON.stringify(put));
    revision = put.response.revision as number;
  }
  return revision;
}
