import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { membershipChanges, memberships } from '../testing/arbitraries.ts';
import { INITIAL_MEMBERS } from '../testing/store-under-test.ts';
import type { Membership, MembershipChange } from '../types.ts';
import { applyMembershipChange, configurationOf, leaveJoint } from './membership.ts';

const newMember: MembershipChange = { kind: 'AddLearner', name: 'n4', peerAddress: 'n4:1', incarnation: 'i4' };

function changed(membership: Membership, change: MembershipChange): { membership: Membership; id: number } {
  const result = applyMembershipChange(membership, change, membership.configIndex, membership.configIndex + 5);
  assert.ok(!('kind' in result), JSON.stringify(result));
  return result;
}

function refusal(membership: Membership, change: MembershipChange): string {
  const result = applyMembershipChange(membership, change, membership.configIndex, membership.configIndex + 5);
  assert.ok('kind' in result);
  return result.code;
}

test('a new member is a learner with an unused ID', () => {
  const { membership: without } = changed(changed(INITIAL_MEMBERS, newMember).membership, { kind: 'Remove', id: 4 });
  const { membership, id } = changed(without, newMember);
  assert.equal(id, 5);
  assert.deepEqual(configurationOf(membership), { voters: [1, 2, 3], leaving: null, learners: [5] });
});

test('a name, address or incarnation that is in use is rejected', () => {
  for (const held of [{ name: 'n2' }, { peerAddress: 'n2:1' }, { incarnation: 'i2' }]) {
    assert.equal(refusal(INITIAL_MEMBERS, { ...newMember, ...held }), 'member_exists');
  }
});

test('a change for a different config index is rejected', () => {
  const result = applyMembershipChange(INITIAL_MEMBERS, newMember, 7, 9);
  assert.equal('kind' in result && result.code, 'config_index_mismatch');
});

test('only a learner can be promoted, and an unknown member is not found', () => {
  const { membership } = changed(INITIAL_MEMBERS, newMember);
  assert.deepEqual(changed(membership, { kind: 'Promote', id: 4 }).membership.voters, [1, 2, 3, 4]);
  assert.equal(refusal(membership, { kind: 'Promote', id: 1 }), 'not_a_learner');
  assert.equal(refusal(membership, { kind: 'Promote', id: 9 }), 'member_not_found');
  assert.equal(refusal(membership, { kind: 'Remove', id: 9 }), 'member_not_found');
  assert.equal(refusal(membership, { kind: 'ReplaceVoters', voters: [1, 9] }), 'member_not_found');
});

test('the last voter cannot be removed', () => {
  const alone = changed(changed(INITIAL_MEMBERS, { kind: 'Remove', id: 1 }).membership, {
    kind: 'Remove',
    id: 2,
  }).membership;
  assert.equal(refusal(alone, { kind: 'Remove', id: 3 }), 'last_voter');
  assert.equal(refusal(alone, { kind: 'ReplaceVoters', voters: [] }), 'last_voter');
});

test('replacing one voter with another is a joint change, which removes the old voter when it ends', () => {
  const { membership } = changed(INITIAL_MEMBERS, newMember);
  const joint = changed(membership, { kind: 'ReplaceVoters', voters: [4, 2, 1] }).membership;
  assert.deepEqual(configurationOf(joint), { voters: [1, 2, 4], leaving: [1, 2, 3], learners: [] });
  assert.equal(refusal(joint, { kind: 'Remove', id: 4 }), 'configuration_joint');
  const left = leaveJoint(joint, 50);
  assert.equal(left.configIndex, 50);
  assert.deepEqual(
    left.members.map(({ id }) => id),
    [1, 2, 4],
  );
  assert.deepEqual(leaveJoint(left, 51), left);
});

test('a replacement that differs by one voter needs no joint configuration', () => {
  const fewer = changed(INITIAL_MEMBERS, { kind: 'ReplaceVoters', voters: [1, 3] }).membership;
  assert.deepEqual(fewer.leaving, null);
  assert.deepEqual(
    fewer.members.map(({ id }) => id),
    [1, 3],
  );
});

