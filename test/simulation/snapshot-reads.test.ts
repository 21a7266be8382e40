// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LocalMember } from '../../node/server/member.ts';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { rangeOf } from '../../node/store/commands/range-of.ts';
import { StoreReads } from '../../node/store/store-reads.ts';
import type { Range } from '../../node/store/types.ts';
import { keysUnder } from './actors/prefixes.ts';
import { ALL_KEYS } from './actors/workload.ts';
import { putOf } from './actors/writer.ts';
import type { Machine } from './machine/machine.ts';
import { type Scenario, scenario } from './scenario.ts';

const TIMEOUT_MS = 5_000;
/** Only a read that needs the engine waits for an installation. */
const SHORT_LOG = { founders: 3, machines: 3, maxLogBytes: 4_000, thresholds: { rangeCacheBytes: 0 } };

/** A member that has never caught up rejects a read before it reaches the store. */
async function findServingFollower(scene: Scenario): Promise<Machine> {
  const follower = scene.followers()[0]!;
  await scene.ask(follower, (member) => member.caughtUp({ timeoutMs: TIMEOUT_MS }));
  return follower;
}

/** Partitions a follower until it needs a snapshot. */
async function leaveBehindLog(scene: Scenario, follower: Machine): Promise<void> {
  for (const other of scene.cluster.machines) if (other !== follower) scene.cut(follower, other);
  const { raft } = scene.leader()!.member!.replica!;
  const { lastIndex } = raft.status();
  for (let at = lastIndex; raft.status().firstIndex <= lastIndex + 1; at++)
    await scene.propose(putOf(`k${at % 5}`, `${at}${'.'.repeat(200)}`, 0n));
  scene.heal();
}

test('while a snapshot replaces the state, a read succeeds, or times out with a retryable error', () =>
  scenario(SHORT_LOG, async (scene) => {
    const behind = await findServingFollower(scene);
    const appliedBefore = behind.member!.replica!.state.appliedIndex;
    await leaveBehindLog(scene, behind);
    await scene.until('the snapshot is being installed', () => behind.mirror.isInstalling);
    const reads: Promise<string>[] = [];
    const impatientReads: Promise<unknown>[] = [];
    while (behind.mirror.isInstalling) {
      const uncached = rangeOf(keysUnder(`p${impatientReads.length}/`));
      const impatient = behind.member!.range(uncached, { timeoutMs: 0, consistency: 'serializable' });
      impatientReads.push(
        impatient.then(
          () => 'answered',
          (error) => `${error.code}: ${error.message}`,
        ),
      );
      for (const consistency of ['serializable', 'linearizable'] as const) {
        const read = scene.ask(behind, (member) =>
          member.range(rangeOf(ALL_KEYS), { timeoutMs: TIMEOUT_MS, consistency }),
        );
        reads.push(read.then((outcome) => ('code' in outcome ? outcome.code : 'answered')));
      }
      await scene.sleep(0.05);
    }
    assert.ok(reads.length > 0);
    assert.deepEqual([...new Set(await Promise.all(reads))], ['answered']);
    const errors = (await Promise.all(impatientReads)).filter((outcome) => outcome !== 'answered');
    assert.deepEqual([...new Set(errors)], ['not_ready: this member is installing a snapshot: use another member']);
    assert.ok(behind.member!.replica!.state.store!.appliedIndex > appliedBefore);
  }));

test('a read fails with a retryable error if a second snapshot interrupts its retry', (t) =>
  scenario(SHORT_LOG, async (scene) => {
    const behind = await findServingFollower(scene);
    const { state } = behind.member!.replica!;
    const { range } = StoreReads.prototype;
    const slowRange = t.mock.method(StoreReads.prototype, 'range', async function (this: StoreReads, keys: Range) {
      await leaveBehindLog(scene, behind);
      await scene.until('a snapshot has replaced the store', () => state.servingStore().reads !== this);
      return range.call(this, keys);
    });
    const outcome = await scene.ask(behind, (member) =>
      member.range(rangeOf(ALL_KEYS), { timeoutMs: TIMEOUT_MS, consistency: 'serializable' }),
    );
    assert.deepEqual(outcome, { code: 'not_ready' });
    assert.equal(slowRange.mock.callCount(), 2);
  }));

const askedOfAllKeys: Readonly<Record<string, (member: LocalMember) => Promise<unknown>>> = {
  'a backup': (member) => member.openSnapshot(),
  'a hash': (member) => member.hash(0),
  "a quorum's hash": (member) => member.quorumHash(0),
};

for (const [what, ask] of Object.entries(askedOfAllKeys)) {
  test(`a request that waits for ${what} behind large deletes is notified that the member is stopping`, () =>
    scenario({ founders: 1, machines: 1, thresholds: { maxHeldEvents: 4 } }, async (scene) => {
      const machine = scene.leader()!;
      const prefixes = Array.from({ length: 20 }, (_, at) => `p${at}/`);
      const puts = prefixes.flatMap((prefix) => [1, 2, 3, 4, 5].map((at) => putOf(`${prefix}${at}`, 'x', 0n)));
      const deletes = prefixes.map(
        (prefix) => ({ kind: 'DeleteRange', ...keysUnder(prefix), returnPrevious: false }) as const,
      );
      const outcome = await scene.ask(machine, async (member) => {
        for (const success of [puts, deletes]) {
          await member.propose(
            { kind: 'Txn', compares: [], success, failure: [] },
            { timeoutMs: TIMEOUT_MS, proposer: BY_MEMBER },
          );
        }
        const asked = ask(member);
        void scene.sleep(0.1).then(() => member.stop());
        return asked;
      });
      assert.deepEqual(outcome, { code: 'stopping' });
    }));
}
