/**
 * Tests members whose engine stalls writes while the disk keeps working, so that applied changes accumulate in memory.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { rangeOf } from '../../node/store/commands/range-of.ts';
import type { Machine } from './machine/machine.ts';
import { type Scenario, scenario } from './scenario.ts';

const SIZE = { founders: 3, machines: 3, diskBytes: 1 << 26 };
const STALL_MS = 6_000;
const TIMEOUT_MS = 200;
const VALUE = Buffer.alloc(20_000, 'x');
const ENOUGH = 100;
/** The 100 kB limit on unapplied entries, plus the leader's 20 kB send window and a few entries in flight. */
const MOST_UNAPPLIED_BYTES = 180_000;

type Outcomes = { readonly acknowledged: string[]; readonly refused: Set<string> };

/** Puts keys sequentially, with far more data than the limit on unapplied entries. */
async function writeMuch(scene: Scenario, machine: Machine, name = 'k'): Promise<Outcomes> {
  const acknowledged: string[] = [];
  const refused = new Set<string>();
  for (let n = 0; n < ENOUGH; n++) {
    const outcome = await put(scene, machine, `${name}${n}`);
    if ('response' in outcome) acknowledged.push(`${name}${n}`);
    else refused.add(outcome.code);
  }
  return { acknowledged, refused };
}

function put(scene: Scenario, machine: Machine, name: string): Promise<{ response: unknown } | { code: string }> {
  return scene.ask(machine, (member) =>
    member.propose(
      {
        kind: 'Put',
        key: Buffer.from(name),
        value: VALUE,
        lease: 0n,
        returnPrevious: false,
      },
      { timeoutMs: TIMEOUT_MS, proposer: BY_MEMBER },
    ),
  );
}

function unappliedBytes({ member }: Machine): number {
  return member!.replica!.unappliedEntries().reduce((bytes, { data }) => bytes + data.length, 0);
}

/** Ends the stall and checks that all members converge with all acknowledged writes. */
async function assertNothingLost(scene: Scenario, { acknowledged }: Outcomes): Promise<void> {
  await scene.until('everyone has applied everything', () => {
    const { lastIndex } = scene.leader()?.member?.replica?.raft.status() ?? { lastIndex: -1 };
    return scene.cluster.machines.every(({ member }) => member?.replica?.raft.status().applied === lastIndex);
  });
  for (const { member } of scene.cluster.machines) {
    const { items } = await member!.replica!.state.store!.reads.range(
      rangeOf({ key: Buffer.from('k'), rangeEnd: Buffer.from('l') }),
    );
    const names = new Set(items.map(({ key }) => key.toString()));
    assert.deepEqual(
      acknowledged.filter((name) => !names.has(name)),
      [],
    );
  }
}

test('a follower with a stalled engine limits its unapplied entries, blocks no writes, and catches up', () =>
  scenario(SIZE, async (scene) => {
    const leader = scene.leader()!;
    const { term } = leader.member!.replica!.leader;
    const stalled = scene.cluster.machines.find((machine) => machine !== leader)!;
    stalled.disk.stallEngine(STALL_MS);
    const outcomes = await writeMuch(scene, leader);
    assert.equal(outcomes.acknowledged.length, ENOUGH);
    assert.ok(unappliedBytes(stalled) > 0, 'its engine does stall');
    assert.ok(unappliedBytes(stalled) < MOST_UNAPPLIED_BYTES, `${unappliedBytes(stalled)} bytes wait there`);
    await scene.sleep(STALL_MS / 2);
    assert.equal(leader.member!.replica!.leader.isSelf, true);
    assert.equal(stalled.member!.replica!.leader.term, term, 'it hears its leader and starts no election');
    await assertNothingLost(scene, outcomes);
  }));

test('a member with a stalled engine is not ready, and its read errors give the reason', () =>
  scenario(SIZE, async (scene) => {
    const leader = scene.leader()!;
    const stalled = scene.cluster.machines.find((machine) => machine !== leader)!;
    const failing = (): string[] => stalled.member!.readiness().checks.flatMap(({ name, ok }) => (ok ? [] : [name]));
    await scene.until('it is ready', () => failing().length === 0);
    stalled.disk.stallEngine(STALL_MS);
    await writeMuch(scene, leader);
    await scene.until('it notices', () => failing().join() === 'storage');
    const refusal = await scene.ask(stalled, (member) => member.readBarrier({ timeoutMs: TIMEOUT_MS }));
    assert.ok('code' in refusal);
    assert.equal(refusal.code, 'not_ready');
    await scene.until('it is ready again', () => stalled.member!.readiness().ready);
  }));

test('a leader with a stalled engine rejects excess writes, steps down, and catches up as a follower', () =>
  scenario(SIZE, async (scene) => {
    const stalled = scene.leader()!;
    const other = scene.cluster.machines.find((machine) => machine !== stalled)!;
    stalled.disk.stallEngine(STALL_MS);
    const first = await writeMuch(scene, other);
    assert.ok(unappliedBytes(stalled) < MOST_UNAPPLIED_BYTES, `${unappliedBytes(stalled)} bytes wait there`);
    assert.deepEqual([...first.refused], ['overloaded']);
    await scene.until('another one leads', () => scene.leader() !== null && scene.leader() !== stalled);
    const then = await writeMuch(scene, scene.leader()!, 'k again');
    assert.equal(then.acknowledged.length, ENOUGH);
    assert.ok(unappliedBytes(stalled) < MOST_UNAPPLIED_BYTES, `${unappliedBytes(stalled)} bytes wait there`);
    await assertNothingLost(scene, { acknowledged: [...first.acknowledged, ...then.acknowledged], refused: new Set() });
  }));

test('a single member with a stalled engine remains leader and rejects excess writes', () =>
  scenario({ ...SIZE, founders: 1, machines: 1 }, async (scene) => {
    const alone = scene.leader()!;
    const { term } = alone.member!.replica!.leader;
    alone.disk.stallEngine(STALL_MS);
    const outcomes = await writeMuch(scene, alone);
    assert.ok(outcomes.acknowledged.length > 0);
    assert.deepEqual([...outcomes.refused].sort(), ['outcome_unknown', 'overloaded']);
    assert.ok(unappliedBytes(alone) < MOST_UNAPPLIED_BYTES, `${unappliedBytes(alone)} bytes wait`);
    await assertNothingLost(scene, outcomes);
    assert.equal(alone.member!.replica!.leader.term, term);
    assert.ok('response' in (await put(scene, alone, 'after')));
  }));
