// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LocalMember } from '../../node/server/member.ts';
import { BATCH_INTERVAL_MS, IN_USE_MS, MAX_WAIT_MS } from '../../node/server/state/deferred-entries.ts';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { rangeOf } from '../../node/store/commands/range-of.ts';
import { ALL_KEYS } from './actors/workload.ts';
import { putOf } from './actors/writer.ts';
import type { Machine } from './machine/machine.ts';
import { type Scenario, scenario } from './scenario.ts';

const SIZE = { founders: 3, machines: 3, diskBytes: 1 << 26 };
const OPTIONS = { timeoutMs: 5_000, proposer: BY_MEMBER };
const SERIALIZABLE = { ...OPTIONS, consistency: 'serializable' } as const;
/** Longer than a commit notice and a batch take, and much shorter than the interval between batches. */
const PROMPT_MS = 4;
const WATCH = { ...ALL_KEYS, startRevision: 0, returnPrevious: false };

const revisionOf = ({ member }: Machine): number => member!.position().revision;

function countUnapplied(scene: Scenario, follower: Machine): number {
  return scene.leader()!.member!.replica!.state.appliedIndex - follower.member!.replica!.state.appliedIndex;
}

async function findIdleFollower(scene: Scenario): Promise<Machine> {
  const follower = scene.followers()[0]!;
  await scene.ask(follower, (member) => member.caughtUp(OPTIONS));
  await scene.sleep(IN_USE_MS + BATCH_INTERVAL_MS);
  return follower;
}

/** An idle follower applies the first write at once, and defers the second. */
async function putTwice(scene: Scenario, value = 'v'): Promise<void> {
  for (const key of ['first', 'second']) {
    await scene.propose(putOf(key, value, 0n));
    await scene.sleep(PROMPT_MS);
  }
}

async function findDeferringFollower(scene: Scenario): Promise<Machine> {
  const follower = await findIdleFollower(scene);
  await putTwice(scene);
  assert.equal(countUnapplied(scene, follower), 1);
  return follower;
}

test('a follower without clients applies frequent writes in few batches, and the last one without a request', (t) =>
  scenario(SIZE, async (scene) => {
    const follower = await findIdleFollower(scene);
    const apply = t.mock.method(follower.member!.replica!.state, 'apply');
    const startedMs = scene.cluster.world.nowMs;
    for (let n = 0; n < 200; n++) await scene.propose(putOf(`k${n}`, 'v', 0n));
    const intervals = (scene.cluster.world.nowMs - startedMs) / BATCH_INTERVAL_MS;
    assert.ok(apply.mock.callCount() < Math.min(100, 3 * intervals), `${apply.mock.callCount()} batches`);
    await scene.sleep(2 * BATCH_INTERVAL_MS);
    assert.equal(countUnapplied(scene, follower), 0);
  }));

const revisionSeenBy: Readonly<Record<string, (member: LocalMember) => Promise<number>>> = {
  'a serializable read': async (member) => (await member.range(rangeOf(ALL_KEYS), SERIALIZABLE)).revision,
  'a linearizable read': async (member) =>
    (await member.range(rangeOf(ALL_KEYS), { ...OPTIONS, consistency: 'linearizable' })).revision,
  'a new watch': async (member) => (await member.watch(WATCH)).revision,
  'a hash': async (member) => (await member.hash(0)).revision,
  'a snapshot': async (member) => (await member.openSnapshot()).header.revision,
  'a status request': (member) => member.status().then(() => member.position().revision),
  'a forwarded write': (member) =>
    member.propose(putOf('k', 'v', 0n), OPTIONS).then(() => member.position().revision - 1),
};

for (const [request, ask] of Object.entries(revisionSeenBy)) {
  test(`${request} sees the deferred entries without waiting for the next batch`, () =>
    scenario(SIZE, async (scene) => {
      const follower = await findDeferringFollower(scene);
      const expected = revisionOf(scene.leader()!);
      const asked = scene.ask(follower, ask);
      await scene.sleep(PROMPT_MS);
      assert.ok(revisionOf(follower) >= expected);
      assert.deepEqual(await asked, { response: expected });
    }));
}

