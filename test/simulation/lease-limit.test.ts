// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testClient } from '../../node/admission/testing/test-admission.ts';
import type { Member } from '../../node/server/api/types.ts';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { scenario } from './scenario.ts';

/** Requests leases on a new connection, and returns the number of refusals. */
async function grantLeases(member: Member, count: number): Promise<number> {
  const request = member.admission.begin(testClient(member.admission), 'LeaseGrant');
  const grant = () =>
    member.propose({ kind: 'LeaseGrant', id: 0n, ttlSeconds: 3600 }, { timeoutMs: 5000, request, proposer: BY_MEMBER });
  const outcomes = await Promise.allSettled(Array.from({ length: count }, grant));
  request.end('OK');
  const refusals = outcomes.filter((outcome) => outcome.status === 'rejected');
  for (const { reason } of refusals) assert.match(reason.message, /limit of 4096 leases/);
  return refusals.length;
}

test('beyond the lease limit, each connection gets only a few leases, until the reserve is spent', () =>
  scenario({ founders: 1, machines: 1 }, async (scene) => {
    const refusals: number[] = [];
    for (let n = 0; n < 165; n += 1) {
      const outcome = await scene.ask(scene.leader()!, (member) => grantLeases(member, 32));
      assert.ok('response' in outcome);
      refusals.push(outcome.response);
    }
    assert.deepEqual([...new Set(refusals)], [0, 16, 32]);
    assert.equal(refusals.indexOf(16), 4096 / 32);
  }));
