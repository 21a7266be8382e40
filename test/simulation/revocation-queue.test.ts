// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testClient } from '../../node/admission/testing/test-admission.ts';
import type { Member } from '../../node/server/api/types.ts';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import type { Command, Put } from '../../node/store/types.ts';
import { scenario } from './scenario.ts';

const IDS = Array.from({ length: 8 }, (_, n) => BigInt(n + 1));
const OPTIONS = { timeoutMs: 60_000, proposer: BY_MEMBER };

/** The simulation requires unique values. */
function putOf(key: string, lease: bigint): Put {
  return { kind: 'Put', key: Buffer.from(key), value: Buffer.from(key), lease, returnPrevious: false };
}

async function grantWithKeys(member: Member, id: bigint): Promise<void> {
  await member.propose({ kind: 'LeaseGrant', id, ttlSeconds: 3600 }, OPTIONS);
  for (let part = 0; part < 10; part += 1) {
    const success = Array.from({ length: 100 }, (_, n) => putOf(`${id}/${part}/${n}`, id));
    await member.propose({ kind: 'Txn', compares: [], success, failure: [] }, OPTIONS);
  }
}

test('a small write overtakes queued revocations of large leases', () =>
  scenario({ founders: 3, machines: 3 }, async (scene) => {
    const machine = scene.leader()!;
    for (const id of IDS) await scene.ask(machine, (member) => grantWithKeys(member, id));
    const send = (command: Command) =>
      scene.ask(machine, (member) => {
        const request = member.admission.begin(testClient(member.admission), command.kind);
        return member.propose(command, { ...OPTIONS, request }).finally(() => request.end('OK'));
      });
    const { revision } = machine.member!.position();
    // The revocations that the queue admits stay in the log.
    for (const other of scene.cluster.machines) if (other !== machine) other.disk.stall(600);
    const revoked = Promise.all(IDS.map((id) => send({ kind: 'LeaseRevoke', id })));
    await scene.sleep(500);
    const outcome = await send(putOf('small', 0n));
    assert.ok('response' in outcome && outcome.response.kind === 'Put');
    assert.equal(outcome.response.revision - revision - 1, 3, 'the number of revocations ahead of the put');
    await revoked;
    assert.equal(machine.member!.position().revision, revision + IDS.length + 1);
  }));