test('a write is admitted only after the deferred entries, which may have freed its quota', (t) =>
  scenario(SIZE, async (scene) => {
    const follower = await findDeferringFollower(scene);
    const expected = revisionOf(scene.leader()!);
    const { space } = follower.member!.replica!;
    const admittedAt: number[] = [];
    t.mock.method(space, 'assertDirectoryExists', () => void admittedAt.push(revisionOf(follower)));
    await scene.propose(putOf('k', 'v', 0n), {}, follower);
    assert.deepEqual(admittedAt, [expected]);
  }));

test('a follower defers nothing while it has a watch', () =>
  scenario(SIZE, async (scene) => {
    const follower = await findIdleFollower(scene);
    await scene.ask(follower, (member) => member.watch(WATCH));
    await scene.sleep(2 * IN_USE_MS);
    await putTwice(scene);
    assert.equal(countUnapplied(scene, follower), 0);
  }));

test('a follower defers nothing shortly after a request', () =>
  scenario(SIZE, async (scene) => {
    const follower = await findIdleFollower(scene);
    await scene.ask(follower, (member) => member.range(rangeOf(ALL_KEYS), SERIALIZABLE));
    await putTwice(scene);
    assert.equal(countUnapplied(scene, follower), 0);
  }));

test('an entry that is not a key operation is applied at once, after the deferred ones', () =>
  scenario(SIZE, async (scene) => {
    const follower = await findDeferringFollower(scene);
    await scene.propose({ kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 });
    await scene.sleep(PROMPT_MS);
    assert.equal(countUnapplied(scene, follower), 0);
  }));

test('a slow revocation does not keep the deferred entries from a serializable read', (t) =>
  scenario(SIZE, async (scene) => {
    await scene.propose({ kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 });
    const follower = await findDeferringFollower(scene);
    const store = follower.member!.replica!.state.servingStore();
    const apply = store.apply.bind(store);
    const revocation = Promise.withResolvers<void>();
    t.mock.method(store, 'apply', async (...batch: Parameters<typeof apply>) => {
      if (batch[0].some(({ proposal }) => proposal?.command.kind === 'LeaseRevoke')) await revocation.promise;
      return apply(...batch);
    });
    await scene.propose({ kind: 'LeaseRevoke', id: 7n });
    await scene.sleep(PROMPT_MS);
    const startedMs = scene.cluster.world.nowMs;
    const seen = await scene.ask(follower, revisionSeenBy['a serializable read']!);
    revocation.resolve();
    assert.deepEqual(seen, { response: revisionOf(scene.leader()!) });
    assert.ok(scene.cluster.world.nowMs - startedMs < PROMPT_MS);
  }));

test('a follower applies the deferred entries before it stops', () =>
  scenario(SIZE, async (scene) => {
    const follower = await findDeferringFollower(scene);
    const { state } = follower.member!.replica!;
    const expected = scene.leader()!.member!.replica!.state.appliedIndex;
    void follower.stop();
    await scene.sleep(MAX_WAIT_MS);
    assert.equal(state.appliedIndex, expected);
  }));

test('a follower applies the deferred entries when an election begins', () =>
  scenario(SIZE, async (scene) => {
    const follower = await findDeferringFollower(scene);
    const expected = revisionOf(scene.leader()!);
    for (const other of scene.cluster.machines) if (other !== follower) scene.cut(follower, other);
    const { raft, deferred } = follower.member!.replica!;
    raft.campaign('Timeout');
    deferred.releaseIfDue();
    await scene.sleep(1);
    assert.equal(revisionOf(follower), expected);
  }));

test('a serializable read returns older data if the deferred entries cannot be applied', (t) =>
  scenario(SIZE, async (scene) => {
    const follower = await findDeferringFollower(scene);
    const { state } = follower.member!.replica!;
    t.mock.method(state, 'apply', () => {});
    const read = revisionSeenBy['a serializable read']!;
    for (const limitMs of [MAX_WAIT_MS + PROMPT_MS, PROMPT_MS]) {
      const startedMs = scene.cluster.world.nowMs;
      assert.deepEqual(await scene.ask(follower, read), { response: revisionOf(scene.leader()!) - 1 });
      assert.ok(scene.cluster.world.nowMs - startedMs < limitMs);
    }
  }));
