// @test {"suite": "core"}

/** Tests the backend quota and its NOSPACE alarm across restarts and a leader change. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import type { Command } from '../../node/store/types.ts';
import { putOf } from './actors/writer.ts';
import type { Machine } from './machine/machine.ts';
import { scenario } from './scenario.ts';

const OPTIONS = { timeoutMs: 3000, proposer: BY_MEMBER };
const QUOTA_BYTES = 20_000;

test('a write beyond the quota stops growth on all members until space is freed and the alarm is disarmed', () =>
  scenario({ founders: 3, machines: 3, backendQuotaBytes: QUOTA_BYTES }, async (scene) => {
    const { machines } = scene.cluster;
    const outcomeOf = async (machine: Machine, command: Command): Promise<string> => {
      const outcome = await scene.ask(machine, (member) => member.propose(command, OPTIONS));
      if (!('response' in outcome)) return outcome.code;
      return outcome.response.kind === 'Failed' ? outcome.response.code : outcome.response.kind;
    };
    let count = 0;
    const put = (machine: Machine, bytes: number): Promise<string> =>
      outcomeOf(machine, putOf('k', String(count++).padEnd(bytes, '.'), 0n));
    const storeOf = ({ member }: Machine) => member?.replica?.state.store;
    const follower = machines.find((machine) => machine !== scene.leader())!;
    const { id } = follower.member!.replica!;
    const disarm: Command = { kind: 'MarkOverQuota', members: [id], isOver: false };

    const { memory } = follower.member!.admission;
    assert.equal(
      memory.usedBytes,
      memory.limitBytes / 64 + memory.limitBytes / 64 + memory.limitBytes / 16,
      'the sizes of replaced versions, the keys of small leases and the read caches are charged to the budget',
    );

    // The empty store counts 4,096 bytes, and each version 1,033.
    for (let n = 0; n < 15; n++) assert.equal(await put(follower, 1000), 'Put');
    assert.equal(await put(follower, 1000), 'no_space');
    assert.deepEqual(follower.member!.membersOverQuota(), [id]);

    for (const machine of machines) {
      machine.kill();
      await scene.until('another leader', () => scene.leader() !== null);
      machine.start();
      await scene.until('the restart', () => machine.member?.readiness().ready === true && scene.isSettled());
    }
    await scene.until('the sizes', () => machines.every((machine) => storeOf(machine)?.retainedBytes === 19_591));
    for (const machine of machines) assert.equal(await put(machine, 1), 'no_space', 'even a write that would fit');

    assert.equal(await outcomeOf(follower, disarm), 'OverQuota');
    assert.equal(await put(follower, 1000), 'no_space');
    assert.deepEqual(follower.member!.membersOverQuota(), [id], 'disarming frees no space');

    assert.equal(await outcomeOf(follower, { kind: 'Compact', revision: storeOf(follower)!.revision }), 'Compact');
    await scene.until('free space', () => machines.every((machine) => storeOf(machine)?.retainedBytes === 5129));
    assert.equal(await put(follower, 1000), 'no_space');
    assert.equal(await outcomeOf(follower, disarm), 'OverQuota');
    for (const machine of machines) assert.equal(await put(machine, 1000), 'Put');
  }));