test('the membership stays valid after any sequence of changes', async () => {
  await fc.assert(
    fc.property(memberships, fc.array(membershipChanges, { maxLength: 15 }), (start, changes) => {
      let membership = start;
      for (const [n, change] of changes.entries()) {
        const index = 2 * n + 2;
        const before = membership;
        const result = applyMembershipChange(membership, change, membership.configIndex, index);
        if ('kind' in result) continue;
        membership = result.membership;
        assertWhole(membership, before);
        const delta = symmetricDifference(membership.voters, before.voters);
        assert.equal(membership.leaving !== null, delta > 1);
        if (n % 2 === 0) membership = leaveJoint(membership, index + 1);
        assertWhole(membership, before);
      }
    }),
  );
});

function assertWhole(membership: Membership, before: Membership): void {
  const ids = membership.members.map(({ id }) => id);
  const { voters, leaving, learners } = configurationOf(membership);
  assert.ok(voters.length > 0);
  assert.ok(membership.configIndex > before.configIndex || membership === before);
  assert.ok(membership.lastMemberId >= Math.max(...ids));
  for (const list of [ids, voters, leaving ?? [], learners]) {
    assert.deepEqual(
      list,
      [...new Set(list)].sort((a, b) => a - b),
    );
  }
  assert.deepEqual(
    [...new Set([...voters, ...(leaving ?? []), ...learners])].sort((a, b) => a - b),
    ids,
  );
  for (const field of ['name', 'peerAddress', 'incarnation'] as const) {
    assert.equal(new Set(membership.members.map((member) => member[field])).size, ids.length);
  }
}

function symmetricDifference(a: readonly number[], b: readonly number[]): number {
  return a.filter((id) => !b.includes(id)).length + b.filter((id) => !a.includes(id)).length;
}

const unclaimed: MembershipChange = { kind: 'AddUnclaimed', peerAddress: 'n4:1' };

test('an unclaimed member is claimed by the next member added with its address', () => {
  const { membership: waiting, id } = changed(INITIAL_MEMBERS, unclaimed);
  assert.equal(id, 4);
  assert.deepEqual(waiting.members.at(-1), { id: 4, name: '', peerAddress: 'n4:1', incarnation: '' });
  assert.equal(changed(waiting, { ...newMember, peerAddress: 'n5:1' }).id, 5);
  const { membership: claimed, id: claimedId } = changed(waiting, newMember);
  assert.equal(claimedId, 4);
  assert.deepEqual([claimed.members.length, claimed.lastMemberId], [4, 4]);
  assert.deepEqual(claimed.members.at(-1), { id: 4, name: 'n4', peerAddress: 'n4:1', incarnation: 'i4' });
  assert.equal(refusal(claimed, { ...newMember, name: 'n5', incarnation: 'i5' }), 'member_exists');
  assert.equal(refusal(waiting, { ...newMember, name: 'n1' }), 'member_exists');
});

test('an unclaimed member cannot become a voter but can be removed', () => {
  const { membership: waiting } = changed(INITIAL_MEMBERS, unclaimed);
  assert.equal(refusal(waiting, unclaimed), 'member_exists');
  assert.equal(refusal(waiting, { kind: 'Promote', id: 4 }), 'invalid_request');
  assert.equal(refusal(waiting, { kind: 'ReplaceVoters', voters: [1, 2, 3, 4] }), 'invalid_request');
  assert.deepEqual(changed(waiting, { kind: 'Remove', id: 4 }).membership.members, INITIAL_MEMBERS.members);
});

test("a member's address can be updated unless the new one is in use", () => {
  const { membership } = changed(INITIAL_MEMBERS, { kind: 'UpdateAddress', id: 2, peerAddress: 'moved:1' });
  assert.equal(membership.members[1]?.peerAddress, 'moved:1');
  assert.equal(changed(membership, { kind: 'UpdateAddress', id: 2, peerAddress: 'moved:1' }).id, 2);
  assert.equal(refusal(membership, { kind: 'UpdateAddress', id: 3, peerAddress: 'moved:1' }), 'member_exists');
  assert.equal(refusal(membership, { kind: 'UpdateAddress', id: 9, peerAddress: 'x:1' }), 'member_not_found');
});
